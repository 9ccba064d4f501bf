"""What test_shared_certificate.py runs in its container. It changes /etc, so it runs nowhere else."""

from __future__ import annotations

import contextlib
import http.client
import socket
import ssl
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.integration.containers.shared_certificate import hetzner
from tests.integration.containers.shared_certificate.world import (
    API_KEY,
    CHECK_SECONDS,
    ELSEWHERE,
    HOSTS,
    NAME,
    NOWHERE,
    PORT,
    ZONE,
    Authority,
    Edge,
    World,
    run,
    shared,
    wait_until,
)

assert Path("/run/.containerenv").exists()
assert [name for _, name in socket.if_nameindex()] == ["lo"]

REFUSED = "host_certificate_public_refused_names"
END = 'host_certificate_public_not_after_timestamp_seconds{certificate="public"}'
PDNS = {"PDNS_Url": "http://127.0.0.1:8055", "PDNS_ServerId": "localhost", "PDNS_Token": API_KEY}


@pytest.fixture
def world(tmp_path: Path) -> Iterator[World]:
    with contextlib.closing(World(tmp_path)) as found:
        found.point(*HOSTS.values())
        yield found


@pytest.fixture
def edges(world: World) -> list[Edge]:
    return [Edge(world, name) for name in HOSTS]


def start(edges: list[Edge], authority: Authority, environment: dict[str, str] | None = None, **more: object) -> None:
    for edge in edges:
        edge.start(authority, environment, **more)


def let_all_check() -> None:
    """Give each host the time for an order that it must not place."""
    time.sleep(6 * CHECK_SECONDS)


def order_alone(edge: Edge, authority: Authority) -> None:
    """Leave the files of a release in which each host ordered its own certificate."""
    folder = edge.folder
    (folder / "config").write_text(f"CA={authority.directory}\nBASEDIR={folder}\nWELLKNOWN=/tmp\nKEY_ALGO=prime256v1\n")
    (folder / "domains.txt").write_text(f"{NAME} > site\n")
    (folder / "account.pem_id.json").unlink(missing_ok=True)
    client = ("dehydrated", "--config", folder / "config", "--privkey", folder / "account.pem")
    run(*client, "--register", "--accept-terms")
    run(*client, "--cron")
    site = folder / "certs/site"
    (folder / "served/site.pem").write_text(run("grep", "-h", ".", site / "privkey.pem", site / "fullchain.pem"))
    edge.die()
    edge.boot()


@pytest.mark.parametrize("addresses", [[HOSTS["edge2"]], list(HOSTS.values())], ids=["virtual IP", "DNS records"])
def test_three_hosts_place_one_order(world: World, edges: list[Edge], addresses: list[str]) -> None:
    world.point(*addresses)
    authority = Authority(world)
    start(edges, authority)
    shared(edges)
    let_all_check()
    assert (authority.orders, [edge.refused() for edge in edges]) == (1, [{}] * 3)
    assert edges[0].metrics() == {REFUSED: 0, END: pytest.approx(time.time() + 90 * 86400, abs=3600)}


def test_a_reinstalled_host_and_a_lost_file_cost_no_order(world: World, edges: list[Edge]) -> None:
    authority = Authority(world)
    start(edges, authority)
    first = shared(edges)
    edges[0].die()
    edges[0] = Edge(world, "edge1")
    edges[0].start(authority)
    for file in ("certificate.json", "served/site.pem"):
        edges[1].stop_agent()
        (edges[1].folder / file).write_text("")
    edges[1].start(authority)
    assert shared(edges) == first
    let_all_check()
    edges[1].die()
    edges[1].boot()
    assert (edges[1].presents(), authority.orders) == (first, 1)


@pytest.mark.parametrize("provider", ["", "pdns"], ids=["HTTP-01", "DNS-01"])
def test_the_others_renew_when_the_host_that_ordered_is_dead(world: World, edges: list[Edge], provider: str) -> None:
    """With DNS records, the authority may ask the dead host. Then the order fails, and is repeated."""
    authority = Authority(world, valid_seconds=90)
    start(edges, authority, PDNS, dns_provider=provider)
    first = shared(edges)
    (dead,) = (edge for edge in edges if "Ordering" in world.log(edge.name))
    dead.die()
    others = [edge for edge in edges if edge is not dead]
    with contextlib.closing(http.client.HTTPConnection(NAME)) as user:
        plain = socket.create_connection(("127.0.0.1", others[0].port))
        user.sock = ssl.create_default_context().wrap_socket(plain, server_hostname=NAME)
        second = shared(others, other_than=first)
        user.request("GET", "/")
        assert user.getresponse().status == 200
    dead.boot()
    dead.start(authority, PDNS, dns_provider=provider)
    assert (shared(edges), authority.issued) == (second, 2)


def test_another_host_orders_if_one_cannot(world: World, edges: list[Edge]) -> None:
    authority = Authority(world)
    edges[0].start(authority, PDNS | {"PDNS_Token": "wrong"}, dns_provider="pdns")
    wait_until(lambda: "The order failed" in world.log("edge1"))
    start(edges[1:], authority, PDNS, dns_provider="pdns")
    shared(edges)
    assert authority.issued == 1


def test_the_authority_is_asked_only_when_the_name_leads_here(world: World, edges: list[Edge]) -> None:
    authority = Authority(world)
    world.dns("delete-rrset", ZONE, "*", "A")
    start(edges, authority, retry_seconds=[3600])
    wait_until(lambda: f"{NAME} has no address" in world.log("edge1"))
    for addresses in ([ELSEWHERE], [ELSEWHERE, HOSTS["edge1"]]):
        world.point(*addresses)
        let_all_check()
    assert f"{NAME} leads to {ELSEWHERE}, which is not this edge" in world.log("edge1")
    assert authority.orders == 0
    assert (list(edges[0].refused()), edges[0].metrics()) == ([NAME], {REFUSED: 1})
    world.point(HOSTS["edge1"])
    shared(edges)
    assert authority.orders == 1


def test_a_name_that_does_not_answer_is_tried_once(world: World, edges: list[Edge]) -> None:
    """Behind NAT, the authority may reach what the hosts cannot. A failure does not delay the order after the fix."""
    authority = Authority(world)
    world.point(NOWHERE)
    start(edges, authority, retry_seconds=[3600])
    wait_until(lambda: any("The order failed" in world.log(name) for name in HOSTS))
    let_all_check()
    assert authority.orders == 1
    world.point(HOSTS["edge1"])
    shared(edges)
    assert authority.orders == 2


def test_a_name_that_leads_elsewhere_holds_up_no_other(world: World, edges: list[Edge]) -> None:
    authority, late, silent = Authority(world), f"late.{ZONE}", f"silent.{ZONE}"
    world.dns("replace-rrset", ZONE, "late", "A", ELSEWHERE)
    world.dns("replace-rrset", ZONE, "silent", "A", NOWHERE)
    start(edges, authority, names=[late, NAME, silent], partial=True)
    shared(edges)
    let_all_check()
    assert (authority.orders, list(edges[0].refused())) == (1, [late, silent])
    world.dns("delete-rrset", ZONE, "late", "A")
    shared(edges, name=late)
    let_all_check()
    assert (authority.orders, list(edges[0].refused())) == (2, [silent])


def test_a_name_that_has_moved_away_prevents_no_renewal(world: World, edges: list[Edge]) -> None:
    authority, moved = Authority(world, valid_seconds=60), f"moved.{ZONE}"
    start(edges, authority, names=[NAME, moved], partial=True)
    first = shared(edges)
    world.dns("replace-rrset", ZONE, "moved", "A", NOWHERE)
    shared(edges, other_than=first)
    assert list(edges[0].refused()) == [moved]


def test_a_name_that_only_the_authority_refuses_holds_up_no_other(world: World, edges: list[Edge]) -> None:
    authority, hidden = Authority(world), "hidden.example.org"
    with open("/etc/hosts", "a", encoding="ascii") as file:
        print(HOSTS["edge1"], hidden, file=file)
    start(edges, authority, names=[hidden, NAME], partial=True)
    shared(edges)
    assert (authority.issued, list(edges[0].refused())) == (1, [hidden])


def test_all_hosts_pause_after_a_failure_until_a_restart(world: World, edges: list[Edge]) -> None:
    authority = Authority(world)
    start(edges, authority, PDNS | {"PDNS_Token": "wrong"}, dns_provider="pdns", retry_seconds=[1, 3600])
    wait_until(lambda: sum(world.log(name).count("The order failed") for name in HOSTS) >= 2)
    let_all_check()
    assert authority.orders == 2
    edges[0].start(authority, PDNS, dns_provider="pdns", retry_seconds=[1, 3600])
    shared(edges)


def test_another_directory_other_names_and_a_request_each_cost_one_order(world: World, edges: list[Edge]) -> None:
    staging, production = Authority(world, trusted=False), Authority(world)
    start(edges, staging)
    last = shared(edges)
    assert list(edges[0].refused()) == [NAME]
    start(edges, production)
    last = shared(edges, other_than=last)
    assert (staging.orders, production.orders, edges[0].refused()) == (1, 1, {})
    start(edges, production, names=[NAME, f"www.{ZONE}"])
    last = shared(edges, other_than=last)
    assert (production.orders, edges[0].refused()) == (2, {})
    (edges[2].folder / "renew").touch()
    shared(edges, other_than=last)
    let_all_check()
    assert production.orders == 3


def test_hosts_keep_the_certificates_that_they_ordered_alone(world: World, edges: list[Edge]) -> None:
    authority = Authority(world)
    for edge in edges[:2]:
        order_alone(edge, authority)
    own = [edge.presents() for edge in edges[:2]]
    start(edges, authority)
    assert shared(edges[2:]) in own
    let_all_check()
    assert ([edge.presents() for edge in edges[:2]], authority.orders) == (own, 2)
    (edges[0].folder / "renew").touch()
    wait_until(lambda: edges[0].presents() not in own)
    assert world.log(authority.name).count("accounts in memory") == 1, "acme.sh must use the account of dehydrated"


def test_a_staging_certificate_that_stayed_is_replaced(world: World, edges: list[Edge]) -> None:
    staging, production = Authority(world, trusted=False), Authority(world)
    order_alone(edges[0], staging)
    stayed = edges[0].presents()
    order_alone(edges[0], production)
    assert (edges[0].presents(), production.orders) == (stayed, 0)
    start(edges, production)
    shared(edges, other_than=stayed)
    assert (production.orders, edges[0].refused()) == (1, {})


def test_only_edge_hosts_get_the_key(world: World, edges: list[Edge]) -> None:
    start(edges, Authority(world))
    shared(edges)

    def answer(certificate: Path | None) -> bytes:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.load_verify_locations(world.folder / "ca.crt")
        if certificate:
            context.load_cert_chain(certificate)
        plain = socket.create_connection((HOSTS["edge1"], PORT), 30)
        with context.wrap_socket(plain, server_hostname="edge1.internal") as secure:
            try:
                return secure.recv(65536)
            except (ssl.SSLError, ConnectionResetError):
                return b""

    assert b"PRIVATE KEY" in answer(edges[1].internal)
    others = [None, world.internal("edge2", "host_proxy"), world.internal("removed", "haproxy")]
    assert [answer(certificate) for certificate in others] == [b""] * 3


def test_a_certificate_is_taken_only_from_an_edge_host(world: World, edges: list[Edge]) -> None:
    authority = Authority(world)
    edges[0].start(authority, internal_certificate=str(world.internal("edge1", "host_proxy")))
    shared(edges[:1])
    world.point(ELSEWHERE)
    edges[1].start(authority)
    wait_until(lambda: "its certificate is not that of an edge host" in world.log("edge2"))
    assert edges[1].presents() == b""


def test_hetzner_proves_a_wildcard(world: World, edges: list[Edge]) -> None:
    authority, names = Authority(world), [ZONE, f"*.{ZONE}", f"deep.er.{ZONE}"]
    world.point(ELSEWHERE)
    with hetzner.api(world) as api:
        refused = {"HETZNER_API": api, "HETZNER_Token": hetzner.READ_ONLY}
        edges[0].start(authority, refused, dns_provider="hetznercloud", names=names, retry_seconds=[3600])
        wait_until(lambda: "The order failed" in world.log("edge1"))
        assert "token_readonly" in world.log("edge1")
        start(
            edges,
            authority,
            {"HETZNER_API": api, "HETZNER_TOKEN": hetzner.TOKEN},
            dns_provider="hetznercloud",
            names=names,
        )
        shared(edges)
    assert (authority.orders, edges[2].refused()) == (2, {})
    assert "TXT" not in world.dns("list-zone", ZONE)
