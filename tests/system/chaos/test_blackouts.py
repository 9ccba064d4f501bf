"""All hosts lose their power at once. Only what is on their disks is left, and the platform must start from that."""

import shlex
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from urllib.parse import quote

import pytest

from tests.support import faults, health, ledger, logs, watch
from tests.support.orders import Load
from tests.support.site import PATIENCE_SECONDS, Site
from tests.system.chaos.conftest import SKUS

RATE, CALM_SECONDS = 10, 10
# For how long the power returns between the cuts.
FLICKER_SECONDS = (5, 20, 35)

pytestmark = pytest.mark.slow("five minutes", "blackouts")


def cut_all(site: Site) -> None:
    """Cut the power of all hosts."""
    site.lab.power_cut(*site.addresses)


def start_all(site: Site) -> None:
    """Return when all hosts answer SSH."""
    with ThreadPoolExecutor() as pool:
        list(pool.map(site.lab.power_on, site.addresses))


def booting_hosts(site: Site) -> list[str]:
    """Return the hosts that are still starting, or too busy to say."""
    states = site.ask_all(site.addresses, "systemctl is-system-running || true")
    return [f"{host}: {state}" for host, state in states.items() if str(state).strip() not in {"running", "degraded"}]


def unready_units(site: Site) -> list[str]:
    """Return the programs that have failed, or that systemd keeps starting."""
    command = "systemctl list-units --type=service --state=failed,auto-restart --no-legend --plain"
    return [f"{host}: {units}" for host, units in site.ask_all(site.addresses, command).items() if units]


def wait_until_back(site: Site) -> None:
    """Wait for the stores, for everything that is monitored, and for new log lines of all hosts."""
    # SSH answers long before a host has booted, and all hosts boot on the same cores.
    watch.wait_for(lambda: booting_hosts(site), len(site.addresses) * PATIENCE_SECONDS)
    print(f"the stores are whole after {health.wait_until_whole(site):.0f} s")
    watch.wait_for(lambda: unready_units(site))
    watch.wait_for(lambda: [str(one["metric"]) for one in watch.query(site, "up == 0")])
    token = uuid.uuid4().hex
    faults.insist(site, site.addresses, f"logger {token}")
    watch.wait_for(lambda: [host for host in site.addresses if not logs.lines(site, f'host:{host} "{token}"')])


@pytest.mark.usefixtures("shelves")
def test_nothing_that_was_confirmed_is_lost(site: Site) -> None:
    """No order, and no message of a long queue or of a new one. The power fails again while the stores recover."""
    host = site.groups["rabbitmq"][0]
    url = f"amqps://admin:{quote(site.secret('rabbitmq_admin_password'), safe='')}@{site.addresses[host]}/orders"
    source = Path(__file__).with_name("queue_client.py").read_text(encoding="utf-8")
    client = f"SSL_CERT_FILE={watch.PKI}/ca.crt python3 -c {shlex.quote(source)}"
    load = Load(site, SKUS, rate=RATE, name="blackout")
    with load.running():
        confirmed = site.ask(host, f"{client} fill", url, PATIENCE_SECONDS)
        cut_all(site)
        start_all(site)
    for seconds in FLICKER_SECONDS:
        time.sleep(seconds)
        cut_all(site)
        start_all(site)
    wait_until_back(site)
    assert site.ask(host, f"{client} empty", url, PATIENCE_SECONDS) == confirmed
    later = Load(site, SKUS, rate=RATE, name="after-blackout")
    with later.running():
        time.sleep(CALM_SECONDS)
    assert load.accepted
    assert not later.failed, later.complaint()
    assert ledger.check(site, load.accepted | later.accepted).faults == []
