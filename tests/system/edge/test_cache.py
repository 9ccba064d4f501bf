"""The edge caches what is public, and nothing else (docs/deploy/protection.md#cache)."""

import io
import time
import uuid
from contextlib import closing
from http import HTTPStatus

import httpx
import pytest

from tests.support import buckets, faults, health, ledger, people, watch
from tests.support.commands import freehold
from tests.support.site import Site

pytestmark = [pytest.mark.slow("five minutes", "edge"), pytest.mark.usefixtures("variables")]

PUBLIC = "public, max-age=600"
# Until HAProxy's own cache has forgotten a response.
SHORT_SECONDS = 2.1


def address(control: str = PUBLIC, route: str = "/watched/cached/", **query: str) -> str:
    """Return a new address, whose responses have these headers."""
    return str(httpx.URL(route + uuid.uuid4().hex, params={"Cache-Control": control, **query}))


def number(client: httpx.Client, url: str, **headers: str) -> str:
    return str(client.get(url, headers=headers).raise_for_status().json()["number"])


def test_both_levels_answer_without_the_service(client: httpx.Client) -> None:
    url = address()
    answers = [client.get(url) for _ in range(4)]
    time.sleep(SHORT_SECONDS)
    answers.append(client.get(url))
    assert len({answer.json()["number"] for answer in answers}) == 1
    assert len({answer.headers["x-request-id"] for answer in answers}) == len(answers)
    statuses = [answer.headers["cache-status"] for answer in answers]
    assert (statuses[0], "edge; hit" in statuses, statuses[-1][:15]) == ("edge; fwd=miss", True, "edge; hit; ttl=")
    assert "," not in answers[0].json()["headers"]["x-forwarded-for"]
    assert client.post(url, json={}).json()["number"] != answers[0].json()["number"]


@pytest.mark.parametrize(
    "query",
    [
        {"control": "max-age=600"},
        {"control": "Private, s-maxage=600"},
        {"control": f"{PUBLIC}, no-store"},
        {"control": f"{PUBLIC}, no-cache"},
        {"Set-Cookie": "user=1"},
        {"Vary": "*"},
    ],
    ids=str,
)
def test_other_responses_are_not_stored(client: httpx.Client, query: dict[str, str]) -> None:
    url = address(**query)
    # Unlike `get`, this returns no cookie to the service.
    answers = [client.send(httpx.Request("GET", client.base_url.join(url))) for _ in range(3)]
    assert len({answer.json()["number"] for answer in answers}) == len(answers)


@pytest.mark.parametrize("header", ["Authorization", "Cookie"])
def test_two_users_never_get_each_other_s_response(client: httpx.Client, header: str) -> None:
    url = address()
    seen = [
        client.get(url, headers={header: user} if user else {}).json()["headers"].get(header.lower(), "")
        for user in ("user=ada", "user=bob", "", "user=ada", "")
    ]
    assert seen == ["user=ada", "user=bob", "", "user=ada", ""]
    url = address(route="/echo/public/")
    ada, bob = (client.get(url, headers={header: user}).json() for user in ("user=ada", "user=bob"))
    assert (ada == bob, header.lower() in ada["headers"]) == (True, False)


def test_vary_and_the_host_separate_responses(client: httpx.Client) -> None:
    url = address(Vary="X-Key")
    sent = [{"X-Key": "a"}, {"X-Key": "b"}, {"X-Key": "a", "Host": "other.example"}, {"X-Key": "a"}]
    first, other, elsewhere, again = (number(client, url, **headers) for headers in sent)
    assert (first == again, len({first, other, elsewhere})) == (True, 3)


def test_the_waf_inspects_requests_for_cached_responses_too(client: httpx.Client) -> None:
    url = address(route="/echo/public/")
    assert number(client, url) == number(client, url)
    assert client.get(url, headers={"X-Note": "1' OR '1'='1"}).status_code == HTTPStatus.FORBIDDEN


def test_a_stale_response_is_served_only_as_the_service_allows(client: httpx.Client) -> None:
    refreshed, spare, strict = (
        address(f"public, max-age=1{more}") for more in (", stale-while-revalidate=60", ", stale-if-error=60", "")
    )
    old = {url: number(client, url) for url in (refreshed, spare, strict)}
    time.sleep(SHORT_SECONDS)
    assert number(client, refreshed) == old[refreshed]
    assert number(client, spare, **{"X-Status": "500"}) == old[spare]
    assert client.get(strict, headers={"X-Status": "500"}).status_code == HTTPStatus.INTERNAL_SERVER_ERROR
    time.sleep(SHORT_SECONDS)
    assert [url for url in old if number(client, url) == old[url]] == []


def test_purge_by_path_and_by_tag(client: httpx.Client) -> None:
    urls = [address(), address(**{"Cache-Tag": "all, tea.1"}), address(**{"Cache-Tag": "tea.10,tea-1"})]

    def kept(*words: str) -> list[bool]:
        before = [number(client, url) for url in urls]
        freehold("purge", *words)
        return [number(client, url) == old for url, old in zip(urls, before, strict=True)]

    assert kept("--path", urls[0].partition("?")[0]) == [False, True, True]
    assert kept("--tag", "tea.1") == [True, False, True]
    assert kept("--path", "/watched/*") == [False, False, False]


def test_texts_are_compressed(client: httpx.Client) -> None:
    url = address(size="50000")
    packed, plain = client.get(url), client.get(url, headers={"Accept-Encoding": "identity"})
    assert (packed.headers["content-encoding"], packed.num_bytes_downloaded < 5000) == ("gzip", True)
    assert (plain.content, "content-encoding" in plain.headers) == (packed.content, False)


def test_objects_are_cached_with_ranges(site: Site, client: httpx.Client) -> None:
    contents = {"small": bytes(range(256)) * 8000, "large": bytes(range(256)) * 40000}
    with closing(buckets.client(buckets.exported(freehold("bucket", buckets.PUBLIC)))) as s3:
        for key, content in contents.items():
            s3.upload_fileobj(io.BytesIO(content), buckets.PUBLIC, key)
            part = client.get(f"/files/{buckets.PUBLIC}/{key}", headers={"Range": "bytes=1000-1009"})
            assert (part.status_code, part.content) == (HTTPStatus.PARTIAL_CONTENT, content[1000:1010])
            assert client.get(f"/files/{buckets.PUBLIC}/{key}").content == content
            s3.delete_object(Bucket=buckets.PUBLIC, Key=key)
    kept, gone = (client.get(f"/files/{buckets.PUBLIC}/{key}") for key in contents)
    assert (kept.content == contents["small"], kept.headers["content-security-policy"]) == (True, "sandbox")
    assert gone.status_code == HTTPStatus.NOT_FOUND


def test_no_request_fails_when_the_cache_stops(site: Site, client: httpx.Client) -> None:
    url, holder = address(), site.vip_holder()
    old = number(client, url)
    faults.insist(site, [holder], "sudo systemctl stop edge-cache")
    try:
        assert number(client, url, Range="bytes=0-") != old
    finally:
        faults.insist(site, [holder], "sudo systemctl start edge-cache")
    watch.wait_for(lambda: [] if "cache-status" in client.get(url).headers else ["no cache"])


@pytest.mark.parametrize(
    "units",
    [
        pytest.param("patroni pgbouncer 'valkey-server@*' rabbitmq-server etcd", id="data tier"),
        # The edge reaches the services through them.
        pytest.param("host-proxy", id="shop"),
    ],
)
def test_the_catalogue_can_be_read_without(site: Site, client: httpx.Client, units: str) -> None:
    ledger.stock_up(site, ("CACHE-1",))
    with people.browser(site) as browser:
        assert people.sign_up(browser, people.new_user())
        assert browser.get("/v1/me").is_success
        assert client.get("/v1/me").status_code == HTTPStatus.UNAUTHORIZED
    paths = ("/v1/products/CACHE-1", "/v1/products")
    before = [client.get(path).raise_for_status().json() for path in paths]
    faults.insist(site, site.groups["app"], f"sudo systemctl kill --signal=STOP {units}")
    try:
        time.sleep(SHORT_SECONDS)
        assert [client.get(path).raise_for_status().json() for path in paths] == before
        time.sleep(SHORT_SECONDS)
        started = time.monotonic()
        assert client.get(paths[0]).json() == before[0]
        print(f"a stale response took {time.monotonic() - started:.3f} s")
    finally:
        faults.insist(site, site.groups["app"], f"sudo systemctl kill --signal=CONT {units}")
    health.wait_until_whole(site)
