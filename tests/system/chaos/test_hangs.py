"""Something stops answering, but does not die. The shop must work again while that lasts, and be whole afterwards."""

import time
from collections.abc import Callable
from contextlib import AbstractContextManager

import pytest

from tests.support import faults, hangs, health, ledger, watch
from tests.support.orders import Load
from tests.support.site import Site
from tests.system.chaos.conftest import SKUS

RATE, CALM_SECONDS = 5, 10
RECOVERY_SECONDS = 120
# Some damage shows only after several timeouts in a row.
LEAST_SECONDS = 50
# Each gets the host of PostgreSQL's primary.
FAULTS: dict[str, Callable[[Site, str], AbstractContextManager[None]]] = {
    "broker": lambda site, host: hangs.program(site, host, "rabbitmq-server"),
    "pgbouncer": lambda site, host: hangs.program(site, host, "pgbouncer"),
    "disk": hangs.disk,
    "patroni": lambda site, host: hangs.program(site, host, "patroni", "main"),
    # Its network goes first. test_cut_off.py has that alone.
    "suspended": hangs.suspended,
    # A host that cannot hear the holder of the virtual IP would take it too. VipHeldTwice reports that.
    "one-link": lambda site, _: hangs.link(site, *sorted(set(site.groups["data"]) - {site.vip_holder()})),
    "postgres": lambda site, host: hangs.program(site, host, "patroni"),
    "valkey": lambda site, host: hangs.program(site, host, "valkey-server@*"),
    "haproxy": lambda site, _: hangs.program(site, site.vip_holder(), "haproxy"),
    "host-proxy": lambda site, _: hangs.program(site, site.groups["app"][0], "host-proxy"),
}

pytestmark = pytest.mark.slow("two minutes", "hangs")


def keeps_up(site: Site, host: str, load: Load) -> bool:
    """Return whether a host's database has the orders of five to ten seconds ago. One may fall outside that time."""
    question = f"""SELECT count(*) FROM orders WHERE starts_with(idempotency_key, '{load.name}-')
        AND accepted_at BETWEEN now() - interval '10 s' AND now() - interval '5 s'"""  # noqa: S608
    return int(site.ask(host, "sudo -u postgres psql -XAtq orders", question)) >= 5 * RATE - 1


def seconds_behind(site: Site, host: str, load: Load) -> float:
    """Watch the orders until the shop works or its time is over, and return when it last did not keep up."""
    began, last = time.monotonic(), 0.0
    while last < RECOVERY_SECONDS:
        now = time.monotonic() - began
        if not keeps_up(site, host, load):
            last = now
        elif now > max(LEAST_SECONDS, last + CALM_SECONDS):
            break
        time.sleep(1)
    return last


def separate_brokers(site: Site) -> list[str]:
    """Return the brokers that do not share their list of queues and users with all others."""
    hosts = site.groups["rabbitmq"]
    seen = site.ask_all(hosts, "sudo rabbitmqctl eval 'length(mnesia:system_info(running_db_nodes)).'")
    return [f"{host} shares it with {count}" for host, count in seen.items() if count != f"{len(hosts)}\n"]


@pytest.mark.usefixtures("shelves")
@pytest.mark.parametrize("fault", FAULTS)
def test_the_shop_works_again_without_help(site: Site, fault: str) -> None:
    """No accepted order is lost or counts twice."""
    health.wait_until_whole(site)
    host = site.primary()
    healthy = site.vip_holder() if fault == "one-link" else max(set(site.groups["data"]) - {host})
    load = Load(site, SKUS, rate=RATE, name=f"hang-{fault}")
    reads = Load(site, SKUS, rate=RATE, name=f"hang-reads-{fault}", mixed=True)
    with reads.running(), load.running():
        time.sleep(CALM_SECONDS)
        with FAULTS[fault](site, host):
            seconds = seconds_behind(site, healthy, load)
            ended = time.monotonic()
        time.sleep(CALM_SECONDS)
        watch.wait_for(lambda: separate_brokers(site))
        health.wait_until_whole(site)
    assert ledger.check(site, load.accepted | reads.accepted).faults == []
    print(f"{fault}: last behind after {seconds:.0f} s; {load.complaint() or 'no order failed'}")
    print(f"{fault}: {len(reads.failed)} of {len(reads.attempts)} mixed requests failed")
    assert seconds < RECOVERY_SECONDS
    assert [one for one in reads.failed + load.failed if ended - CALM_SECONDS < one.ended < ended] == []


def test_brokers_join_after_all_their_connections_were_reset(site: Site) -> None:
    """Chance decides whether a broker pauses then. Here none may, so each is left with a list of its own."""
    health.wait_until_whole(site)
    hosts = site.groups["rabbitmq"]
    handle = "sudo rabbitmqctl eval 'application:set_env(rabbit, cluster_partition_handling, {}).'"
    run = "systemctl show --value --property=InvocationID rabbitmq-server"
    before = site.ask_all(hosts, run)
    try:
        faults.insist(site, hosts, handle.format("ignore"))
        faults.insist(site, hosts, "sudo ss --kill --tcp state established sport = :25672")
        watch.wait_for(lambda: separate_brokers(site))
        health.wait_until_whole(site)
    finally:
        faults.insist(site, hosts, handle.format("pause_minority"))
    assert [host for host, now in site.ask_all(hosts, run).items() if now == before[host]] == [max(hosts)]
