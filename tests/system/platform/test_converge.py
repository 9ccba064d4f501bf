"""A site that is as described is left as it is, quickly."""

import json
import math

import pytest

from freehold.lab import layouts
from tests import ROOT
from tests.support.deploys import complaint, converge
from tests.support.site import Site, grafana_given

# Times as long as the first run on the same machine, which also founds all clusters.
# A second run that takes longer waits for something.
MOST_TIMES = 2
# Of the host with the most roles: one that has all of them, or an ops host. The optional roles of Grafana and of
# the edge's cache have their own limits.
MOST_TASKS = {"three": 214, "nine": 126}
GRAFANA_TASKS, CACHE_TASKS = 6, 8


TIERS = ("edge", "app", "data", "ops")
WHEN_FULL = pytest.mark.slow("minutes", "watching")
# Hosts that have every role together.
ONE_OF_EACH_TIER = "one of each tier"


def first_seconds() -> float:
    """Return how long the first run took, as `make up` wrote it down; infinite where it did not."""
    report = ROOT / "build/up.json"
    phases = json.loads(report.read_text(encoding="utf-8"))["phases"] if report.exists() else []
    return next((float(phase["seconds"]) for phase in phases if phase["name"] == "site"), math.inf)


@pytest.mark.parametrize(
    "arguments",
    [
        pytest.param(("--limit", ONE_OF_EACH_TIER), id="one host of each tier"),
        pytest.param((), marks=WHEN_FULL, id="all hosts"),
        pytest.param(("--check",), marks=WHEN_FULL, id="check"),
    ],
)
def test_a_second_run_changes_nothing(site: Site, arguments: tuple[str, ...]) -> None:
    """Nothing fails, nothing changes, and it takes neither long nor many tasks."""
    hosts = {site.groups[tier][0] for tier in TIERS} if ONE_OF_EACH_TIER in arguments else set(site.addresses)
    recap, seconds, printed = converge(*(",".join(hosts) if word == ONE_OF_EACH_TIER else word for word in arguments))
    tail = complaint(printed)
    assert set(recap) >= hosts, tail
    bad = {host: seen for host, seen in recap.items() if seen.changed or seen.failed or seen.unreachable}
    assert not bad, tail
    most = MOST_TASKS[layouts.of(site.lab.description())] + (GRAFANA_TASKS if grafana_given(site) else 0)
    if site.ask(site.groups["edge"][0], "systemctl is-active edge-cache || true").strip() == "active":
        most += CACHE_TASKS
    assert max(seen.tasks for seen in recap.values()) <= most, recap
    if "--check" not in arguments:
        assert seconds <= MOST_TIMES * first_seconds()


def test_logins_give_way_to_services(site: Site) -> None:
    ask = "sudo nice; sudo systemd-run --quiet --pipe nice; systemctl show -P CPUWeight user.slice"
    assert set(site.ask_all(site.addresses, ask).values()) == {"10\n0\n25\n"}
