"""The disks of the stores are full for a while. Afterwards, making room must be all that an operator has to do."""

import time
from contextlib import ExitStack

import pytest

from tests.support import faults, health, ledger, watch
from tests.support.orders import Load
from tests.support.site import PATIENCE_SECONDS, Site
from tests.system.chaos.conftest import SKUS

RATE, CALM_SECONDS = 5, 10


@pytest.mark.slow("five minutes", "crashes")
@pytest.mark.usefixtures("shelves")
@pytest.mark.parametrize(("where", "seconds"), [("primary", 90), ("all", 90)])
def test_no_accepted_order_is_lost(site: Site, where: str, seconds: int) -> None:
    """The workers are stopped, so only the brokers have the orders."""
    health.wait_until_whole(site)
    hosts = [site.primary()] if where == "primary" else site.groups["data"]
    load = Load(site, SKUS, rate=RATE, name="full-disk")
    with faults.stopped(site, site.groups["app"], "freehold-replicas svc-orders-worker@1"):
        with load.running():
            time.sleep(CALM_SECONDS)
            with ExitStack() as full:
                for host in hosts:
                    full.enter_context(faults.filled(site, host, "/var/lib/postgresql", 0))
                time.sleep(seconds)
            time.sleep(CALM_SECONDS)
        print(f"{len(load.failed)} of {len(load.attempts)} orders failed")
        health.wait_until_whole(site)
        # A broker only notices damaged files when it starts.
        for host in hosts:
            site.ask(host, "sudo systemctl restart rabbitmq-server", seconds=PATIENCE_SECONDS)
            health.wait_until_whole(site)
    assert load.accepted
    if where == "primary":
        assert len(load.failed) < len(load.attempts) / 2, "a broker without room must not block the others"
    assert ledger.check(site, load.accepted).faults == []
    later = Load(site, SKUS, rate=RATE, name="after-full-disk")
    with later.running():
        time.sleep(CALM_SECONDS)
    assert not later.failed, later.complaint()
    assert ledger.check(site, later.accepted).faults == []


@pytest.mark.slow("a minute", "crashes")
@pytest.mark.parametrize(
    ("crash", "reason"),
    [
        ("exit(whereis(ra_log_wal), kill)", "ra_log_wal"),
        ("exit(whereis(rabbit_guid), {badmatch, {error, enospc}})", "enospc"),
        ("mnesia:lkill()", "mnesia_stopped"),
    ],
)
def test_a_failed_write_restarts_the_whole_broker(site: Site, crash: str, reason: str) -> None:
    """On a full disk, chance decides which part of the broker notices it first."""
    health.wait_until_whole(site)
    host = site.groups["data"][-1]
    run = site.ask(host, "systemctl show --value --property=InvocationID rabbitmq-server").strip()
    log = f"sudo journalctl --output=cat _SYSTEMD_INVOCATION_ID={run} | sed -n '/The broker ends/p'"
    site.ask(host, f"sudo rabbitmqctl eval 'spawn(fun() -> timer:sleep(3000), {crash} end).'")
    watch.wait_for(lambda: [] if site.ask(host, log) else ["the broker runs on"])
    assert reason in site.ask(host, log)
    health.wait_until_whole(site)
