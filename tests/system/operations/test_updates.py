"""An update does no harm when something is wrong, and continues where it stopped."""

import json
import os
import signal
import subprocess
import sys
from collections.abc import Callable, Iterator

import pytest

from tests import ROOT
from tests.support import faults, health, packages, watch
from tests.support.commands import freehold
from tests.support.site import Site

LONG_SECONDS = 1800
COMMAND = [sys.executable, "-m", "freehold"]
Updated = Callable[[str], set[str]]
SLOW = pytest.mark.slow("minutes", "updates")


@pytest.fixture(autouse=True)
def whole(site: Site) -> Iterator[None]:
    """Start and end with a platform that is whole."""
    health.wait_until_whole(site)
    yield
    health.wait_until_whole(site)


def fails(*words: str) -> str:
    """Return what a command printed; it must fail."""
    done = subprocess.run([*COMMAND, *words], capture_output=True, text=True, check=False, cwd=ROOT)
    assert done.returncode == 1, done.stdout + done.stderr
    return done.stdout + done.stderr


@pytest.fixture
def updated(site: Site) -> Updated:
    """Return what names the hosts on which a package has got another version during this test."""

    def versions() -> dict[str, dict[str, str]]:
        return {host: packages.versions(site, host, ["haproxy", "less", "pgbouncer"]) for host in site.addresses}

    before = versions()
    return lambda name: {host for host, now in versions().items() if now[name] != before[host][name]}


@SLOW
def test_a_check_shows_what_waits_and_installs_nothing(site: Site) -> None:
    """`status` and the metrics show it too."""
    host = site.groups["edge"][0]
    with packages.published(site, [host], ["keepalived"], security=True):
        before = packages.versions(site, host, ["keepalived"])
        site.ask(host, "sudo touch /run/reboot-required")
        try:
            (line,) = (line for line in freehold("update", "--check").splitlines() if line.startswith(f"{host}: "))
            status = json.loads(freehold("status", "--json"))
            metrics = site.ask(host, "sudo systemctl start host-updates; cat /var/lib/prometheus/*/updates.prom")
        finally:
            site.ask(host, "sudo rm /run/reboot-required")
    assert line.startswith(f"{host}: update ")
    assert line.endswith("; restart, because a reboot was requested")
    assert packages.versions(site, host, ["keepalived"]) == before
    assert status["hosts"][host]["updates"]
    assert status["restarts"] == {host: ["a reboot was requested"]}
    assert 'host_updates_pending{kind="security"} 0' not in metrics
    assert "host_restart_needed 1" in metrics


@SLOW
def test_no_host_stops_while_a_cluster_lacks_a_member(site: Site, updated: Updated) -> None:
    """The missing member is on another host than the one with the update."""
    first, *_, last = site.groups["data"]
    with packages.published(site, [first], ["less"]), faults.stopped(site, [last], "etcd"):
        assert f"{last} is not healthy" in fails("update")
    assert updated("less") == set()


@SLOW
def test_no_host_starts_after_the_window(site: Site, updated: Updated) -> None:
    """That is no failure."""
    with packages.published(site, site.addresses, ["less"]):
        assert "The time is up" in freehold("update", "--minutes", "0.01", seconds=LONG_SECONDS)
    assert updated("less") == set()


@SLOW
def test_a_broken_package_stops_the_update_at_the_first_host(site: Site, updated: Updated) -> None:
    """That host serves again. Once the package can be configured, the same command completes the update."""
    breaks = "test -e /run/repaired || exit 1"
    with packages.published(site, site.addresses, ["pgbouncer"], postinst=breaks):
        assert "pgbouncer" in fails("update")
        (host,) = updated("pgbouncer")
        assert host != site.primary()
        health.wait_until_whole(site)
        assert f"wrong: {host}: its update has not ended" in fails("status")
        # The others have no update afterwards, which saves minutes.
        site.ask_all(set(site.addresses) - {host}, "sudo rm /etc/apt/sources.list.d/drill-*")
        site.ask(host, "sudo touch /run/repaired")
        freehold("update", seconds=LONG_SECONDS)
    assert site.ask(host, "dpkg --audit") == ""
    freehold("status")


@SLOW
def test_an_interrupted_security_update_continues(site: Site, updated: Updated) -> None:
    """The controller dies while the host's services are stopped and dpkg runs. Other updates are left alone."""
    host = site.groups["data"][-1]
    site.ask(host, "sudo rm -f /run/installs")
    with (
        packages.published(site, [host], ["haproxy"], security=True, postinst="touch /run/installs; sleep 15"),
        packages.published(site, [host], ["less"]),
    ):
        with subprocess.Popen([*COMMAND, "update", "--security"], cwd=ROOT) as running:
            watch.wait_for(lambda: [] if site.ask(host, "find /run/installs || :") else ["dpkg does not run"], pause=1)
            os.kill(running.pid, signal.SIGTERM)
        printed = freehold("update", "--security", seconds=LONG_SECONDS)
        assert f"{host}: bring back after an interrupted update" in printed
    assert (updated("haproxy"), updated("less")) == ({host}, set())
    freehold("status")


@SLOW
def test_patroni_is_updated_before_etcd(site: Site) -> None:
    """One command does both, although etcd's host would have come first."""
    first = next(host for host in site.groups["data"] if host != site.primary())
    last = site.primary()
    mark = "date +%s >/var/tmp/installed"
    with (
        packages.published(site, [first], ["etcd-server"], postinst=mark),
        packages.published(site, [last], ["patroni"], postinst=mark),
    ):
        assert "etcd-server waits: Patroni must be updated" in freehold("update", seconds=LONG_SECONDS)
    assert int(site.ask(last, "cat /var/tmp/installed")) < int(site.ask(first, "cat /var/tmp/installed"))
