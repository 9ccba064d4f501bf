"""A program that crashes comes back without help. If it does not, Prometheus knows."""

import re
import time
import uuid
from collections.abc import Iterable

import pytest

from tests.support import faults, health, watch
from tests.support.site import Site

# Debian's own. epmd starts again when a broker connects to its socket.
OTHERS = re.compile("chrony|cron|epmd|getty@|netavark-|ssh|systemd-|unattended-upgrades")
SHOW = "systemctl show --state=running --property=Id,UnitFileState,Restart,StartLimitIntervalUSec,MainPID '*.service'"


def programs(site: Site, host: str) -> dict[str, dict[str, str]]:
    """Return the properties of the platform's running services that start at boot."""
    units = [dict(line.split("=", 1) for line in block.splitlines()) for block in site.ask(host, SHOW).split("\n\n")]
    found = {one["Id"]: one for one in units if one["UnitFileState"] == "enabled" and not OTHERS.match(one["Id"])}
    if host not in site.groups["edge"]:
        found.pop("haproxy.service", None)  # comes with the package that Swift needs, and has no work
    return found


def kill(site: Site, host: str, units: Iterable[str], whom: str) -> None:
    """Kill the main process of units, or all their processes."""
    names = " ".join(units)
    processes = {
        "main": f"systemctl show --value --property=MainPID {names} | grep -vx 0",
        "all": f"for unit in {names}; do tac /sys/fs/cgroup/system.slice/$unit/cgroup.procs; done",
    }
    # Some end before their turn.
    site.ask(host, f"sudo kill -KILL $({processes[whom]}) || true")


def standby(site: Site) -> str:
    """Return an edge host that does not have the virtual IP."""
    return min(set(site.groups["edge"]) - {site.vip_holder()})


def test_systemd_gives_up_on_no_program(site: Site) -> None:
    """Some of Debian's units never restart. The others stop trying after five failures."""
    units = [unit for host in site.addresses for unit in programs(site, host).values()]
    assert "keepalived.service" in {unit["Id"] for unit in units}
    assert {
        unit["Id"] for unit in units if (unit["Restart"], unit["StartLimitIntervalUSec"]) != ("always", "0")
    } == set()


@pytest.mark.slow("three minutes", "crashes")
def test_killed_programs_come_back(site: Site) -> None:
    """Unlike a power cut, this leaves their sockets and lock files behind, and the children of their main process."""
    health.wait_until_whole(site)
    host = site.groups["ops"][0]
    before = programs(site, host)

    def missing() -> list[str]:
        now = programs(site, host)
        return [name for name, unit in before.items() if now.get(name, unit)["MainPID"] == unit["MainPID"]]

    kill(site, host, before, "main")
    watch.wait_for(missing)
    health.wait_until_whole(site)
    watch.wait_for(lambda: [str(one["metric"]) for one in watch.query(site, "up == 0 or probe_success == 0")])


@pytest.mark.slow("a minute", "crashes")
def test_a_killed_keepalived_leaves_one_host_with_the_virtual_ip(site: Site) -> None:
    """It cannot remove the address any more, and another host takes it."""
    kill(site, site.vip_holder(), ["keepalived.service"], "all")
    time.sleep(10)
    addresses = site.ask_all(site.groups["edge"], f"ip -brief address show to {site.vip}")
    assert len([host for host, found in addresses.items() if found]) == 1, addresses


@pytest.mark.slow("three minutes", "crashes")
def test_units_that_stay_down_start_an_alert(site: Site) -> None:
    """None of them has metrics of its own. Units that are stopped by design do not count."""
    host, name = standby(site), uuid.uuid4().hex
    failed, crashing = f"failed\\x2d{name}.service", f"crashing-{name}.service"
    stopped = {"keepalived.service", "renew-certificates.timer"}

    def units(expression: str) -> set[str]:
        return {one["metric"]["unit"] for one in watch.query(site, expression)}

    def alerting(alert: str) -> set[str]:
        return units(f'ALERTS{{alertname="{alert}", instance="{host}"}}')

    try:
        site.ask(host, f"sudo systemd-run --unit='{failed}' false")
        site.ask(host, f"sudo systemd-run --collect --unit={crashing} -pRestart=always -pRestartSec=5 false")
        with faults.stopped(site, [host], " ".join(stopped)):
            watch.wait_for(lambda: sorted({failed, *stopped} - alerting("UnitDown")))
            watch.wait_for(lambda: sorted({crashing} - alerting("UnitKeepsCrashing")))
    finally:
        site.ask(host, f"sudo systemctl stop {crashing}; sudo systemctl reset-failed '{failed}'")
    watch.wait_for(lambda: sorted(units('unit_down{unit!~"svc-.*"}')))
