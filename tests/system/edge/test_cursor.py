"""The cache keeps responses until their service purges them (docs/deploy/protection.md#cache)."""

import time
import uuid
from collections.abc import Iterator
from http import HTTPStatus

import pytest

from tests.support import watch
from tests.system.edge.proxies import Answer, Proxies, request, running

pytestmark = pytest.mark.slow("a minute", "edge")

PUBLIC = {"X-Control": "public, max-age=1, stale-while-revalidate=1"}
# The cache serves nothing for longer without asking the service.
TRUSTED_SECONDS = 1.5
SERVICES: list[dict[str, object]] = [
    {"name": "shop", "routes": [{"path": "/", "cache": "anonymous"}]},
    {"name": "other", "routes": [{"path": "/other/", "cache": "anonymous"}]},
]


@pytest.fixture(scope="module")
def proxies(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Proxies]:
    with running(tmp_path_factory.mktemp("cursor"), SERVICES, three_hosts=True) as started:
        watch.wait_for(lambda: [] if "cache-status" in started.send("/other/").headers else ["no cache"], pause=0.2)
        yield started


def new(tag: str = "", below: str = "") -> str:
    return f"{below}/{uuid.uuid4().hex}/{tag or uuid.uuid4().hex}"


def change(proxies: Proxies, *tags: str) -> int:
    return int(proxies.send("/", {"X-Change": " ".join(tags)}, method="POST").said("changes"))


def renew(proxies: Proxies, below: str = "") -> None:
    """Let the cache learn of all changes. Each request that it passes on asks for them."""
    proxies.send(new(below=below), PUBLIC)


def is_hit(answer: Answer) -> bool:
    return answer.headers["cache-status"].startswith("edge; hit")


def test_a_response_outlives_its_max_age_and_the_service_is_rarely_asked(proxies: Proxies) -> None:
    paths = [new() for _ in range(20)]
    for path in paths:
        proxies.send(path, PUBLIC)
    began = time.monotonic()
    answers = proxies.send_all([request(path, PUBLIC) for path in paths] * 10, pause=0.02)
    assert 0 < sum(not is_hit(answer) for answer in answers) <= 3 * (time.monotonic() - began)
    assert {answer.said("arrivals") for answer in answers if is_hit(answer)} == {1}
    assert not {"cache-cursor", "cache-purge", "cache-tag"} & {name for answer in answers for name in answer.headers}


def test_a_change_is_visible_in_time_however_often_the_response_is_read(proxies: Proxies) -> None:
    for reads in (0, 100):
        path = new("tea")
        proxies.send(path, PUBLIC)
        changes, changed = change(proxies, "tea"), time.monotonic()
        if reads:
            proxies.send_all([request(path, PUBLIC)] * reads, pause=0.01)
        time.sleep(max(0, changed + TRUSTED_SECONDS - time.monotonic()))
        assert [proxies.send(path, PUBLIC).said("changes") for _ in range(3)] == [changes] * 3


@pytest.mark.parametrize(
    ("tags", "kept"),
    [
        (["tea.1"], {"tea.10", "tea-1", "milk"}),
        (["milk", "tea-1"], {"tea.1", "tea.10"}),
        (["all"], set()),
        (["*"], set()),
        (['a"||(b'], set()),
    ],
    ids=str,
)
def test_only_the_named_responses_of_the_service_are_purged(proxies: Proxies, tags: list[str], kept: set[str]) -> None:
    paths = {tag: new(tag) for tag in ("tea.1", "tea.10", "tea-1", "milk")}
    of_other, lasting = new("tea.1", "/other"), {"X-Control": "public, max-age=600", "X-No-Cursor": "1"}
    for path in paths.values():
        proxies.send(path, PUBLIC)
    proxies.send(of_other, lasting)
    change(proxies, *tags)
    hits = set()
    for tag, path in paths.items():
        renew(proxies)
        hits |= {tag} if is_hit(proxies.send(path, PUBLIC)) else set()
    assert hits == kept
    time.sleep(2.1)  # until HAProxy's own cache has forgotten it
    assert is_hit(proxies.send(of_other, lasting))


def test_a_response_that_a_purge_overtakes_is_not_kept(proxies: Proxies) -> None:
    path = new("slow")
    requests = [
        request(path, PUBLIC | {"X-Sleep": "1.5"}),
        request("/", {"X-Change": "slow"}, method="POST"),
        request(new(), PUBLIC),
    ]
    outdated, changed, _ = proxies.send_all(requests, pause=0.5)
    assert outdated.said("changes") < changed.said("changes")
    renew(proxies)
    assert proxies.send(path, PUBLIC).said("changes") == changed.said("changes")


def test_nothing_is_served_for_a_service_that_no_longer_reports_changes(proxies: Proxies) -> None:
    path = new()
    proxies.send(path, PUBLIC)
    time.sleep(TRUSTED_SECONDS)
    assert [proxies.send(path, PUBLIC | {"X-No-Cursor": "1"}).said("arrivals") for _ in range(3)] == [2, 3, 4]


def test_a_failing_service_is_covered_only_as_long_as_it_allows(proxies: Proxies) -> None:
    spare, strict, failing = new(), new(), {"X-Status": "500"}
    proxies.send(spare, {"X-Control": "public, max-age=1, stale-if-error=4"})
    proxies.send(strict, {"X-Control": "public, max-age=1"})
    time.sleep(TRUSTED_SECONDS)
    assert [proxies.send(path, failing).status for path in (spare, strict)] == [200, 500]
    time.sleep(4)
    assert proxies.send(spare, failing).status == HTTPStatus.INTERNAL_SERVER_ERROR


def test_a_response_can_be_kept_for_failures_only(proxies: Proxies) -> None:
    path, headers = new(), {"X-Control": "public, max-age=1, s-maxage=0, stale-if-error=60", "X-No-Cursor": "1"}
    assert [proxies.send(path, headers).said("arrivals") for _ in range(3)] == [1, 2, 3]
    answer = proxies.send(path, {"X-Status": "500"})
    assert (answer.status, answer.said("arrivals")) == (HTTPStatus.OK, 3)


def test_clients_cannot_send_a_cursor(proxies: Proxies) -> None:
    assert "cache-cursor" not in proxies.send("/", {"Cache-Cursor": "0", "Cookie": "a=1"}).seen
    assert proxies.send(new(), {"Cache-Cursor": "forged"}).seen["cache-cursor"] != "forged"
