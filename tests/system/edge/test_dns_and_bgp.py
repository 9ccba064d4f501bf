"""DNS and BGP lead users to healthy edge hosts (docs/reference/other-setups.md, docs/reference/other-setups.md)."""

import ssl
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

import httpx
import pytest

from freehold.connect import playbooks
from tests.support import faults, health, watch
from tests.support.commands import freehold
from tests.support.needs import Answer
from tests.support.site import Site
from tests.system.edge import router as routers
from tests.system.edge.conftest import ANNOUNCED, ROUTER, ZONE
from tests.system.edge.router import Router

pytestmark = [pytest.mark.slow("ten minutes", "edge"), pytest.mark.usefixtures("variables")]

DNS_SECONDS, BGP_SECONDS = 5, 1


@pytest.fixture(scope="module")
def survivor(site: Site) -> str:
    """Return the edge host that no test stops. Of routes with the same age, the router takes its one last."""
    return max(site.groups["edge"], key=lambda host: int(site.addresses[host].rpartition(".")[2]))


@pytest.fixture(scope="module")
def router(site: Site, survivor: str, variables: object) -> Iterator[Router]:
    with routers.running(site, survivor) as started:
        yield started


def chosen(site: Site, router: Router, survivor: str) -> str:
    """Return the host that the router uses when all have a session, which is not the survivor."""
    sessions = "sum(freehold_bgp_session_up)"
    watch.wait_for(lambda: [] if [one["value"][1] for one in watch.query(site, sessions)] == ["3"] else [sessions])
    if router.chosen() == survivor:
        faults.insist(site, [survivor], "sudo systemctl restart edge-bgp")
    assert router.chosen() not in {"", survivor}
    return router.chosen()


def answered(site: Site, server: str) -> set[str]:
    """Return the hosts in a name server's answer."""
    found = site.ask(server, f"dig +short @{site.addresses[server]} www.{ZONE}").split()
    return {host for host in site.groups["edge"] if site.addresses[host] in found}


def until_answered(site: Site, server: str, hosts: set[str]) -> None:
    watch.wait_for(lambda: sorted(answered(site, server) ^ hosts), pause=0.1)


@contextmanager
def asking(site: Site, router: Router, *, keep_alive: bool) -> Iterator[list[Answer]]:
    """Send requests from the router to the announced address, which the edge answers itself."""
    answers, stop = list[Answer](), threading.Event()
    context = ssl.create_default_context(cafile=site.authority)
    # Without keep-alive, a client that gives up soon shows when the address works again.
    limits, seconds = httpx.Limits(max_keepalive_connections=int(keep_alive)), 20 if keep_alive else 0.2

    def repeat() -> None:
        router.enter()
        timeout = httpx.Timeout(20 if keep_alive else 2, connect=seconds)
        with httpx.Client(verify=context, trust_env=False, timeout=timeout, limits=limits) as client:
            while not stop.wait(0.02):
                sent = time.monotonic()
                try:
                    is_right = client.get(f"https://{ANNOUNCED}/", headers={"Host": "www.example.com"}).is_redirect
                except httpx.TransportError:
                    is_right = False
                answers.append(Answer(sent, time.monotonic(), is_right))

    with ThreadPoolExecutor(1) as pool:
        repeating = pool.submit(repeat)
        try:
            yield answers
        finally:
            stop.set()
            repeating.result()


def seconds_until(holds: Callable[[], bool], since: float) -> float:
    watch.wait_for(lambda: [] if holds() else ["not yet"], pause=0.02)
    return time.monotonic() - since


def test_every_server_signs_its_answers_with_the_published_key(site: Site, survivor: str) -> None:
    *numbers, digest = site.ask(survivor, f"dig +short @{site.addresses[survivor]} {ZONE} CDS").split(maxsplit=3)
    anchor = f'trust-anchors {{ {ZONE}. static-ds {" ".join(numbers)} "{digest.strip()}"; }};'
    site.ask(survivor, "cat > /tmp/anchor", anchor)
    for host in site.groups["edge"]:
        until_answered(site, host, set(site.groups["edge"]))
        validate = f"delv -a /tmp/anchor +root={ZONE} @{site.addresses[host]}"
        for question in (ZONE, f"+tcp any.{ZONE}", f"{ZONE} MX", f"{ZONE} AAAA"):
            assert "fully validated" in site.ask(survivor, f"{validate} {question}"), (host, question)
    assert "REFUSED" in site.ask(survivor, f"dig @{site.addresses[survivor]} elsewhere.example")


def test_a_host_without_haproxy_gets_no_users(site: Site, router: Router, survivor: str) -> None:
    host = chosen(site, router, survivor)
    with faults.stopped(site, [host], "haproxy"):
        until_answered(site, host, set(site.groups["edge"]) - {host})
        # BIRD has a check of its own, which may come after that of the name server.
        watch.wait_for(lambda: [f"the router uses {router.chosen()!r}"] * (router.chosen() in {"", host}), pause=0.1)
    until_answered(site, host, set(site.groups["edge"]))


def test_a_server_answers_alone(site: Site, survivor: str) -> None:
    others = set(site.groups["edge"]) - {survivor}
    with faults.stopped(site, others, "edge-dns"), faults.stopped(site, others, "haproxy"):
        until_answered(site, survivor, {survivor})
    health.wait_until_whole(site)


@pytest.fixture
def whole_output(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let the command `ansible` print what a shell has said in a loop, as playbooks do."""
    monkeypatch.setenv("ANSIBLE_LOAD_CALLBACK_PLUGINS", "1")
    monkeypatch.setitem(playbooks.PLAIN_OUTPUT, "ANSIBLE_STDOUT_CALLBACK", "ansible.builtin.default")


@pytest.mark.usefixtures("whole_output")
@pytest.mark.parametrize("role", ["edge_dns", "edge_bgp"])
def test_a_start_that_fails_stops_only_one_host(site: Site, role: str) -> None:
    hosts, unit = site.groups["edge"], role.replace("_", "-")
    faults.insist(site, hosts, f"echo | sudo tee --append /etc/systemd/system/{unit}.service")
    with faults.failing_starts(site, hosts, unit):
        with pytest.raises(AssertionError, match=f"Job for {unit}"):
            watch.configure(role, "edge")
        assert faults.not_running(site, hosts, unit) == hosts[:1]


@pytest.mark.usefixtures("whole_output")
def test_a_wrong_password_ends_only_one_host_s_session(site: Site, router: Router, survivor: str) -> None:
    assert chosen(site, router, survivor)
    wrong = {"address": f"{site.lab.prefix}.{ROUTER}", "as": 65000, "password": "mistyped"}
    try:
        with pytest.raises(AssertionError, match=f"{site.groups['edge'][0]} has lost its BGP sessions"):
            watch.configure("edge_bgp", "edge", edge_bgp_peers=[wrong])
        assert router.chosen() in site.groups["edge"][1:]
    finally:
        watch.configure("edge_bgp", "edge")


def test_no_request_fails_in_a_drain(site: Site, router: Router, survivor: str) -> None:
    host, edges = chosen(site, router, survivor), set(site.groups["edge"])
    with asking(site, router, keep_alive=True) as answers:
        try:
            freehold("drain", host, seconds=900)
            assert (answered(site, survivor), router.chosen() != host) == (edges - {host}, True)
        finally:
            freehold("resume", seconds=900)
    print(f"{len(answers)} requests; the slowest took {max(one.ended - one.sent for one in answers):.1f} s")
    assert [one for one in answers if not one.is_right] == []
    until_answered(site, survivor, edges)


def test_a_dead_host_gets_no_new_users(site: Site, router: Router, survivor: str) -> None:
    host = chosen(site, router, survivor)
    until_answered(site, survivor, set(site.groups["edge"]))
    with asking(site, router, keep_alive=False) as answers, ThreadPoolExecutor(2) as pool:
        time.sleep(1)
        cutting = pool.submit(site.lab.power_cut, host)
        try:
            watch.wait_for(lambda: [] if answers[-1:] and not answers[-1].is_right else ["no failure"], pause=0.01)
            cut = max(one.ended for one in answers if one.is_right)
            routing = pool.submit(seconds_until, lambda: router.chosen() not in {"", host}, cut)
            dns = seconds_until(lambda: host not in answered(site, survivor), cut)
            watch.wait_for(lambda: [] if answers[-1].is_right else ["no answer"])
        finally:
            cutting.result()
            site.lab.power_on(host)
    health.wait_until_whole(site)
    print(f"the route changed after {routing.result():.2f} s, the answers after {dns:.1f} s")
    assert (routing.result() < BGP_SECONDS, dns < DNS_SECONDS) == (True, True)
    assert chosen(site, router, survivor)
    until_answered(site, host, set(site.groups["edge"]))
