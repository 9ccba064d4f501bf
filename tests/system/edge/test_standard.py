"""Routes with `profile: standard`, other ports, gRPC and wildcards (docs/reference/edge.md#profiles)."""

from collections.abc import Iterator
from http import HTTPStatus
from typing import Any

import pytest

from tests.support import watch
from tests.system.edge.proxies import CLIENT, SITE, THREE, Proxies, request, running
from tests.system.edge.test_balancing import hosts, statuses, until

pytestmark = pytest.mark.slow("four minutes", "edge")

APP, FAR, GUARDED, WATCHED = "app.example.com", "far.example.com", "guarded.example.com", "watched.example.com"
# Longer than each timeout of a minute on the way.
SILENCE = 65
STANDARD = {"profile": "standard"}
HASTY = [{"path": "/once", "timeout_ms": 500}, {"path": "/twice", "timeout_ms": 500, "retry_timeouts": True}]
SERVICES: list[dict[str, Any]] = [
    {"name": "site", "routes": [{}, {"path": "/second", "port": 9000}, *HASTY], "others": {9000: "http"}},
    {
        "name": "app",
        "health": "/ready",
        "routes": [
            {"host": APP, **STANDARD},
            {"host": APP, "path": "/short", "timeout_ms": 500, **STANDARD},
            {"host": APP, "path": "/cached", "cache": "anonymous", **STANDARD},
            {"host": APP, "path": "/second", "port": 9000, **STANDARD},
            {"host": APP, "path": "/socket", "port": 9001, **STANDARD},
        ],
        "others": {9000: "http", 9001: "websockets"},
    },
    {"name": "far", "routes": [{"host": FAR, **STANDARD}]},
    {"name": "tenants", "routes": [{"host": "*.Example.com", **STANDARD}]},
    {
        "name": "guarded",
        "waf": "block",
        "routes": [{"host": GUARDED, **STANDARD}, {"path": "/echo.Echo/", "port": 9090, "protocol": "grpc"}],
        "others": {9090: "grpc"},
    },
    {"name": "watched", "waf": "report", "routes": [{"host": WATCHED, **STANDARD}]},
]


@pytest.fixture(scope="module")
def proxies(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Proxies]:
    folder = tmp_path_factory.mktemp("standard")
    with running(folder, SERVICES, three_hosts=True, haproxy_slowstart_seconds=0) as started:
        for host in THREE:
            until(started, host, "UP")
        yield started


@pytest.fixture(scope="module")
def silent(proxies: Proxies) -> dict[str, Any]:
    """Return the results of all clients that wait for long, which run at the same time."""
    sleep = ["--header", f"X-Sleep: {SILENCE}"]
    calls: dict[str, list[object]] = {
        "HTTP/1.1": ["curl", APP, "/slow/1", ["--http1.1", *sleep]],
        "HTTP/2": ["curl", APP, "/slow/2", ["--http2", *sleep]],
        "POST": ["curl", APP, "/slow/3", ["--data", "a=1", *sleep]],
        "upload": ["curl", APP, "/slow/4", sleep, 1],
        "cache": ["curl", APP, "/cached/slow", sleep],
        "WAF": ["curl", GUARDED, "/slow/5", sleep],
        "events": ["events", APP, SILENCE],
        "WebSocket": ["websocket", APP, SILENCE],
        "gRPC": ["grpc_stream", SILENCE],
    }
    return dict(zip(calls, proxies.at_once(*calls.values()), strict=True))


@pytest.mark.parametrize("kind", ["HTTP/1.1", "HTTP/2", "POST", "upload", "cache", "WAF"])
def test_a_request_of_a_minute_runs_once(silent: dict[str, Any], kind: str) -> None:
    status, answer = silent[kind]
    assert (status, answer.get("arrivals")) == (200, 1), answer


def test_events_arrive_at_once_and_after_a_silence(silent: dict[str, Any]) -> None:
    first, second = silent["events"]
    assert first < 10 < SILENCE <= second


@pytest.mark.parametrize("kind", ["WebSocket", "gRPC"])
def test_a_stream_in_both_directions_survives_a_silence(silent: dict[str, Any], kind: str) -> None:
    assert silent[kind] == ["first", "second"]


def test_grpc_calls_get_their_status_and_trailers(proxies: Proxies) -> None:
    assert proxies.at_once(["grpc_call", "hello"], ["grpc_call", "fail"], ["grpc_call", "x", 3_000_000]) == [
        ["OK", "", "5"],
        ["NOT_FOUND", "no such thing", "4"],
        ["OK", "", "3000000"],
    ]


@pytest.mark.parametrize(
    ("path", "headers", "status"),
    [("/short", {"X-Sleep": "1"}, 504), ("/late", {"X-Sleep": "1.5", "X-Status": "503"}, 503)],
)
def test_a_slow_failure_is_not_retried(proxies: Proxies, path: str, headers: dict[str, str], status: int) -> None:
    failed = proxies.send(path, {"Host": APP} | headers)
    assert (failed.status, [name for name in failed.headers if "freehold" in name]) == (status, [])
    assert proxies.send(path, {"Host": APP}).said("arrivals") == 2


@pytest.mark.parametrize(("path", "attempts"), [("/once", 1), ("/twice", 2)])
def test_a_strict_route_repeats_a_slow_get_only_if_it_asks(proxies: Proxies, path: str, attempts: int) -> None:
    assert proxies.send(path, {"X-Sleep": "2"}).status == HTTPStatus.GATEWAY_TIMEOUT
    assert proxies.send(path).said("arrivals") == attempts + 1


def test_a_quick_refusal_is_retried(proxies: Proxies) -> None:
    assert statuses([proxies.send("/", {"Host": APP, "X-Status": "edge1=503"}) for _ in range(10)]) == {200: 10}


@pytest.mark.parametrize(
    ("options", "mib"),
    [(["--http2"], 1100), (["--http1.1"], 1100), (["--http1.1", "--header", "Transfer-Encoding: chunked"], 50)],
    ids=str,
)
def test_large_uploads_arrive(proxies: Proxies, options: list[str], mib: int) -> None:
    ((status, answer),) = proxies.at_once(["curl", APP, "/upload", options, mib])
    assert (status, answer.get("bytes")) == (200, mib << 20), answer


def test_an_upload_waits_for_a_replica_that_reads_late(proxies: Proxies) -> None:
    results = proxies.at_once(*[["curl", FAR, "/upload", ["--header", "X-Read-After: 15"], 50]] * 3)
    assert [(status, answer.get("bytes")) for status, answer in results] == [(200, 50 << 20)] * 3
    assert {answer["host"] for _, answer in results} == set(THREE)


def test_strict_routes_and_a_waf_that_blocks_keep_the_limit_on_bodies(proxies: Proxies) -> None:
    form = ["--header", "Content-Type: multipart/form-data; boundary=x"]
    results = proxies.at_once(*(["curl", host, "/upload", form, 11] for host in (SITE, GUARDED, WATCHED)))
    assert [status for status, _ in results] == [413, 413, 200]


def test_a_waf_inspects_all_but_grpc_calls(proxies: Proxies) -> None:
    grpc = {"Content-Type": "application/grpc"}
    assert proxies.send("/", {"Host": GUARDED} | grpc, method="POST", body="x").status == 403
    assert proxies.send("/echo.Echo/One", {"Content-Type": "image/png"}, method="POST", body="x").status == 403


def test_hundreds_of_long_polls_from_one_address_leave_room_for_others(proxies: Proxies) -> None:
    polls = [request("/poll", {"Host": APP, "X-Sleep": "12"})] * 600
    # This stops all replicas for a moment, as a garbage collector does.
    pauses = [request("/", {"Host": APP, "X-Work": "1.5"})] * 3
    others = [request("/", {"Host": APP})] * 200
    assert statuses(proxies.send_all([*polls, *pauses, *others], pause=0.01)) == {200: 803}


def test_one_address_cannot_fill_a_service_with_slow_uploads(proxies: Proxies) -> None:
    """Its other requests, its WebSockets, its uploads to other services, and the uploads of other addresses pass."""
    others: list[list[object]] = [
        ["curl", APP, "/upload", [], 1],
        ["curl", APP, "/upload", ["--interface", CLIENT], 1],
        ["curl", FAR, "/upload", [], 1],
        ["curl", APP, "/form", ["--data", "a=1"]],
        ["open_websockets", APP, 110],
    ]
    ((refused, *answers, sockets),) = proxies.at_once(["next_to_slow_uploads", APP, 300, others])
    assert (refused, [status for status, _ in answers], sockets) == (200, [429, 200, 200, 200], [101] * 110)
    watch.wait_for(lambda: [status for status, _ in proxies.at_once(others[0]) if status != HTTPStatus.OK], pause=0.5)


def test_a_client_that_stops_reading_stalls_no_other(proxies: Proxies) -> None:
    assert proxies.at_once(["next_to_stalled_downloads", FAR]) == [[200] * 12]


def test_a_dead_host_is_noticed_by_its_connection(proxies: Proxies) -> None:
    address = THREE["app1"][0]
    rules = f"ip daddr {address} tcp dport 8443 drop; ip saddr {address} tcp sport 8443 drop;"
    cut = ["nft", f"table ip cut {{ chain in {{ type filter hook input priority 0; {rules} }}; }}", 4]
    poll = ["curl", FAR, "/dying", ["--header", "X-Sleep: app1=600 6", "--max-time", "30"]]
    try:
        failure, *results = proxies.at_once(cut, *[poll] * 24)
    finally:
        proxies.at_once(["nft", "delete table ip cut"])
        until(proxies, "app1", "UP")
    assert (failure, [status for status, _ in results]) == (None, [200] * 24)
    # The edge keeps at most 12 on its own host, so app1 got some, and these were repeated.
    assert max(answer["arrivals"] for _, answer in results) > 24


def test_routes_lead_to_other_ports(proxies: Proxies) -> None:
    for host, name in ((SITE, "site"), (APP, "app")):
        assert [proxies.send(path, {"Host": host}).reached for path in ("/", "/second")] == [name, f"{name}:9000"]
        for path, reached in (("/upload", name), ("/second/upload", f"{name}:9000")):
            assert proxies.send(path, {"Host": host}, method="POST", body="x" * 100_000).reached == reached


def test_other_ports_follow_the_drain_of_a_replica(proxies: Proxies) -> None:
    proxies.tell("set server service-app/r1 state drain", "edge1")
    try:
        assert "edge1" not in hosts([proxies.send("/second", {"Host": APP}) for _ in range(10)])
    finally:
        proxies.tell("set server service-app/r1 state ready", "edge1")
    until(proxies, "edge1", "UP")
    assert "edge1" in hosts([proxies.send("/second", {"Host": APP}) for _ in range(10)])


@pytest.mark.parametrize(
    ("host", "path", "reached"),
    [
        ("one.example.com", "/", "tenants"),
        ("ONE.example.com:443", "/second", "tenants"),
        ("one.example.com", "/grafana/", "tenants"),
        (APP, "/", "app"),
        (APP, "/auth/resources/", "app"),
        (APP, "/select/vmui/", "app"),
        (SITE, "/", "site"),
        (SITE, "/auth/resources/", "identity"),
        ("example.com", "/", "site"),
        ("a.b.example.com", "/", "site"),
        ("one.example.com.example.org", "/", "site"),
    ],
)
def test_exact_names_come_before_wildcards(proxies: Proxies, host: str, path: str, reached: str) -> None:
    assert proxies.send(path, {"Host": host}).reached == reached


@pytest.mark.parametrize(("host", "path"), [(APP, "/"), (APP, "/cached/headers"), (GUARDED, "/")])
def test_applications_learn_the_client_and_the_public_address(proxies: Proxies, host: str, path: str) -> None:
    seen = proxies.send(path, {"Host": host, "X-Forwarded-Host": "other.example.org", "X-Real-IP": "192.0.2.1"}).seen
    names = ("host", "x-forwarded-host", "x-forwarded-proto", "x-forwarded-for", "x-real-ip")
    assert [seen[name] for name in names] == [host, host, "https", CLIENT, CLIENT]
