"""Replicas come with the load and go with it, and nobody notices."""

import json
import math
import re
import subprocess
import time
import uuid
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import urlencode

import pytest
import yaml

from freehold.connect import playbooks
from tests import ROOT
from tests.support import figures, ledger, watch
from tests.support.orders import Load
from tests.support.site import Site

SERVICE = "orders-api"
WORKER = "orders-worker"
SKUS = ("SCALE-1", "SCALE-2", "SCALE-3")
# The high rate needs one more replica, and is far enough from needing two, even if orders come unevenly. On a slow
# machine with two cores, twelve orders per second and two starting replicas took more CPU time than there is.
LOW_RATE, MORE_RATE = 4, 6
CALM_SECONDS = 20
# From a load step to a new replica's first request, which Prometheus sees up to four seconds later. This does not
# include the start of the replica, which depends on the machine.
REPLICA_SECONDS = 12
HOSTILE = "/etc/prometheus/rules/hostile.yml"
# As the platform's, but for its patience, and by what is the same on any machine.
POLICY = {
    "min": 2,
    "max": 4,
    "metrics": [{"name": "rate", "target": 4}],
    "up": {"window_seconds": 0, "step": 4, "pause_seconds": 5},
    "down": {"window_seconds": 15, "step": 4, "pause_seconds": 5},
}
SERVICES = "{{ [topology_order_services[0] | combine({'scaling': test_policy})] + topology_order_services[1:] }}"
RECORDED = f'max(freehold_replicas_recorded{{service="{SERVICE}"}})'
# By whichever of the autoscalers says it: one that was just started may not have been asked yet.
ALL_RECORDED = (
    "count(max by (service) (freehold_replicas_recorded)) + sum(max by (service) (freehold_replicas_recorded))"
    " + sum(max by (tier) (freehold_hosts_recorded))"
)
READY = f'sum(freehold_replicas_ready{{service="{SERVICE}"}})'
DECISIONS = "sum(freehold_autoscaler_decisions_total)"
ACTIVE = "freehold_autoscaler_active == 1"
SETTLED_BY_MORE = f'sum(orders_worker_orders_total{{service="{WORKER}", replica!="1", outcome="settled"}}) > 0'
SERVED_BY_MORE = f'sum(increase(freehold_replica_requests_total{{service="{SERVICE}", replica!="1"}}[6s])) > 0'


def value(site: Site, expression: str, host: str = "") -> float:
    """Return what a Prometheus server answers, -1 for nothing."""
    found = watch.query(site, expression, host)
    return float(found[0]["value"][1]) if found else -1


def active(site: Site, host: str = "") -> str:
    """Return the host of the active autoscaler, "" for none."""
    return next((one["metric"]["instance"] for one in watch.query(site, ACTIVE, host)), "")


def first_rise(site: Site, expression: str, since: float) -> float:
    """Return when a figure first was more than at a time of the clock, as seen every second."""
    asked = {"query": expression, "start": since, "end": time.time(), "step": 1}
    series = watch.ask(site, f"query_range?{urlencode(asked)}")["result"]
    samples = [(float(at), float(count)) for one in series for at, count in one["values"]]
    before = next((count for at, count in samples if at < since + 1), 0.0)
    return next((at for at, count in samples if count > before), math.inf)


def start_seconds(site: Site, since: float) -> float:
    """Return how long the slowest start of replicas took since a time of the clock, as their hosts say."""
    command = (
        f"sudo journalctl --unit=freehold-replicas --since=@{since:.0f} --output=cat "
        f"--grep='{SERVICE}: started' || true"
    )
    said = "\n".join(str(lines) for lines in site.ask_all(site.groups["app"], command).values())
    return max(map(float, re.findall(r", in ([0-9.]+) s$", said, re.MULTILINE)))


def scale(replicas: int, service: str = SERVICE) -> subprocess.CompletedProcess[str]:
    """Run ansible/scale.yml."""
    given = json.dumps({"service": service, "replicas": replicas})
    command = ["ansible-playbook", "-i", "inventories/lab", "-e", given, "ansible/scale.yml"]
    return subprocess.run(command, capture_output=True, text=True, check=False, env=playbooks.environment(), cwd=ROOT)


@pytest.fixture(scope="module")
def policy(site: Site) -> Iterator[None]:
    """Have the service follow the load more closely than it does otherwise, and be at its least before and after."""
    for role in ("prometheus", "autoscaler"):
        watch.configure(role, services=SERVICES, test_policy=POLICY)
    try:
        watch.wait_for(lambda: [] if value(site, RECORDED) == value(site, READY) == 2 else ["not at its least"])
        yield
    finally:
        for role in ("prometheus", "autoscaler"):
            watch.configure(role)


@pytest.mark.slow("six minutes", "scaling")
def test_replicas_come_with_a_load_step_and_go_with_it_and_no_order_fails(site: Site, policy: None) -> None:
    """Nothing changes while the load stays the same.

    After a load step, more replicas get requests. In the end there are as few as before, and those removed are drained.
    """
    ledger.stock_up(site, SKUS)
    low = Load(site, SKUS, rate=LOW_RATE, name="scale-low")
    more = Load(site, SKUS, rate=MORE_RATE, name="scale-more")
    with low.running():
        decided = value(site, DECISIONS)
        time.sleep(CALM_SECONDS)
        calm = value(site, DECISIONS)
        started = time.time()
        with more.running():
            # Asked now and then only: that takes of the cores which the hosts share.
            watch.wait_for(lambda: [] if watch.query(site, SERVED_BY_MORE) else ["no other one has requests"], pause=10)
        ended = time.monotonic()
        watch.wait_for(lambda: [] if value(site, READY) == 2 else ["replicas are left"])
        fewer = time.monotonic()
        time.sleep(5)
    step = min(attempt.intended for attempt in more.attempts) + time.time() - time.monotonic()
    decided_at, served = first_rise(site, RECORDED, started), first_rise(site, SERVED_BY_MORE, started)
    grown = value(site, f"max_over_time(({RECORDED})[{int(time.time() - started)}s:1s])")
    failed = [(attempt.status, attempt.error) for attempt in low.failed + more.failed]
    scaled_in = [attempt for attempt in low.failed if attempt.ended > ended]
    verdict = ledger.check(site, low.accepted | more.accepted)
    report = {
        "decision_s": round(decided_at - step, 1),
        "replica_s": round(served - step, 1),
        "start_s": start_seconds(site, started),
        "most_replicas": int(grown),
        "scale_in_s": round(fewer - ended, 1),
        "failed": len(failed),
        "lost": len(verdict.faults),
        "scale_in_failed": len(scaled_in),
        "p99_ms": {"low": low.quantile_ms(0.99), "more": more.quantile_ms(0.99)},
    }
    figures.keep("replicas", report)
    assert failed == []
    assert verdict.faults == []
    assert decided == calm
    assert value(site, DECISIONS) > calm
    assert grown > 2
    assert 0 < served - step <= REPLICA_SECONDS + start_seconds(site, started), report


@pytest.mark.slow("three minutes", "scaling")
def test_another_autoscaler_goes_on_where_the_active_one_ends(site: Site, policy: None) -> None:
    """A number that was set by hand stays for a window. Then the next active one removes what is not needed."""
    watch.wait_for(lambda: [] if active(site) else ["nobody is active"])
    first = active(site)
    other = next(host for host in site.groups["autoscaler"] if host != first)
    site.ask(first, "sudo systemctl kill --signal=KILL freehold-autoscaler && sudo systemctl stop freehold-autoscaler")
    try:
        watch.wait_for(lambda: [] if active(site, other) == other else ["nobody is active"])
        asked = scale(4)
        assert asked.returncode == 0, asked.stdout
        assert value(site, RECORDED, other) in {4, 2}
        watch.wait_for(lambda: [] if value(site, RECORDED, other) == 2 else ["still more"])
        said = site.ask(other, "sudo journalctl --unit=freehold-autoscaler --output=cat --lines=1")
        assert json.loads(said)["to"] == 2
    finally:
        site.ask(first, "sudo systemctl start freehold-autoscaler")


@pytest.mark.slow("minutes", "scaling")
def test_workers_come_and_go_by_hand_and_no_order_is_lost_or_settled_twice(site: Site) -> None:
    """Who goes has finished its batch; what it had taken and not begun is the others'."""
    ledger.stock_up(site, SKUS)
    load = Load(site, SKUS, rate=MORE_RATE, name="scale-workers")
    with load.running():
        more = scale(4, WORKER)
        assert more.returncode == 0, more.stdout
        watch.wait_for(lambda: [] if watch.query(site, SETTLED_BY_MORE) else ["the new ones settle nothing"])
        fewer = scale(2, WORKER)
        assert fewer.returncode == 0, fewer.stdout
    assert not load.failed, load.complaint()
    assert ledger.check(site, load.accepted).faults == []
    containers = site.ask_all(site.groups["app"], "sudo podman ps --filter name=orders-worker --format '{{.Names}}'")
    assert set(containers.values()) == {"orders-worker-1\n"}


def test_a_hostile_name_in_a_metric_changes_nothing_and_is_logged(site: Site) -> None:
    """Neither a template nor a shell's text is more than a name, and a name counts only where it is a policy's."""
    watch.wait_for(lambda: [] if active(site) else ["nobody is active"])
    mark = f"/tmp/freehold-{uuid.uuid4().hex}"  # noqa: S108  (it is never made)
    name = f"{{{{ lookup('pipe', 'touch {mark}') }}}}; $(touch {mark})\n\"'`touch {mark}`"
    told = [
        {"record": "freehold:replicas_target", "expr": "vector(9)", "labels": {"service": name}},
        {"record": "freehold:hosts_target", "expr": "vector(9)", "labels": {"tier": name}},
    ]
    rules = yaml.safe_dump({"groups": [{"name": "hostile", "interval": "2s", "rules": told}]})
    hosts = site.groups["prometheus"]
    decided, recorded = value(site, DECISIONS), value(site, ALL_RECORDED)
    since = int(time.time())
    try:
        for host in hosts:
            site.ask(host, f"sudo tee {HOSTILE} > /dev/null && sudo systemctl reload prometheus", rules)
        journal = (
            f"sudo journalctl --unit=freehold-autoscaler --since=@{since} --output=cat --grep=unknown_service || true"
        )
        watch.wait_for(lambda: [] if site.ask(active(site), journal) else ["nothing is said of the name"])
        line = site.ask(active(site), journal).splitlines()[0]
        assert json.loads(line) == {"event": "failure", "kind": "unknown_service", "why": repr([name, name])}
        time.sleep(CALM_SECONDS)
        assert value(site, DECISIONS) == decided
        assert value(site, ALL_RECORDED) == recorded
        assert not Path(mark).exists()
        found = site.ask_all(site.addresses, f"ls {mark} 2>&1 || true")
        assert all("No such file" in str(said) for said in found.values()), found
    finally:
        for host in hosts:
            site.ask(host, f"sudo rm -f {HOSTILE} && sudo systemctl reload prometheus")
