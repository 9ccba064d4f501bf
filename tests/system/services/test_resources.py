"""A service without limits that starts slowly, calls its own site, and has a schedule in a zone with an old name."""

import json
from collections.abc import Iterator

import pytest

from freehold_agent.services.limits import SHARED_SLICE
from tests.support.needs import inside
from tests.support.site import Site
from tests.system.services.declared import Declared

pytestmark = pytest.mark.slow("a minute", "services")

SLICE = f"/sys/fs/cgroup/system.slice/{SHARED_SLICE}"
ENTRY = {
    "entrypoint": ["env"],
    # Longer than service_ready_seconds.
    "command": ["sh", "-c", "sleep 70 && exec python3 -m http.server --directory /tmp 8000"],
    "start_seconds": 180,
    "port": 8000,
    "health": "/",
    "memory_mb": 0,
    "cpus": 0,
    "egress": ["public"],
    "schedules": [{"name": "nightly", "cron": "0 3 * * *", "timezone": "US/Eastern", "command": ["true"]}],
}
CONNECT = """
import socket
for target in {targets}:
    with socket.socket() as line:
        line.settimeout(2)
        if not line.connect_ex(target):
            print(*target, sep=":")
"""


def declare(declared: Declared) -> None:
    declared.entries["roomy"] = declared.image("roomy") | ENTRY


def test_replicas_have_only_the_shared_limit(site: Site) -> None:
    for host in site.groups["app"]:
        assert site.ask(host, f"ls {SLICE}").count("svc-roomy@1.service") == 1
        own = site.ask(host, "systemctl show --value --property=MemoryMax,CPUQuotaPerSecUSec svc-roomy@1")
        assert own.split() == ["infinity"] * 2
        assert site.ask(host, f"systemctl show --value --property=MemoryMax {SHARED_SLICE}").strip().isdigit()


def test_it_reaches_its_site_and_no_other_port_of_the_hosts(site: Site) -> None:
    targets = [(address, port) for address in (site.vip, *site.addresses.values()) for port in (22, 443, 6432)]
    edges = {site.vip, *(site.addresses[host] for host in site.groups["edge"])}
    assert set(inside(site, "roomy", CONNECT.format(targets=targets)).split()) == {f"{one}:443" for one in edges}


def test_its_timer_has_a_next_time(site: Site) -> None:
    (timer,) = json.loads(site.ask(site.groups["app"][0], "systemctl list-timers --output=json 'svc-roomy.*'"))
    assert timer["next"]


def during_change(declared: Declared) -> Iterator[None]:
    """It leaves, because each later event would wait for its start."""
    del declared.entries["roomy"]
    yield
    assert "roomy" not in declared.site.ask(declared.site.groups["app"][0], "systemctl list-timers")
