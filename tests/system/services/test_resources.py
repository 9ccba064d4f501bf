"""A service without limits starts slowly, calls its own site, and has metrics and a schedule in a zone's old name."""

import json
import uuid
from collections.abc import Iterator

import pytest

from freehold_agent.services.limits import SHARED_SLICE
from tests.support import buckets, watch
from tests.support.needs import inside
from tests.support.site import Site
from tests.system.platform.test_observability import has_trace, otlp
from tests.system.services.declared import Declared

pytestmark = pytest.mark.slow("a minute", "kinds")

SLICE = f"/sys/fs/cgroup/system.slice/{SHARED_SLICE}"
ENTRY = {
    "entrypoint": ["env"],
    # Longer than service_ready_seconds.
    "command": ["sh", "-c", "cd /tmp && echo roomy_pages 1 >metrics && sleep 70 && exec python3 -m http.server"],
    "start_seconds": 180,
    "port": 8000,
    "health": "/",
    "memory_mb": 0,
    "cpus": 0,
    "number": 76,
    "metrics": "/metrics",
    "egress": ["public", "storage", "traces"],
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


def test_it_reaches_the_buckets_and_the_traces_that_its_egress_names(site: Site) -> None:
    gateway, trace = f"http://10.89.{ENTRY['number']}.1", uuid.uuid4().hex
    inner = buckets.access(buckets.PUBLIC) | {"AWS_ENDPOINT_URL": f"{gateway}:15490"}
    signer = buckets.client(inner, signature_version="s3v4")
    listing = signer.generate_presigned_url("list_objects", {"Bucket": buckets.PUBLIC})
    send = f"httpx.post('{gateway}:15418/v1/traces', json={otlp(trace)}).raise_for_status()"
    assert "ListBucketResult" in inside(site, "roomy", f"import httpx\n{send}\nprint(httpx.get({listing!r}).text)")
    watch.wait_for(lambda: has_trace(site, trace), pause=0.5)


def test_prometheus_has_the_figures_of_each_replica(site: Site) -> None:
    watch.wait_for(lambda: [] if len(watch.query(site, "roomy_pages == 1")) == len(site.groups["app"]) else ["too few"])


def test_its_timer_has_a_next_time(site: Site) -> None:
    (timer,) = json.loads(site.ask(site.groups["app"][0], "systemctl list-timers --output=json 'svc-roomy.*'"))
    assert timer["next"]


def during_change(declared: Declared) -> Iterator[None]:
    """It leaves, because each later event would wait for its start."""
    del declared.entries["roomy"]
    yield
    assert "roomy" not in declared.site.ask(declared.site.groups["app"][0], "systemctl list-timers")
