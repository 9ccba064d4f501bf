"""Fixtures of all tests that need a running system."""

import os
import time
from collections.abc import Iterator

import pytest

from freehold.connect.playbooks import KNOWN_WARNING
from freehold.lab import cgroups
from tests.support import ledger, speed, watch
from tests.support import site as sites
from tests.support.orders import Load

# Requests per second: orders alone during a fault or a deploy, and requests of all kinds, one in ten an order, while
# hosts are added and removed. The lower numbers are used only to measure what a request costs.
ORDERS, REQUESTS = (20.0, 50.0), (50.0, 200.0)
# Also the slowest machine gets these.
FEWEST = 5
PROBE_SECONDS = 8
# The processors that requests must leave idle, for hosts and replicas that start and for leader elections.
# Playbooks that create hosts have a lower priority than the lab.
SPARE = 0.65
# The same while nothing else happens.
CALM_SPARE = 0.25


def pytest_configure() -> None:
    """Keep a warning out of what Ansible's programs print."""
    os.environ.update(KNOWN_WARNING)


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Skip slow tests and name their topic of `make test-full`. In a topic, run only its slow tests."""
    if topic := os.environ.get("FREEHOLD_PART"):
        chosen = {item: (mark := item.get_closest_marker("slow")) and topic in mark.args[1:] for item in items}
        config.hook.pytest_deselected(items=[item for item in items if not chosen[item]])
        items[:] = [item for item in items if chosen[item]]
    elif not os.environ.get("FREEHOLD_FULL"):
        for item in items:
            if mark := item.get_closest_marker("slow"):
                minutes, *names = mark.args
                item.add_marker(pytest.mark.skip(reason=f"takes {minutes}: make test-full PART={','.join(names)}"))


@pytest.fixture(scope="session")
def site() -> sites.Site:
    """Return the system under test; every host of it runs."""
    found = sites.load()
    if found.lab.state.exists():
        cgroups.give_way()
    return found


@pytest.fixture(scope="module")
def told(site: sites.Site) -> Iterator[list[watch.Message]]:
    """Return the messages of Alertmanager, which for this module's tests has a receiver and little patience."""
    with watch.receiver(site) as (url, messages):
        watch.configure(
            "alertmanager",
            alertmanager_receivers=[{"name": "test", "severities": ["critical", "warning"], "webhook_url": url}],
            alertmanager_group_wait="1s",
            alertmanager_group_interval="2s",
        )
        try:
            yield messages
        finally:
            watch.configure("alertmanager")


@pytest.fixture
def rate(site: sites.Site) -> float:
    """Return the orders per second to send during a fault or a deploy: 50, or fewer if the machine is too slow.

    Each test measures again, because a shared machine can lose half of its speed within minutes.
    """
    return _borne(site, ORDERS, SPARE)


@pytest.fixture
def mixed_rate(site: sites.Site) -> float:
    """Return the mixed requests per second to send while hosts are added or removed: 200, or fewer if it is slow."""
    return _borne(site, REQUESTS, SPARE, mixed=True)


@pytest.fixture
def calm_rate(site: sites.Site) -> float:
    """Return the mixed requests per second that the lab serves while nothing else happens, at most 200."""
    return _borne(site, REQUESTS, CALM_SPARE, mixed=True)


def _borne(site: sites.Site, probes: tuple[float, float], spare: float, *, mixed: bool = False) -> float:
    """Return the requests per second that leave `spare` processors idle.

    When all CPU time is used, requests fail for that reason alone, and the test shows nothing about the fault.
    """
    skus = ("PROBE-1",)
    ledger.stock_up(site, skus)
    time.sleep(5)
    rest = speed.idle_processors(PROBE_SECONDS)
    taken = []
    fewer, most = probes
    for probe in probes:
        with Load(site, skus, rate=probe, most_seconds=60, name=f"probe-{probe:g}", mixed=mixed).running():
            time.sleep(5)
            taken.append(rest - speed.idle_processors(PROBE_SECONDS))
    borne = speed.bearable_rate(rest, 1 - spare / max(rest, spare), dict(zip(probes, taken, strict=True)))
    print(
        f"of {rest:.2f} processors idle at rest {fewer:g} requests a second take {taken[0]:.2f} "
        f"and {most:g} {taken[1]:.2f}: {borne:.0f} are borne"
    )
    return float(round(min(max(borne, FEWEST), most)))
