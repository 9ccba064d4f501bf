"""Where the edge sends requests, when it retries or refuses them, and which it logs (docs/reference/edge.md)."""

import json
import time
import uuid
from collections import Counter
from collections.abc import Iterator
from http import HTTPStatus
from typing import Any

import pytest

from tests.support import edge, watch
from tests.system.edge.proxies import THREE, Answer, Proxies, request, running

pytestmark = pytest.mark.slow("two minutes", "edge")

OK, REFUSED = HTTPStatus.OK, HTTPStatus.SERVICE_UNAVAILABLE
HERE, LOGGED = "edge1", 5
ORDERS = {"timeout_ms": 300, "retries": 5, "retry_posts": True, "retry_timeouts": True}
ROUTES: dict[str, list[dict[str, object]]] = {
    "near": [{"path": "/"}],
    "one-bad": [{"path": "/one-bad/", **ORDERS}],
    "failing": [{"path": "/failing/", **ORDERS}],
    "slow": [{"path": "/slow/", **ORDERS}],
    "busy": [{"path": "/busy/", "timeout_ms": 15000}, {"path": "/busy/orders", "timeout_ms": 15000, "retries": 2}],
    "polled": [{"path": "/polled/", "timeout_ms": 15000}],
}
# The edge continues the traces of this address.
TRACED = "127.0.0.1"
KEY = {"Idempotency-Key": "1"}


@pytest.fixture(scope="module")
def proxies(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Proxies]:
    services = [{"name": name, "health": "/ready", "routes": routes} for name, routes in ROUTES.items()]
    variables = {"haproxy_logged_per_second": LOGGED, "topology_traces_ratio": 0, "haproxy_slowstart_seconds": 0}
    with running(tmp_path_factory.mktemp("three"), services, three_hosts=True, **variables) as started:
        for host in THREE:
            until(started, host, "UP")
        yield started


def until(proxies: Proxies, host: str, status: str, backend: str = "") -> None:
    def others() -> list[str]:
        rows = [row for row in edge.servers(proxies.tell("show stat"), host) if row["pxname"].startswith(backend)]
        return [f"{row['pxname']} is {row['status']}" for row in rows if row["status"] != status]

    watch.wait_for(others, pause=0.2)


def hosts(answers: list[Answer]) -> Counter[str]:
    return Counter(answer.said("host") for answer in answers)


def statuses(answers: list[Answer]) -> Counter[int]:
    return Counter(answer.status for answer in answers)


def test_requests_stay_on_a_host_that_has_time(proxies: Proxies) -> None:
    assert hosts([proxies.send("/") for _ in range(30)]) == {HERE: 30}


@pytest.mark.parametrize("load", [{"X-Work": "0.05"}, {"X-Sleep": "0.3"}], ids=str)
def test_all_hosts_share_what_would_wait_on_one(proxies: Proxies, load: dict[str, str]) -> None:
    shares = hosts(proxies.send_all([request("/", load)] * 150, pause=0.02))
    assert (set(shares), max(shares.values()) <= 75) == (set(THREE), True), shares


def test_a_host_that_hangs_gets_few_requests(proxies: Proxies) -> None:
    answers = proxies.send_all([request("/", {"X-Sleep": f"{HERE}=1.8"})] * 40, pause=0.04)
    assert hosts(answers)[HERE] <= 6


def test_a_drained_host_gets_no_requests(proxies: Proxies) -> None:
    proxies.tell("add map virt@draining near 1", HERE)
    try:
        until(proxies, HERE, "NOLB", "near")
        assert set(hosts([proxies.send("/") for _ in range(10)])) == set(THREE) - {HERE}
    finally:
        proxies.tell("clear map virt@draining", HERE)
    until(proxies, HERE, "UP", "near")


@pytest.mark.parametrize("canary", [HERE, "app1"])
def test_a_canary_gets_its_share_and_all_requests_are_logged(proxies: Proxies, canary: str) -> None:
    path = f"/{uuid.uuid4()}"
    proxies.tell(f"set server near_2000_1/{canary} weight 0; add map /etc/haproxy/canaries.map near {canary}:20")
    try:
        shares = hosts([proxies.send(path) for _ in range(200)])
    finally:
        proxies.tell(f"set server near_2000_1/{canary} weight 100%; clear map /etc/haproxy/canaries.map")
    assert (15 < shares.pop(canary) < 70, len(shares), min(shares.values()) > 50) == (True, 2, True), shares
    watch.wait_for(lambda: [] if len(logged(proxies, path)) == 200 else ["lines are missing"], pause=0.2)


def test_one_bad_host_does_not_use_up_the_retries(proxies: Proxies) -> None:
    answers = [proxies.send("/one-bad/", {"X-Status": f"{HERE}=503"}) for _ in range(100)]
    assert statuses(answers) == {OK: 100}


def test_retries_add_little_to_a_service_that_fails(proxies: Proxies) -> None:
    def order() -> int:
        return int(proxies.send("/failing/", KEY | {"X-Status": "503"}, method="POST", body="{}").said("arrivals"))

    first = order()
    assert first == 6
    assert [order() for _ in range(199)][-1] < 2 * 200
    time.sleep(20)
    before, after = order(), order()
    assert after - before == first


def test_slow_hosts_get_one_long_attempt(proxies: Proxies) -> None:
    order = request("/slow/", KEY | {"X-Sleep": "0.6"}, method="POST", body="{}")
    proxies.send_all([order] * 20)
    answers = proxies.send_all([order] * 20)
    arrivals = [answer.said("arrivals") for answer in answers if answer.status == OK]
    assert (statuses(answers), max(arrivals) - min(arrivals)) == ({OK: 20}, 19)


def test_long_polls_are_no_overload(proxies: Proxies) -> None:
    polls = [request("/polled/", {"X-Sleep": "7"})] * 200
    assert statuses(proxies.send_all([*polls, *[request("/polled/")] * 200], pause=0.015)) == {OK: 400}


def test_a_slow_host_gets_a_few_requests_at_a_time(proxies: Proxies) -> None:
    # The other hosts have some 30 open requests each. With an equal share, as many would wait on app1.
    slow = request("/polled/", {"X-Sleep": "2", "X-Work": "app1=0.5"})
    answers = proxies.send_all([slow] * 480, pause=1 / 30)
    waits = [answer.said("waiting") for answer in answers[300:] if answer.said("host") == "app1"]
    assert (statuses(answers), max(waits) < 8) == ({OK: 480}, True), waits


def test_the_surplus_is_refused_and_writes_last(proxies: Proxies) -> None:
    # Three replicas can answer 30 requests a second. They get 20 writes and 60 reads, for 15 seconds.
    work = {"X-Work": "0.1"}
    four = [request("/busy/orders", work, method="POST", body="{}"), *[request("/busy/", work)] * 3]
    answers = proxies.send_all(four * 300, pause=1 / 80)
    assert statuses(answers[::4]) == {OK: 300}
    counts = statuses(answers)
    assert (set(counts), 0.7 * 450 < counts[OK] < 1.3 * 450) == ({OK, REFUSED}, True), counts
    assert {answer.headers["retry-after"] for answer in answers if answer.status == REFUSED} == {"1"}
    assert 0 < sum(line["status"] == REFUSED for line in logged(proxies, "/busy/")) < counts[REFUSED] / 3
    assert statuses([proxies.send("/busy/") for _ in range(10)]) == {OK: 10}
    watch.wait_for(lambda: proxies.tell("show map /etc/haproxy/overloads.map").split(), pause=0.5)


def test_writes_alone_are_refused_too(proxies: Proxies) -> None:
    write = request("/busy/orders", {"X-Work": "0.1"}, method="POST", body="{}")
    assert set(statuses(proxies.send_all([write] * 600, pause=1 / 50))) == {OK, REFUSED}


def logged(proxies: Proxies, path: str) -> list[dict[str, Any]]:
    # <134> is the level info.
    return [json.loads(line[line.index("{") :]) for line in proxies.log() if path in line and line.startswith("<134>")]


def test_under_load_only_some_fast_successes_are_logged(proxies: Proxies) -> None:
    trace = {"traceparent": f"00-{'1' * 32}-{'2' * 16}-01"}
    always = [{"X-Status": "404"}, {"X-Status": "500"}, {"X-Sleep": "0.15"}, {"X-Cut": "1"}, trace]
    special = [request(f"/always/{number}", one, source=TRACED) for number, one in enumerate(always)]
    proxies.send_all([one for first in special for one in (first, *[request("/fast")] * 9)] * 10, pause=0.01)
    for _ in range(10):
        proxies.send("/retried", {"X-Status": f"{HERE}=503"})
    watch.wait_for(lambda: [] if len(logged(proxies, "/retried")) == 10 else ["lines are missing"], pause=0.2)
    assert [len(logged(proxies, f"/always/{number}")) for number in range(len(always))] == [10] * len(always)
    assert 0 < sum(line["total_ms"] < 100 for line in logged(proxies, "/fast")) < 450 / 3
    time.sleep(2)
    assert [proxies.send("/quiet").status for _ in range(LOGGED - 1)] == [OK] * (LOGGED - 1)
    watch.wait_for(lambda: [] if len(logged(proxies, "/quiet")) == LOGGED - 1 else ["lines are missing"], pause=0.2)
