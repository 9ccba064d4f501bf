"""What the edge and the host proxies keep from services, from clients and from Grafana."""

import json
import time
from collections.abc import Iterator
from http import HTTPStatus
from urllib.parse import urlsplit

import pytest
import yaml

from tests.support import watch
from tests.system.edge.proxies import CLIENT, EDGE, NETWORKS, OPERATORS, SITE, Proxies, running

pytestmark = pytest.mark.slow("two minutes", "edge")

OK, BAD, FORBIDDEN, NOT_FOUND = HTTPStatus.OK, HTTPStatus.BAD_REQUEST, HTTPStatus.FORBIDDEN, HTTPStatus.NOT_FOUND
REALM, OTHER = "/auth/realms/freehold", "other.example.org"
PAGES = {
    f"{REALM}/protocol/openid-connect/auth": "identity",
    f"{REALM}/login-actions/authenticate": "identity",
    "/auth/resources/a.css": "identity",
    "/grafana": "grafana",
    "/grafana/api/search": "grafana",
    "/select/vmui/": "logs",
    "/select/logsql/query": "logs",
    "/select/oauth2/callback": "logs",
}
LONGER = (f"{REALM}/protocol/", "/grafana/api/", "/select/logsql/query")
SERVICES: list[dict[str, object]] = [
    {"name": "site", "routes": [{"host": SITE.upper()}], "metrics": "/metrics", "egress": ["identity"]},
    {"name": "longer", "routes": [{"path": path, "host": host} for path in LONGER for host in ("", SITE)]},
    {
        "name": "other",
        "routes": [{"host": OTHER}, {"host": OTHER, "path": "/actuator/prometheus", "method": "GET"}],
        "metrics": "/actuator/prometheus",
    },
    {"name": "any", "routes": [{"path": "/"}]},
]
PICTURES = {"name": "pictures", "public": True, "quota_mb": 1, "access_key": "pictures", "secret_key": "made-up"}
AT_OPERATORS, PORT = {"Host": OPERATORS}, (EDGE, 7443)
# From a container of the service `site` to the gateway of its network.
TO_KEYCLOAK, CONTAINER = (f"{NETWORKS}.1.1", 15480), f"{NETWORKS}.1.11"


@pytest.fixture(scope="module")
def proxies(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Proxies]:
    with running(tmp_path_factory.mktemp("plain"), SERVICES, topology_buckets=[PICTURES]) as started:
        started.until_served(f"{REALM}/", TO_KEYCLOAK)
        yield started


@pytest.mark.parametrize("host", [SITE, f"{SITE.upper()}:443", "192.0.2.30"])
def test_no_route_of_a_service_takes_the_platforms_pages(proxies: Proxies, host: str) -> None:
    """Browsers send the cookies of the operators' pages to the site's port too."""
    for path, name in PAGES.items():
        answer = proxies.send(path, {"Host": host})
        assert answer.reached == name if name == "identity" else answer.location == f"https://{OPERATORS}{path}"


@pytest.mark.parametrize(("host", "service"), [(OTHER, "other"), ("unnamed.example.org", "any")])
def test_a_service_on_another_name_keeps_all_its_paths(proxies: Proxies, host: str, service: str) -> None:
    paths = [path for path in (*PAGES, "/files/pictures/a.png") if host == OTHER or not path.startswith(LONGER)]
    assert {proxies.send(path, {"Host": host}).reached for path in paths} == {service}


def test_a_public_bucket_is_under_the_name_of_the_site(proxies: Proxies) -> None:
    proxies.send("/files/pictures/a.png")
    watch.wait_for(lambda: [] if any('"backend": "buckets"' in line for line in proxies.log()) else ["no such line"])


def test_the_operators_pages_have_an_origin_that_no_service_shares(proxies: Proxies) -> None:
    """Scripts of a page can use all other pages of its origin with the cookies of its visitor."""
    assert {path: proxies.send(path, AT_OPERATORS, to=PORT).reached for path in PAGES} == PAGES
    for to in (PORT, (EDGE, 443)):
        paths = ("/", "/select/plan", "/files/pictures/a.png")
        assert {proxies.send(path, AT_OPERATORS, to=to).reached for path in paths} == {NOT_FOUND}
    for host in (SITE, OTHER, f"{OTHER}:7443"):
        assert {proxies.send(path, {"Host": host}, to=PORT).reached for path in ("/", *PAGES)} == {NOT_FOUND}


@pytest.mark.parametrize(
    ("method", "sender", "kind", "origin", "passes"),
    [
        ("GET", "none", "document", "", True),
        ("GET", "same-site", "document", "", True),
        ("GET", "cross-site", "document", "null", True),
        ("POST", "same-origin", "empty", f"https://{OPERATORS}", True),
        ("POST", "", "", f"https://{OPERATORS}", True),
        ("GET", "same-site", "empty", f"https://{SITE}", False),
        ("GET", "same-site", "script", "", False),
        ("GET", "same-site", "iframe", "", False),
        ("POST", "same-site", "document", f"https://{SITE}", False),
        ("POST", "cross-site", "empty", f"https://{OTHER}", False),
        ("POST", "", "", f"https://{SITE}", False),
    ],
)
def test_other_origins_can_only_link_to_the_operators_pages(
    proxies: Proxies, *, method: str, sender: str, kind: str, origin: str, passes: bool
) -> None:
    sent = {"Sec-Fetch-Site": sender, "Sec-Fetch-Dest": kind, "Origin": origin}
    headers = AT_OPERATORS | {name: value for name, value in sent.items() if value}
    for path in ("/grafana/api/search", "/select/logsql/query"):
        assert proxies.send(path, headers, method=method, to=PORT).reached == (PAGES[path] if passes else FORBIDDEN)


@pytest.mark.parametrize(
    ("target", "status"),
    [
        (f"{OPERATORS}/grafana/login/generic_oauth", FORBIDDEN),
        (f"{OPERATORS}/select/oauth2/callback", FORBIDDEN),
        (f"{SITE}/login/callback", OK),
    ],
)
def test_no_page_of_the_site_has_a_login_code_for_the_operators_pages(
    proxies: Proxies, target: str, status: int
) -> None:
    """Keycloak answers response_mode=form_post with such a page."""
    page = f'<HTML><BODY><FORM METHOD="POST" ACTION="https://{target}"><INPUT NAME="code" VALUE="secret" /></FORM>'
    answer = proxies.send(f"{REALM}/protocol/openid-connect/auth", {"X-Page": page})
    assert (answer.status, "secret" in answer.text) == (status, status == OK)


@pytest.mark.parametrize("path", ["/", "/auth/login", "/grafana-tips", "/select/plan"])
def test_paths_next_to_the_platforms_are_for_services(proxies: Proxies, path: str) -> None:
    assert [proxies.send(path, {"Host": host}).reached for host in (SITE, "192.0.2.30")] == ["site", "any"]


def test_only_the_log_search_gets_its_cookies(proxies: Proxies) -> None:
    """Browsers send them to all of /select/. The cookies of Keycloak and Grafana have only paths of their routes."""
    cookies = "__Secure-logs_0=a|b=; __Secure-logs_csrf=c; basket=1; __Secure-logs=d; theme=dark"
    assert proxies.send("/select/plan", {"Cookie": cookies}).seen["cookie"] == "basket=1; theme=dark"
    assert proxies.send("/select/", {"Cookie": "__Secure-logs=d"}).seen.get("cookie", "") == ""
    assert proxies.send("/select/vmui/", AT_OPERATORS | {"Cookie": cookies}).seen["cookie"] == cookies


def source(proxies: Proxies, name: str) -> tuple[str, int]:
    """Return where Grafana sends the requests for a data source."""
    sources = yaml.safe_load((proxies.folder / "datasources.yml").read_text())["datasources"]
    (url,) = (urlsplit(one["url"]) for one in sources if one["uid"] == name)
    return url.hostname, url.port


def test_grafana_can_only_read_logs(proxies: Proxies) -> None:
    logs, store = source(proxies, "victorialogs"), ("127.0.0.1", 9428)
    proxies.until_served("/health", logs)
    line = {"Content-Type": "application/stream+json"}
    assert proxies.send("/insert/jsonline", line, method="POST", body='{"_msg": "kept"}', to=store).status == OK
    search = "/select/logsql/query?query=*"
    watch.wait_for(lambda: [] if "kept" in proxies.send(search, to=logs).text else ["no line yet"], pause=0.5)
    assert "kept" in proxies.send(search, method="POST", to=logs).text
    for method in ("GET", "POST"):
        for path in ("/insert/jsonline", "/delete/run_task?filter=*", "/internal/force_merge", "/flags"):
            assert proxies.send(path, method=method, to=logs).status == FORBIDDEN, path
            assert proxies.send(f"/select/..{path}", method=method, to=logs).status == BAD, path
    assert json.loads(proxies.send("/delete/active_tasks", to=store).text) == []


def test_grafana_can_only_read_traces(proxies: Proxies) -> None:
    """Jaeger's query API can also copy a trace into the older half of its storage."""
    traces, store, trace = source(proxies, "jaeger"), ("127.0.0.1", 4318), "1" * 32
    proxies.until_served("/api/services", traces)
    now = str(time.time_ns())
    span = {"traceId": trace, "spanId": "2" * 16, "name": "kept", "startTimeUnixNano": now, "endTimeUnixNano": now}
    body, kind = json.dumps({"resourceSpans": [{"scopeSpans": [{"spans": [span]}]}]}), "application/json"
    assert proxies.send("/v1/traces", {"Content-Type": kind}, method="POST", body=body, to=store).status == OK
    proxies.until_served(f"/api/traces/{trace}", traces)
    assert proxies.send(f"/api/archive/{trace}", method="POST", to=traces).status == FORBIDDEN


def test_no_password_reaches_grafana(proxies: Proxies) -> None:
    basic = {"Authorization": "Basic YWRtaW46YWRtaW4=", "Cookie": "grafana_session=1"}
    seen = proxies.send("/grafana/api/user", AT_OPERATORS | basic).seen
    assert ("authorization" in seen, seen["cookie"]) == (False, "grafana_session=1")
    for path in ("/grafana/login", "/grafana/login/", "/grafana//login", "/grafana/%6cogin?a"):
        assert proxies.send(path, AT_OPERATORS, method="POST", body='{"user": "admin"}').reached == FORBIDDEN, path
    assert proxies.send("/grafana/login/generic_oauth?code=1", AT_OPERATORS).reached == "grafana"
    assert proxies.send("/grafana/api/ds/query", AT_OPERATORS, method="POST", body="{}").reached == "grafana"
    assert "authorization" in proxies.send(f"{REALM}/protocol/openid-connect/token", basic, method="POST").seen


@pytest.mark.parametrize(
    "rest", ["/../a", "/./a", "/..", "/%2e%2E/a", "/.%2e/a", "/..%2Fa", "/b%2f../a", "/..;b/a", "/..\\a", "/b%5C..%5ca"]
)
def test_dot_segments_are_refused(proxies: Proxies, rest: str) -> None:
    assert [proxies.send(start + rest).reached for start in ("", "/public", REALM)] == [BAD] * 3
    assert proxies.send(f"{REALM}/a{rest}", to=TO_KEYCLOAK, source=CONTAINER).reached == BAD


@pytest.mark.parametrize("path", ["/.well-known/a", "/a..b/...", "/compare/a...b", "/..a/b.", "/a%2Fb//c", "/?a=/../b"])
def test_other_dots_pass_unchanged(proxies: Proxies, path: str) -> None:
    assert json.loads(proxies.send(path).text)["path"] == path


@pytest.mark.parametrize(
    "path",
    ["/metrics", "/metrics?a", "/metrics/", "/metrics/%zz", "//metrics", "/METRICS", "/%6Detrics", "/;a/metrics;b"],
)
def test_a_wider_route_does_not_publish_metrics(proxies: Proxies, path: str) -> None:
    assert proxies.send(path).reached == NOT_FOUND
    assert proxies.send(path, {"Host": OTHER}).reached == "other"


def test_a_route_that_names_metrics_publishes_them(proxies: Proxies) -> None:
    path, host = "/actuator/prometheus", {"Host": OTHER}
    assert [proxies.send(path, host, method=method).reached for method in ("GET", "POST")] == ["other", NOT_FOUND]
    assert proxies.send("/actuator%2Fprometheus", host).reached == NOT_FOUND
    assert {proxies.send(path).reached for path in ("/metrics.js", "/metrics-tips", "/a/metrics")} == {"site"}


FORGED = dict.fromkeys(
    (
        *("True-Client-IP", "CF-Connecting-IP", "Fastly-Client-IP", "X-Client-IP", "Client-IP", "X-Cluster-Client-IP"),
        *("X-Real-IP", "X-Remote-Addr", "X-Originating-IP", "Forwarded", "Forwarded-For", "X-Forwarded", "Proxy"),
        *("X-Original-URL", "X-Original-URI", "X-Original-Forwarded-For", "X-Rewrite-URL", "X-Host"),
        *("X-Forwarded-Host", "X_Forwarded_For", "X-Forwarded_Proto", "X_Real_IP", "True_Client_IP", "X_Request_ID"),
        *("X-Freehold-Service", "X_Freehold_Service"),
    ),
    "forged",
)


def test_clients_cannot_name_their_address_or_path(proxies: Proxies) -> None:
    kept = {"x-client-id": "1", "x-hosted-by": "2", "x-original-filename": "3", "under_score": "4"}
    seen = proxies.send("/", FORGED | kept | {"X-Forwarded-For": "192.0.2.1"}).seen
    assert [name for name, value in seen.items() if "forged" in value] == []
    assert seen.items() >= (kept | {"x-forwarded-for": CLIENT}).items()


def test_headers_of_a_cdn_have_the_address_that_the_edge_found(tmp_path_factory: pytest.TempPathFactory) -> None:
    """A load balancer passes them on as the client wrote them."""
    cdn = "127.0.0.201"
    with running(tmp_path_factory.mktemp("cdn"), SERVICES, topology_trusted_proxies=[cdn]) as behind:
        for sender, client in ((cdn, "192.0.2.1"), (CLIENT, CLIENT)):
            seen = behind.send("/", FORGED | {"X-Forwarded-For": "192.0.2.1"}, source=sender).seen
            assert [name for name, value in seen.items() if "forged" in value] == []
            assert {seen[name] for name in ("x-forwarded-for", "cf-connecting-ip", "true-client-ip")} == {client}


def test_keycloak_gets_the_address_of_the_container(proxies: Proxies) -> None:
    claims = dict.fromkeys(("X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Prefix", "Forwarded"), "forged")
    seen = proxies.send(f"{REALM}/protocol/openid-connect/certs", claims, to=TO_KEYCLOAK, source=CONTAINER).seen
    forwarded = {name: value for name, value in seen.items() if "forwarded" in name}
    assert forwarded == {"x-forwarded-for": CONTAINER, "x-forwarded-proto": "https"}


def test_the_operators_pages_can_have_a_name_instead_of_a_port(tmp_path_factory: pytest.TempPathFactory) -> None:
    name = "ops.example.com"
    services: list[dict[str, object]] = [*SERVICES, {"name": "rival", "routes": [{"host": name}]}]
    with running(tmp_path_factory.mktemp("name"), services, topology_operators_url=f"https://{name}") as apart:
        assert {path: apart.send(path, {"Host": name}).reached for path in PAGES} == PAGES
        assert {apart.send(path, {"Host": name}).reached for path in ("/", "/select/plan")} == {NOT_FOUND}
        for path in ("/grafana/d/a?b=1", "/select/vmui/"):
            assert apart.send(path).location == f"https://{name}{path}"
        assert [apart.send(path).reached for path in ("/", f"{REALM}/account")] == ["site", "identity"]
        assert apart.send("/grafana", {"Host": OTHER}).reached == "other"
        assert apart.send("/grafana", {"Host": name}, to=PORT).status == 0
