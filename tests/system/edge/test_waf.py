"""The WAF blocks attacks, lets ordinary requests pass, and inspects only what it must (docs/deploy/protection.md)."""

import json
import socket
import ssl
import subprocess
import uuid
from http import HTTPStatus
from typing import Any

import httpx
import pytest

from tests.support import faults, ledger, people, watch
from tests.support.attacks import ATTACKS, BROWSER, ORDINARY, placed
from tests.support.commands import freehold
from tests.support.site import Site
from tests.system.edge.conftest import until_served

pytestmark = [pytest.mark.slow("five minutes", "edge"), pytest.mark.usefixtures("variables")]

SKU, SQL, SCRIPT = "WAF-1", ATTACKS[0], "<script>alert(1)</script>"
PRODUCT = f"/v1/products/{SKU}"
ORDER = json.dumps({"lines": [{"sku": SKU, "quantity": 1}]}).encode()
REFUSALS = (HTTPStatus.BAD_REQUEST, HTTPStatus.FORBIDDEN)


@pytest.fixture(scope="module")
def ordering(site: Site) -> dict[str, str]:
    """Return the headers of an order."""
    ledger.stock_up(site, (SKU,))
    return {"Authorization": f"Bearer {site.token()}", "Content-Type": "application/json", "Idempotency-Key": "waf"}


def is_inspected(site: Site, request_id: str) -> bool:
    command = f"sudo journalctl --unit=haproxy --output=cat --since=-1m --grep '{request_id}.*\"users\"' || true"
    holder = site.vip_holder()
    watch.wait_for(lambda: [] if site.ask(holder, command).startswith("{") else ["not logged"])
    return bool(json.loads(site.ask(holder, command))["backend"] == "waf")


def test_attacks_are_refused_in_every_place(client: httpx.Client) -> None:
    sent = [(place, text, request) for text in ATTACKS for place, request in placed(text, "/echo/")]
    passed = [(place, text) for place, text, request in sent if client.request(**request).status_code not in REFUSALS]
    print(f"{len(sent) - len(passed)} of {len(sent)} attacks were refused; these passed: {passed}")
    assert len(passed) <= 0.05 * len(sent), passed
    assert [one for one in passed if "jndi" in one[1]] == []


def test_ordinary_texts_pass_in_every_place(client: httpx.Client) -> None:
    sent = [(place, text, request) for text in ORDINARY for place, request in placed(text, "/echo/")]
    print(f"{len(sent)} ordinary requests")
    assert [(place, text) for place, text, request in sent if not client.request(**request).is_success] == []


def test_the_service_gets_an_inspected_request_as_it_was_sent(site: Site, client: httpx.Client) -> None:
    path = "/echo/a//b%2Fc?x=1&status=403"
    answer = client.get(path, headers={**BROWSER, "Under_Score": "1", "X-Freehold-Backend": "none"})
    got = answer.json()
    assert (answer.status_code, got["path"], got["headers"]["host"]) == (HTTPStatus.FORBIDDEN, path, site.vip)
    assert got["headers"].items() >= {name.lower(): value for name, value in BROWSER.items()}.items()
    assert (got["headers"]["under_score"], got["headers"]["x-request-id"]) == ("1", answer.headers["x-request-id"])
    assert [name for name in answer.headers if name.startswith(("server", "x-freehold"))] == []
    assert client.post("/echo/", files={"file": ("a.png", bytes(range(256)) * 8000)}).json()["length"] > 2_000_000


def test_a_customer_can_sign_up_and_follow_an_order(site: Site, ordering: dict[str, str]) -> None:
    with people.browser(site) as browser:
        assert people.sign_up(browser, people.new_user())
        headers = {"Origin": site.url, "Idempotency-Key": uuid.uuid4().hex, "Content-Type": "application/json"}
        order = browser.post("/v1/orders", content=ORDER, headers=headers).raise_for_status().headers["location"]
        with browser.stream("GET", f"{order}/events", headers={"X-Unknown": "so it is inspected"}) as events:
            assert any("settled" in line for line in events.iter_lines())


def test_requests_that_fit_the_document_skip_the_engine(
    site: Site, client: httpx.Client, ordering: dict[str, str]
) -> None:
    order = client.post("/v1/orders", content=ORDER, headers=ordering | {"Idempotency-Key": uuid.uuid4().hex})
    token = {"Authorization": ordering["Authorization"]}
    reads = [client.get(path, headers=token) for path in (order.headers["location"], "/v1/orders?limit=5")]
    for answer in (order, *reads, client.get(PRODUCT, headers=BROWSER)):
        assert not is_inspected(site, answer.raise_for_status().headers["x-request-id"]), answer.url
    assert is_inspected(site, client.get("/v1/products?q=tea").raise_for_status().headers["x-request-id"])


@pytest.mark.parametrize(
    "request_",
    [
        pytest.param({"content": ORDER + b"\0" + SCRIPT.encode()}, id="NUL byte"),
        pytest.param({"content": [ORDER, SCRIPT.encode()]}, id="chunked body"),
        pytest.param({"content": ORDER + b" " * 20000 + SCRIPT.encode()}, id="behind the buffer"),
        pytest.param({"method": "GET", "url": PRODUCT, "json": {"a": SCRIPT}}, id="GET with a body"),
        pytest.param({"content": ORDER, "headers": {"User-Agent": ATTACKS[-2]}}, id="jndi"),
        pytest.param({"content": ORDER, "headers": {"Idempotency-Key": SQL.replace(" ", "")}}, id="own header"),
    ],
)
def test_nothing_slips_through_the_first_stage(
    site: Site, client: httpx.Client, ordering: dict[str, str], request_: dict[str, Any]
) -> None:
    headers = ordering | request_.get("headers", {})
    answer = client.request(**{"method": "POST", "url": "/v1/orders", **request_, "headers": headers})
    assert answer.status_code in REFUSALS
    assert is_inspected(site, answer.json()["request_id"])


def test_http2_cannot_hide_a_body(site: Site) -> None:
    curl = ["curl", "--silent", "--noproxy", "*", "--http2", "--cacert", str(site.authority), site.url + PRODUCT]
    curl += ["--request", "GET", "--upload-file", "-", "--header", "Content-Type: application/json"]
    printed = subprocess.run(curl, input=json.dumps({"a": SCRIPT}), capture_output=True, text=True, check=True).stdout
    assert is_inspected(site, json.loads(printed)["request_id"])


def test_a_request_cannot_choose_the_rules_of_another_service(site: Site, client: httpx.Client) -> None:
    assert client.get("/echo/", params={"q": SQL}, headers={"Host": "watched"}).status_code == HTTPStatus.FORBIDDEN
    context = ssl.create_default_context(cafile=site.authority)
    with context.wrap_socket(socket.create_connection((site.vip, 443), 10), server_hostname=site.vip) as connection:
        connection.sendall(b"GET https://watched/echo/?q=../../../etc/passwd HTTP/1.1\r\nHost: watched\r\n\r\n")
        assert connection.recv(12) == b"HTTP/1.1 403"


def test_ignored_fields_pass_for_their_service_only(client: httpx.Client) -> None:
    files = {"files": [{"code": SCRIPT}, {"code": SQL}]}
    assert client.post("/echo/", json=files, headers={"X-Filter": SQL, "Cookie": f"draft={SQL}"}).is_success
    assert client.post("/echo/", data={"post[body]": SQL}).is_success
    assert client.post("/echo/", json={"code": SQL}).status_code == HTTPStatus.FORBIDDEN
    assert client.post("/v1/webhooks", json=files).status_code == HTTPStatus.FORBIDDEN


def test_bodies_that_the_engine_cannot_read_are_refused(client: httpx.Client) -> None:
    assert client.post("/echo/", json={"a": "word " * 30000}).status_code == HTTPStatus.REQUEST_ENTITY_TOO_LARGE
    assert client.post("/echo/", json=dict.fromkeys(range(1100), 1)).status_code == HTTPStatus.REQUEST_ENTITY_TOO_LARGE
    assert client.post("/echo/", content=json.dumps({"a": SQL})).status_code == HTTPStatus.FORBIDDEN


def test_the_report_has_fields_and_no_personal_data(site: Site, client: httpx.Client) -> None:
    secret = f"ada{uuid.uuid4().hex}@example.com"
    sent: dict[str, Any] = {"json": {"note": SQL + secret, secret: SQL}, "params": {"who": secret}}
    last = {
        name: client.post(f"/{name}/", **sent, headers={"Cookie": f"user={secret}"}) for name in ("echo", "watched")
    }
    assert [answer.status_code for answer in last.values()] == [HTTPStatus.FORBIDDEN, HTTPStatus.OK]

    def rows() -> dict[str, dict[str, Any]]:
        report = json.loads(freehold("waf", "report", "--json"))
        return {row["service"]: row for row in report if row["field"] == "json.note"}

    watch.wait_for(lambda: [name for name in last if name not in rows()])
    found = rows()
    assert {name: row["last_request"] for name, row in found.items()} == {
        name: answer.headers["x-request-id"] for name, answer in last.items()
    }
    assert [(found[name]["would_block"] > 0, found[name]["blocked"] > 0) for name in last] == [(0, 1), (1, 0)]
    assert "json.note" in freehold("waf", "report")
    assert secret[:20] not in site.ask(site.vip_holder(), "sudo journalctl --since=-10m --output=cat")


def test_without_the_engine_only_requests_that_need_it_fail(site: Site, client: httpx.Client) -> None:
    holder = site.vip_holder()
    faults.insist(site, [holder], "sudo systemctl stop waf")
    try:
        assert client.get("/echo/").status_code == HTTPStatus.SERVICE_UNAVAILABLE
        assert client.get("/v1/products").is_success
        until_served(client, "/watched/")
    finally:
        faults.insist(site, [holder], "sudo systemctl start waf")
    until_served(client, "/echo/")
