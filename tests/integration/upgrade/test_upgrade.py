"""`make up` upgrades a lab of a release while it is in use. tests/integration/upgrade/run builds that lab."""

import os
import shlex
import subprocess
from collections.abc import Iterator

import httpx
import pytest
import yaml

from tests import ROOT
from tests.support import guestbook, health, ledger
from tests.support.commands import freehold
from tests.support.orders import Load
from tests.support.people import browser, keeping_alive, log_in, logging_in, new_user, sign_up
from tests.support.site import Site

GUESTBOOK = ROOT / "build" / "guestbook"
# The first release's host proxy is stopped before the new one starts, so requests fail. Nothing stored may be lost.
IS_INTERRUPTED = os.environ.get("FREEHOLD_RELEASE", "fe09598") == "fe09598"
SKUS = ("UPGRADE-1", "UPGRADE-2")
# A second, of all kinds. A machine with two cores serves them next to playbooks that change nine hosts.
RATE = 10
SETTLE_SECONDS = 120
WHOLE_SECONDS = 120
# The shop accepts only a public address. This one is a sink (RFC 7534), and gets nothing: the owner places no order.
WEBHOOK = {"url": "https://192.175.48.1/orders", "types": ["order.shipped"], "description": "Größe"}
PROFILE = {
    "name": "Ada Byron",
    "address": {"lines": ["1 Main Street"], "postal_code": "1", "city": "X", "country": "US"},
}

pytestmark = pytest.mark.slow("longer than two runs of `make up`", "upgrade")


def secrets(site: Site) -> dict[str, str]:
    """Return all secrets of the lab."""
    found: dict[str, str] = yaml.safe_load((site.lab.state / "secrets.yml").read_text(encoding="utf-8"))
    return found


def stored(site: Site, client: httpx.Client) -> list[object]:
    """Return a user's webhooks, their encrypted secrets, and the profile, which has the same key."""
    shown = [client.get(path).raise_for_status().json() for path in ("/v1/webhooks", "/v1/me/profile")]
    return [*shown, site.sql("SELECT id, secret FROM webhook_endpoint")]


def in_valkey(site: Site, call: str) -> str:
    """Return what a method of the guestbook's Valkey returns."""
    client = "valkey.Valkey(os.environ['QUEUE_HOST'], password=os.environ['QUEUE_PASSWORD'], decode_responses=True)"
    code = f"import os, valkey; print({client}.{call})"
    script = "sudo podman ps -q --filter name=guestbook-web | xargs -r -I{} sudo podman exec {} python3 -c "
    return "".join(site.ask(host, script + shlex.quote(code)) for host in site.groups["app"]).strip()


@pytest.fixture
def project(site: Site) -> Iterator[None]:
    """Check that a Compose project of the release keeps its data in the upgrade, and in its next deploy."""
    if not GUESTBOOK.exists():
        yield
        return
    guests, starts = guestbook.sign(site, "first"), guestbook.starts(site)
    in_valkey(site, "set('kept', 'from before')")
    yield
    assert guestbook.sign(site, "first") > guests
    guestbook.change(GUESTBOOK, '"first"', '"second"')
    print(freehold("deploy", f"--compose={GUESTBOOK}", "--yes", seconds=1200))
    assert guestbook.sign(site, "second") > guests
    assert guestbook.starts(site)[: len(starts)] == starts
    assert in_valkey(site, "get('kept')") == "from before"
    assert "protected" in str(site.ask_all(site.groups["app"], "sudo sh -c 'ls /var/lib/freehold-volumes/*'"))


@pytest.mark.usefixtures("project")
def test_an_upgrade_loses_nothing_and_fails_no_request(site: Site) -> None:
    """Orders, sessions, users, webhooks, secrets and hosts are the same afterwards."""
    ledger.stock_up(site, SKUS)
    hosts = {host.name: host.address for host in site.lab.hosts()}
    former, user = secrets(site), new_user()
    earlier = Load(site, SKUS, rate=RATE, most_seconds=20, name="before-upgrade")
    earlier.whole(60)
    with browser(site) as client:
        subject = sign_up(client, user)
        assert subject
        own = {"Origin": site.url, "If-None-Match": "*"}
        client.post("/v1/webhooks", json=WEBHOOK, headers=own).raise_for_status()
        client.put("/v1/me/profile", json=PROFILE, headers=own).raise_for_status()
        before = stored(site, client)
        load = Load(site, SKUS, rate=RATE, name="upgrade", mixed=True)
        # On a slow machine the upgrade takes longer than an unused session lasts.
        with keeping_alive(client) if IS_INTERRUPTED else logging_in(site, user, pause=2, in_use=client) as subjects:
            load.during(up)
        me = client.get("/v1/me")
        if me.is_success:  # a lost session fails the test below, after the checks of the data
            assert stored(site, client) == before
    with browser(site) as client:
        assert log_in(client, user) == subject
        assert stored(site, client) == before
    health.wait_until_whole(site, WHOLE_SECONDS)
    assert {host.name: host.address for host in site.lab.hosts()} == hosts
    assert former.items() <= secrets(site).items()
    assert ledger.check(site, earlier.accepted | load.accepted, SETTLE_SECONDS).faults == []
    assert me.status_code == httpx.codes.OK, f"the session from before the upgrade is gone: {me.text}"
    assert me.json()["subject"] == subject
    if not IS_INTERRUPTED:
        assert not load.failed, load.complaint()
        assert set(subjects) == {subject}


def up() -> None:
    """Upgrade as the README says."""
    log = ROOT / "build" / "log" / "upgrade.log"
    log.parent.mkdir(parents=True, exist_ok=True)
    with log.open("w", encoding="utf-8") as file:
        done = subprocess.run(["make", "up"], stdout=file, stderr=subprocess.STDOUT, check=False, cwd=ROOT)
    assert done.returncode == 0, log.read_text(encoding="utf-8")[-3000:]
