"""A host loses only its links to the other hosts. Users still reach it, but must get to the majority."""

import time

import pytest

from tests.support import faults, hangs, health, ledger, watch
from tests.support.orders import Load
from tests.support.site import Site
from tests.system.chaos.conftest import SKUS
from tests.system.chaos.test_hangs import CALM_SECONDS, RATE, RECOVERY_SECONDS, seconds_behind, separate_brokers

pytestmark = pytest.mark.slow("three minutes", "hangs")


def takeovers(site: Site, host: str) -> int:
    """Return how often a host has taken the virtual IP."""
    return site.ask(host, "sudo journalctl --unit=keepalived --output=cat").count("Entering MASTER STATE")


@pytest.mark.usefixtures("shelves")
def test_users_stay_with_the_majority(site: Site) -> None:
    """The host, which also has the primary, gives the virtual IP up and does not take it when it returns."""
    health.wait_until_whole(site)
    faults.hand_over(site, host := site.vip_holder())
    others, before = sorted(set(site.addresses) - {host}), takeovers(site, host)
    load = Load(site, SKUS, rate=RATE, name=f"cut-off-{host}")
    with load.running():
        time.sleep(CALM_SECONDS)
        with hangs.link(site, host, *others):
            time.sleep(3)
            assert site.vip_holder() in others
            seconds = seconds_behind(site, max(set(site.groups["data"]) - {host}), load)
            ended = time.monotonic()
        time.sleep(CALM_SECONDS)
        watch.wait_for(lambda: separate_brokers(site))
        health.wait_until_whole(site)
    assert takeovers(site, host) == before
    assert ledger.check(site, load.accepted).faults == []
    print(f"last behind after {seconds:.0f} s; {load.complaint() or 'no order failed'}")
    assert seconds < RECOVERY_SECONDS
    assert [one for one in load.failed if ended - CALM_SECONDS < one.ended < ended] == []


def test_the_virtual_ip_stays_without_etcd(site: Site) -> None:
    """The vote is about hosts, not about a program on them."""
    health.wait_until_whole(site)
    holder = site.vip_holder()
    before = [takeovers(site, host) for host in site.groups["edge"]]
    with faults.stopped(site, site.groups["etcd"], "etcd"):
        time.sleep(CALM_SECONDS)
        assert site.vip_holder() == holder
    health.wait_until_whole(site)
    assert [takeovers(site, host) for host in site.groups["edge"]] == before
