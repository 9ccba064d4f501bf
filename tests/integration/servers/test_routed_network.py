"""Three servers with /32 addresses behind a gateway that delays and loses packets, and a floating IP."""

import json
import os
import re
import time
from collections.abc import Iterator
from contextlib import ExitStack
from dataclasses import dataclass
from typing import Any
from unittest.mock import patch

import pytest

from freehold import paths
from freehold.lab import Lab, lab_name
from freehold.lab.hosts import HostSpec
from tests.integration.servers import routed
from tests.integration.servers.controller import Controller
from tests.integration.servers.provider import Provider, account
from tests.support import health, hetzner, ledger, site, watch
from tests.support.orders import Load
from tests.support.site import HostError, Site

SKUS = ("ROUTED-1", "ROUTED-2")
RATE, SECONDS = 10, 180
# The lines that a host logs when it takes over. The other parts count their elections.
TAKES_OVER = {"keepalived": "Entering MASTER STATE", "valkey-server@*": "Failover election won"}

pytestmark = pytest.mark.slow("twelve minutes", "routed-network")


@dataclass(frozen=True)
class Rented:
    provider: Provider
    servers: list[HostSpec]
    floating: dict[str, Any]
    controller: Controller
    order: str
    site: Site

    def holder(self) -> str:
        """Return the host to which the provider sends the packets for the floating IP."""
        return f"node{self.floating['server']}"


@pytest.fixture(scope="module")
def rented(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Rented]:
    with ExitStack() as stack:
        provider = stack.enter_context(account(Lab(lab_name()), routed.PROFILE))
        servers = provider.rent(range(17, 20))
        stack.enter_context(routed.gateway(provider))
        floating = stack.enter_context(routed.floating_ip(provider, servers))
        controller = Controller(provider.lab, tmp_path_factory.mktemp("controller"))
        controller.environment["CLAIM_TOKEN"] = hetzner.TOKEN
        controller.describe([one.address for one in servers], f"--domain none --vip {floating['ip']} --claim hetzner")
        assert controller.addresses() == [f"{provider.private}.{number}" for number in (17, 18, 19)]
        order = controller.install()
        stack.enter_context(patch.dict(os.environ, controller.environment | {paths.VARIABLE: str(controller.clone)}))
        found = site.load()
        ledger.stock_up(found, SKUS)
        yield Rented(provider, servers, floating, controller, order, found)
        assert provider.private_packets() == 0


def test_it_takes_orders_through_the_gateway(rented: Rented) -> None:
    private = rented.provider.private
    assert rented.controller.run(rented.order) == "202"
    assert rented.site.vip_holder() == rented.holder()
    watch.wait_for(rented.controller.problems)

    (link,) = json.loads(rented.site.ask("node1", "ip -json -4 address show eth1"))
    assert (link["mtu"], {one["prefixlen"] for one in link["addr_info"]}) == (routed.MTU, {32})
    neighbours = json.loads(rented.site.ask("node1", "ip -json -4 neighbour show dev eth1"))
    assert [one["dst"] for one in neighbours] == [f"{private}.{routed.GATEWAY}"]
    print(pinged := rented.site.ask("node1", f"sudo ping -q -c 2000 -i 0.01 {private}.18"))
    assert "2000 received" not in pinged
    assert float(re.findall(r"= [\d.]+/([\d.]+)/", pinged)[0]) > 2 * routed.DELAY_MS - routed.JITTER_MS


def elections(found: Site) -> dict[str, object]:
    """Return for each part something that changes with each failover, also with one that was undone."""
    counted: dict[str, object] = {
        unit: [
            found.ask(host, f"sudo journalctl --unit='{unit}' | grep -c '{line}' || true") for host in found.addresses
        ]
        for unit, line in TAKES_OVER.items()
    }
    stores = json.loads(
        found.ask("node1", f"sudo python3 - data https://{found.addresses['node1']}:2379", health.PROBE)
    )
    counted["etcd"] = stores["etcd"][0]["Status"]["raftTerm"]
    counted["postgres"] = max(member["timeline"] for member in stores["patroni"]["members"])
    status = "sudo rabbitmq-queues --formatter json quorum_status --vhost orders intake-{}"
    queues = [json.loads(found.ask("node1", status.format(number))) for number in (1, 2, 3)]
    counted["rabbitmq"] = [max(member["Term"] for member in members) for members in queues]
    return counted


def test_delay_and_loss_cause_no_failover_and_fail_no_order(rented: Rented) -> None:
    health.wait_until_whole(rented.site)
    before, load = (
        elections(rented.site),
        Load(rented.site, SKUS, rate=RATE, most_seconds=SECONDS, name="delay-and-loss"),
    )
    load.whole(2 * SECONDS)
    print(f"{len(load.attempts)} orders: median {load.quantile_ms(0.5)} ms, p99 {load.quantile_ms(0.99)} ms")
    assert elections(rented.site) == before
    assert not load.failed, load.complaint()
    assert ledger.check(rented.site, load.accepted).faults == []


def test_the_floating_ip_leaves_a_server_without_power(rented: Rented) -> None:
    health.wait_until_whole(rented.site)
    dead, victim = rented.holder(), rented.servers[rented.floating["server"] - 1].name
    before = elections(rented.site)

    def missing() -> list[str]:
        try:
            rented.site.primary()
        except HostError as error:
            return [str(error)]
        return [] if (status := rented.controller.run(f"({rented.order}) 2>&1 || true")) == "202" else [status]

    load = Load(rented.site, SKUS, rate=RATE, name="floating-ip")
    with load.running():
        time.sleep(5)
        rented.provider.power_cut(victim)
        watch.wait_for(lambda: [f"the floating IP leads to {dead}"] * (rented.holder() == dead), pause=0.5)
        watch.wait_for(missing)
        assert rented.site.vip_holder() == rented.holder()
    # The wire takes CPU time for each packet, so a slow machine has none for orders while a host starts.
    rented.provider.lab.power_on(victim)
    health.wait_until_whole(rented.site)
    print(f"{len(load.failed)} of {len(load.attempts)} orders failed, longest gap {load.gap():.1f} s")
    assert ledger.check(rented.site, load.accepted).faults == []
    changed = {part for part, count in elections(rented.site).items() if count != before[part]}
    assert {*TAKES_OVER, "rabbitmq"} <= changed, "the test of delay and loss would miss a failover"
