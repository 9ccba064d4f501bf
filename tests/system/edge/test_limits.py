"""Limits and bans hit the client that earns them, and nobody else (docs/deploy/protection.md#limits)."""

import html
import json
import socket
import ssl
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from http import HTTPStatus
from urllib.parse import urlsplit

import httpx
import pytest

from tests.load import vegeta
from tests.support import edge, faults, ledger, watch
from tests.support.commands import freehold
from tests.support.site import Site
from tests.system.edge.conftest import (
    BAN_AFTER,
    BAN_SECONDS,
    BODY_SECONDS,
    FAILED_LOGINS,
    INSPECTIONS,
    NEW_CONNECTIONS,
    PROXY,
    connect,
)

pytestmark = [pytest.mark.slow("five minutes", "edge"), pytest.mark.usefixtures("variables")]

OK, REFUSED = HTTPStatus.OK, HTTPStatus.TOO_MANY_REQUESTS
FEW = "/watched/few"
FLOOD_RATE, FLOOD_SECONDS, CALM_RATE = 2000, 30, 20
Stranger = Callable[..., str]


def test_a_client_gets_its_share_and_is_told_when_to_return(site: Site, stranger: Stranger) -> None:
    with connect(site, stranger()) as one, connect(site, stranger()) as other:
        assert [one.get(FEW).status_code for _ in range(4)] == [OK, OK, OK, REFUSED]
        spellings = ("/watched//%66ew/", "/watched/a/%2e%2e/few", "/watched/few;a", "/watched/FEW")
        assert {one.get(path).status_code for path in spellings} == {REFUSED}
        assert (other.get(FEW).status_code, one.get("/watched/fewer").status_code) == (OK, OK)
        refused = one.get(FEW, headers={"X-Forwarded-For": "192.0.2.1"})
        assert refused.json()["status"] == REFUSED
        assert refused.headers["ratelimit"] == '"watched-1";r=0;t=5'
        assert refused.headers["ratelimit-policy"] == '"watched-1";q=3;w=5'
        time.sleep(int(refused.headers["retry-after"]))
        assert one.get(FEW).status_code == OK


def test_a_token_has_one_limit_from_all_addresses(site: Site, stranger: Stranger) -> None:
    with connect(site, stranger()) as one, connect(site, stranger()) as other:
        sent = [(one, "Bearer a"), (other, "bearer  a"), (other, "Bearer a"), (other, "Bearer b")]
        statuses = [client.get("/watched/api", headers={"Authorization": token}).status_code for client, token in sent]
    assert statuses == [OK, OK, REFUSED, OK]


def test_only_errors_count_for_a_limit_on_errors(site: Site, stranger: Stranger) -> None:
    wanted = [200, 200, 200, 404, 500, 401]
    with connect(site, stranger()) as client:
        got = [client.get("/watched/errors", params={"status": status}).status_code for status in [*wanted, 200]]
    assert got == [*wanted, REFUSED]


def test_requests_in_progress_are_limited_and_slow_senders_are_cut_off(site: Site, client: httpx.Client) -> None:
    context = ssl.create_default_context(cafile=site.authority)
    with context.wrap_socket(socket.create_connection((site.vip, 443), 30), server_hostname=site.vip) as slow:
        slow.sendall(b"POST /watched/single HTTP/1.1\r\nHost: a\r\nContent-Length: 100\r\n\r\n")
        for _ in range(BODY_SECONDS - 1):
            slow.sendall(b"x")
            time.sleep(0.5)
        assert client.get("/watched/single").status_code == REFUSED
        assert slow.recv(12) == b"HTTP/1.1 408"
    assert client.get("/watched/single").status_code == OK


@pytest.mark.parametrize(
    "start",
    [
        b"POST / HTTP/1.1\r\nHost: bare.example\r\nContent-Length: 99999\r\n\r\n" + b"x" * 20000,
        b"GET / HTTP/1.1\r\nHost: bare.example\r\nContent-Length: 99999\r\n\r\n" + b"x" * 20000,
        b"POST /?%b HTTP/1.1\r\nHost: bare.example\r\nX-Real-IP: %b\r\nContent-Length: 99999\r\n\r\n%b"
        % (b"x" * 7000, b"x" * 7000, b"x" * 2000),
    ],
    ids=["POST", "GET", "long head"],
)
def test_slow_uploads_leave_the_places_of_other_requests_free(site: Site, client: httpx.Client, start: bytes) -> None:
    """Each app host takes 40 requests of a route at a time."""
    context, holder = ssl.create_default_context(cafile=site.authority), site.vip_holder()
    places = 40 * len(site.groups["app"])

    def in_progress() -> int:
        backends = edge.servers(site.ask(holder, edge.ASK), "BACKEND")
        return sum(int(row["scur"]) for row in backends if row["pxname"].startswith("bare_"))

    with ExitStack() as stack:
        for _ in range(places):
            slow = context.wrap_socket(socket.create_connection((site.vip, 443), 30), server_hostname=site.vip)
            stack.enter_context(slow).sendall(start)
        watch.wait_for(lambda: [] if (now := in_progress()) == places else [f"{now} are in progress"])
        assert client.post("/", headers={"Host": "bare.example"}, content="x" * 12000).status_code == OK
    watch.wait_for(lambda: [f"{now} are in progress"] if (now := in_progress()) else [])
    assert client.post("/", headers={"Host": "bare.example"}, content="x" * 10**6).json()["length"] == 10**6


def test_failed_logins_at_keycloak_are_limited(site: Site, stranger: Stranger) -> None:
    path = urlsplit(site.issuer).path + "/protocol/openid-connect/token"
    right = {"grant_type": "client_credentials", "client_id": "smoke", "client_secret": site.machine_secret()}
    attempts = range(FAILED_LOGINS + 1)

    def of_a_program(client: httpx.Client) -> list[int]:
        assert {client.post(path, data=right).status_code for _ in attempts} == {OK}
        return [client.post(path, data=right | {"client_secret": "a"}).status_code for _ in attempts]

    def of_a_person(client: httpx.Client) -> list[int]:
        pages = [client.get("/login", follow_redirects=True)]
        for _ in attempts:
            form = html.unescape(pages[-1].text.partition('action="')[2].partition('"')[0])
            pages.append(client.post(form, data={"username": "nobody", "password": "a"}))
        return [page.status_code for page in pages[1:]]

    for logins, failed in ((of_a_program, HTTPStatus.UNAUTHORIZED), (of_a_person, OK)):
        # If one of HAProxy's periods ends between two logins, it counts one too few: once a minute at most.
        for _ in range(2):
            with connect(site, stranger()) as client:
                if (statuses := logins(client))[-1] != failed:
                    break
        assert statuses == [failed] * FAILED_LOGINS + [REFUSED]


def test_an_address_has_a_share_of_the_rule_engine(site: Site, client: httpx.Client, stranger: Stranger) -> None:
    """Above it, a service that blocks gets no uninspected request, and one that reports loses none."""
    with connect(site, stranger()) as one, connect(site, stranger()) as other:
        assert {one.get("/echo/").status_code for _ in range(INSPECTIONS)} == {OK}
        refused = one.get("/echo/")
        assert refused.headers["ratelimit-policy"] == f'"inspections";q={INSPECTIONS};w=10'
        assert [one.get(path).status_code for path in ("/watched/", "/v1/products")] == [OK, OK]
        assert other.get("/echo/").status_code == OK
    assert {client.get("/echo/").status_code for _ in range(INSPECTIONS + 1)} == {OK}


def test_only_a_trusted_proxy_names_the_client(site: Site, stranger: Stranger) -> None:
    claim, own = {"X-Forwarded-For": "198.51.100.1, 192.0.2.9"}, stranger()
    with connect(site, stranger(PROXY)) as proxy, connect(site, own) as direct:
        seen = [client.get("/echo/", headers=claim).json()["headers"]["x-forwarded-for"] for client in (proxy, direct)]
        assert seen == ["192.0.2.9", own]
        assert [proxy.get(FEW, headers=claim).status_code for _ in range(4)][-1] == REFUSED
        assert proxy.get(FEW, headers={"X-Forwarded-For": "192.0.2.10"}).status_code == OK


def test_a_load_balancer_can_check_each_edge_host(site: Site) -> None:
    for host in site.groups["edge"]:
        url = f"http://{site.addresses[host]}/.well-known/freehold/serving"
        assert httpx.get(url, trust_env=False).status_code == OK


def refusing(site: Site, address: str) -> set[str]:
    """Return the edge hosts that close a new connection from an address."""
    context, found = ssl.create_default_context(cafile=site.authority), set()
    for host in site.groups["edge"]:
        try:
            with socket.create_connection((site.addresses[host], 443), 10, (address, 0)) as connection:
                context.wrap_socket(connection, server_hostname=site.vip).close()
        except ConnectionError, ssl.SSLEOFError:
            found.add(host)
    return found


def offend(site: Site, address: str, path: str) -> int:
    """Send requests until the address is banned, and return for how many seconds."""
    with connect(site, address) as client:
        for _ in range(BAN_AFTER + 10):
            if (answer := client.get(path)).headers.get("ratelimit", "").startswith('"ban"'):
                return int(answer.headers["retry-after"])
    pytest.fail(f"{address} was not banned")


def test_bans_reach_all_hosts_grow_and_can_be_lifted(site: Site, stranger: Stranger) -> None:
    address, edges = stranger(), set(site.groups["edge"])
    assert offend(site, address, "/echo/?q=../../../etc/passwd") in {BAN_SECONDS[0] - 1, BAN_SECONDS[0]}
    banned_at = time.monotonic()
    while refusing(site, address) != edges:
        assert time.monotonic() - banned_at < 2
    print(f"all edge hosts refused the address after {time.monotonic() - banned_at:.2f} s")
    assert refusing(site, stranger()) == set()
    time.sleep(BAN_SECONDS[0])
    assert refusing(site, address) == set()

    assert offend(site, address, FEW) > BAN_SECONDS[0]
    faults.insist(site, edges, "sudo systemctl reload haproxy")
    faults.insist(site, sorted(edges - {site.vip_holder()})[:1], "sudo systemctl restart haproxy")
    watch.wait_for(lambda: sorted(edges - refusing(site, address)))
    assert [ban["count"] for ban in json.loads(freehold("bans", "--json")) if ban["address"] == address] == [2]
    freehold("bans", "--lift", address)
    assert refusing(site, address) == set()
    assert address not in freehold("bans")
    assert offend(site, address, FEW) <= BAN_SECONDS[0]


def test_the_controller_is_never_banned(site: Site, client: httpx.Client) -> None:
    assert [client.get(FEW).status_code for _ in range(BAN_AFTER + 10)][-1] == REFUSED
    assert client.get("/watched/").status_code == OK


def test_the_firewall_limits_new_connections(site: Site, stranger: Stranger) -> None:
    def opened(address: str, count: int) -> int:
        with ExitStack() as stack:
            sockets = [stack.enter_context(socket.socket()) for _ in range(count)]
            for one in sockets:
                one.bind((address, 0))
                one.setblocking(False)
                one.connect_ex((site.vip, 80))
            time.sleep(0.5)  # a dropped attempt is repeated after a second
            return sum(one.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 1) == b"\x01" for one in sockets)

    burst = 5 * NEW_CONNECTIONS
    assert burst <= opened(stranger(), 2 * burst) < 1.5 * burst
    assert opened(stranger(PROXY), 2 * burst) == 2 * burst


def test_a_flood_from_one_address_does_not_harm_another(site: Site, stranger: Stranger) -> None:
    ledger.stock_up(site, ("FLOOD-1",))
    attacker, path = stranger(), "/v1/products/FLOOD-1"
    user = stranger()

    def p99(seconds: int) -> float:
        reads = [vegeta.Request(path)] * (CALM_RATE * seconds)
        answers = vegeta.send(vegeta.Server(site.url, site.authority, user), reads, CALM_RATE)
        assert [answer.error for answer in answers] == [""] * len(reads)
        return sorted(answer.seconds for answer in answers)[len(answers) * 99 // 100 - 1]

    calm = p99(FLOOD_SECONDS)
    requests = [vegeta.Request("/v1/products?q=flood")] * (FLOOD_RATE * FLOOD_SECONDS)
    with vegeta.prepared(vegeta.Server(site.url, site.authority, attacker), requests, FLOOD_RATE) as flood:
        with ThreadPoolExecutor(1) as pool:
            running = pool.submit(flood.run)
            flooded = p99(FLOOD_SECONDS)
            running.result()
        answers = flood.answers()
    served = sum(not answer.error for answer in answers)
    print(f"p99 {calm * 1000:.0f} ms, in the flood {flooded * 1000:.0f} ms; {served} of {len(answers)} were served")
    assert 0 < served < len(requests) / 10
    # The flood's generator shares two cores with the hosts.
    assert flooded < max(0.1, 10 * calm)
