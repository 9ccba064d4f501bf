"""Identity: only what is meant for users is open, and its loss stops log-ins and nothing else."""

import time
import uuid
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from threading import Timer

import httpx
import pytest

from freehold.sample.token import TokenError
from tests.support import faults, health, keycloak, ledger, watch
from tests.support.people import browser, log_in, logging_in, new_user, sign_up
from tests.support.site import PATIENCE_SECONDS, Site

SKU = "IDENTITY-1"
SEEN_SECONDS = 5  # within which app hosts see that it is back
DARK_SECONDS = 20
LOG_INS = 12
HOST_PROXY_PORT = 8443
# Within which logins work again after a provider's host has died.
TAKEN_OVER_SECONDS = 25
STALL_SECONDS = 4
# Longer than the edge waits for other requests to a provider.
LONG_STALL_SECONDS = 11
SIGNAL = "sudo systemctl kill keycloak --signal"


@pytest.fixture
def client(site: Site) -> Iterator[httpx.Client]:
    """Return a client that trusts the site's authority only."""
    with browser(site) as opened:
        yield opened


@contextmanager
def without_keycloak(site: Site, hosts: list[str]) -> Iterator[None]:
    """Have no Keycloak on some hosts; afterwards return when each has one that answers."""
    for host in hosts:
        site.ask(host, "sudo systemctl stop keycloak")
    try:
        yield
    finally:
        site.ask_all(hosts, "sudo systemctl start keycloak")
        wait_for_keycloak(site, hosts)


def wait_for_keycloak(site: Site, hosts: list[str]) -> None:
    """Return when each host has one that answers."""
    ready = "curl -fs -o /dev/null http://127.0.0.1:9000/auth/health/ready"
    watch.wait_for(
        lambda: [str(answer) for answer in site.ask_all(hosts, ready).values() if isinstance(answer, Exception)],
        PATIENCE_SECONDS,
        pause=1,
    )


def apart(site: Site, hosts: list[str]) -> list[str]:
    """Return the hosts whose Keycloak is not in one cluster with all others."""
    size = "curl -fs http://127.0.0.1:9000/auth/metrics | sed -n 's/^vendor_cluster_size.* //p'"
    return [f"{host}: {said!r}" for host, said in site.ask_all(hosts, size).items() if said != f"{len(hosts)}.0\n"]


def signed_up(site: Site) -> tuple[str, str]:
    """Sign up a new user, and return the name and the subject."""
    user = new_user()
    with browser(site) as client:
        known = sign_up(client, user)
    assert known
    return user, known


def log_ins(site: Site, user: str) -> list[str]:
    """Log in with several browsers, one after the other, and return whose session each has."""
    with ExitStack() as stack:
        return [log_in(stack.enter_context(browser(site)), user) for _ in range(LOG_INS)]


@pytest.fixture
def no_identity(site: Site) -> Iterator[None]:
    """Have no identity provider."""
    with without_keycloak(site, site.groups["identity"]):
        yield
    until = time.monotonic() + PATIENCE_SECONDS
    while True:
        try:
            site.token()
        except TokenError:
            assert time.monotonic() < until
            time.sleep(1)
        else:
            return


def place(client: httpx.Client, token: str) -> str:
    """Place an order and return its address."""
    headers = {"Authorization": f"Bearer {token}", "Idempotency-Key": f"identity-{uuid.uuid4().hex}"}
    answer = client.post("/v1/orders", json={"lines": [{"sku": SKU, "quantity": 1}]}, headers=headers)
    assert answer.status_code == httpx.codes.ACCEPTED, answer.text
    return answer.headers["Location"]


@pytest.mark.parametrize(
    "path",
    [
        "/auth/",
        "/auth/admin/",
        "/auth/admin/realms",
        "/auth/realms/master/protocol/openid-connect/token",
        "/auth/metrics",
    ],
)
def test_the_administration_is_closed_from_outside(client: httpx.Client, path: str) -> None:
    """As if it were not there."""
    assert client.get(path).status_code == httpx.codes.NOT_FOUND


@pytest.mark.parametrize(("path", "status"), [("/", 200), ("/docs", 200), ("/v1/me", 401)])
def test_browsers_find_the_storefront(client: httpx.Client, path: str, status: int) -> None:
    """The root leads to the service."""
    assert client.get(path).status_code == status


@pytest.mark.parametrize("path", ["/metrics", "/livez", "/readyz", "/rootless", "/.git"])
def test_what_is_for_the_platform_stays_closed_beside_it(client: httpx.Client, path: str) -> None:
    """The root is a route of its own, and opens nothing below it."""
    assert client.get(path).status_code == httpx.codes.NOT_FOUND


def test_a_log_in_leads_to_the_realms_page(site: Site, client: httpx.Client) -> None:
    """Keycloak knows the service as a client, and where it may lead back to."""
    answer = client.get("/login", params={"next": "/"})
    assert answer.status_code == httpx.codes.FOUND, answer.text
    assert answer.headers["location"].startswith(f"{site.issuer}/protocol/openid-connect/auth?")
    page = client.get(answer.headers["location"])
    assert page.status_code == httpx.codes.OK, page.text
    assert 'name="password"' in page.text


def test_a_token_says_who_signed_it_and_where_its_keys_are(site: Site, client: httpx.Client) -> None:
    """What a client library asks first leads to addresses that users reach."""
    found = client.get(f"{site.issuer}/.well-known/openid-configuration").json()
    assert found["issuer"] == site.issuer
    assert found["jwks_uri"].startswith(f"{site.issuer}/")
    assert client.get(found["jwks_uri"]).json()["keys"]


def test_keycloak_deletes_old_events_of_users_and_of_administrators(site: Site) -> None:
    """Otherwise their tables grow for ever."""
    realm, month = keycloak.admin(site, "GET"), 30 * 86400
    assert (realm["eventsExpiration"], int(realm["attributes"]["adminEventsExpiration"])) == (month, month)


@pytest.mark.slow("a minute", "logins")
def test_without_the_identity_provider_those_with_a_token_notice_nothing(
    site: Site, client: httpx.Client, request: pytest.FixtureRequest
) -> None:
    """They order, also from replicas that started meanwhile; log-ins are refused in clear words until it is back."""
    ledger.stock_up(site, [SKU])
    token = site.token()
    request.getfixturevalue("no_identity")
    with pytest.raises(TokenError, match="503"):
        site.token()
    place(client, token)
    host = site.groups["app"][0]
    site.ask(host, "sudo systemctl restart svc-orders-api@1")
    until = time.monotonic() + PATIENCE_SECONDS
    ready = "sudo podman exec orders-api-1 python3 -c " + (
        "'import urllib.request; urllib.request.urlopen(\"http://127.0.0.1:8000/readyz\")'"
    )
    while isinstance(answer := site.ask_all([host], ready)[host], Exception):
        assert time.monotonic() < until, answer
        time.sleep(0.5)
    orders = [place(client, token) for _ in range(20)]  # some by each replica
    headers = {"Authorization": f"Bearer {token}"}
    until = time.monotonic() + PATIENCE_SECONDS
    while any(client.get(order, headers=headers).json()["state"] != "settled" for order in orders):
        assert time.monotonic() < until
        time.sleep(0.5)


@pytest.mark.slow("three minutes", "logins")
def test_people_log_in_soon_after_the_host_of_a_provider_has_died_and_at_once_when_it_is_back(site: Site) -> None:
    """A dead host closes no connection. Those from before look alive, and a log-in's code is sent once."""
    user, known = signed_up(site)
    host, *_ = hosts = site.groups["identity"]
    with faults.without_power(site, host):
        time.sleep(TAKEN_OVER_SECONDS)
        with logging_in(site, user, pause=1) as answers:
            time.sleep(DARK_SECONDS)
        kept = site.ask_all(
            site.groups["edge"], f"ss -Htn state established dst {site.addresses[host]}:{HOST_PROXY_PORT}"
        )
    wait_for_keycloak(site, [host])
    time.sleep(SEEN_SECONDS)
    assert (set(answers), set(kept.values())) == ({known}, {""})
    assert set(log_ins(site, user)) == {known}
    watch.wait_for(lambda: apart(site, hosts), pause=1)


@pytest.mark.slow("two minutes", "logins")
def test_no_log_in_fails_while_each_provider_restarts(site: Site) -> None:
    """A code works only once, so no proxy repeats the request that a stopping provider has refused."""
    user, known = signed_up(site)
    with logging_in(site, user, pause=0.1) as answers:
        for host in site.groups["identity"]:
            site.ask(host, "sudo systemctl restart keycloak")
            wait_for_keycloak(site, [host])
            time.sleep(SEEN_SECONDS)
    assert set(answers) == {known}, f"{answers.count('')} of {len(answers)} failed"


@pytest.mark.slow("half a minute", "logins")
def test_requests_wait_for_providers_that_are_busy(site: Site, client: httpx.Client) -> None:
    """Many logins at once delay the health checks of all providers. None of them must be taken out for that."""
    stall = f"{SIGNAL} STOP && sleep {STALL_SECONDS}; {SIGNAL} CONT"
    with ThreadPoolExecutor(64) as pool:
        stalling = pool.submit(faults.insist, site, site.groups["identity"], stall)
        asked = []
        while not stalling.done():
            asked.append(pool.submit(client.get, f"{site.issuer}/.well-known/openid-configuration"))
            time.sleep(0.25)
        stalling.result()
    answers = [one.result() for one in asked]
    assert {answer.status_code for answer in answers} == {httpx.codes.OK}
    assert max(answer.elapsed.total_seconds() for answer in answers) > STALL_SECONDS / 2


@pytest.mark.slow("half a minute", "logins")
def test_a_slow_sign_up_gets_its_answer(site: Site, client: httpx.Client) -> None:
    """Keycloak creates the account even if the edge has given up, so the user could not sign up again."""
    hosts = site.groups["identity"]
    resume = Timer(LONG_STALL_SECONDS, faults.insist, (site, hosts, f"{SIGNAL} CONT"))
    answers: list[httpx.Response] = []

    def stall(request: httpx.Request) -> None:
        if request.method == "POST":
            try:
                faults.insist(site, hosts, f"{SIGNAL} STOP")
            finally:
                resume.start()

    client.event_hooks = {"request": [stall], "response": [answers.append]}
    sign_up(client, new_user())
    resume.join()
    watch.wait_for(lambda: apart(site, hosts), pause=1)
    time.sleep(SEEN_SECONDS)
    assert [one.status_code for one in answers if one.request.method == "POST"] == [httpx.codes.FOUND]


@pytest.mark.slow("three minutes", "logins")
def test_people_log_in_soon_after_either_provider_has_begun_to_hang(site: Site) -> None:
    """Its port stays open, so only the time limit of the health check shows the fault."""
    user, known = signed_up(site)
    hosts = site.groups["identity"]
    for host in hosts:
        site.ask(host, f"{SIGNAL} STOP")
        try:
            time.sleep(TAKEN_OVER_SECONDS)
            assert log_ins(site, user) == [known] * LOG_INS, host
        finally:
            site.ask(host, f"{SIGNAL} CONT")
        wait_for_keycloak(site, hosts)
        watch.wait_for(lambda: apart(site, hosts), pause=1)


@pytest.mark.slow("three minutes", "logins")
def test_the_first_log_ins_after_a_failover_of_the_session_store_succeed(site: Site) -> None:
    """No request has used the connections to the dead host since, so the replicas must have noticed by themselves."""
    user, known = signed_up(site)
    assert log_ins(site, user) == [known] * LOG_INS
    host = min(set(site.groups["valkey"]) - {site.primary()})
    site.lab.power_cut(host)
    try:
        time.sleep(TAKEN_OVER_SECONDS)
        assert log_ins(site, user) == [known] * LOG_INS
    finally:
        site.lab.power_on(host)
        health.wait_until_whole(site)
