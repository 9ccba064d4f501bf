"""Each event happens once in a topic, and all selected files check it. This file must come last.

A file takes part with a generator `during_EVENT`. Its first `yield` lets the event happen. Where something is away for
a while, the generator continues in that time, and again after a second `yield`, when all is back.
A file with a leader of its own, such as a singleton, moves that to the host of an event in its function `lead_on`.
"""

import re
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing

import pytest

from tests.support import deploys, faults, hangs, health
from tests.support.commands import freehold
from tests.support.needs import WRITABLE_SECONDS, Loss, variables_file
from tests.system.chaos import power_cuts
from tests.system.services.declared import LONG_SECONDS

pytestmark = pytest.mark.slow("twenty minutes", "needs", "kinds")


@pytest.fixture
def checks(declared, subjects, subtests) -> Iterator[Callable[..., Callable[[], None]]]:
    """Return a function that prepares the checks of an event, and returns one that continues them."""

    def prepare(event, *arguments):
        found = {one.__name__: getattr(one, f"during_{event}", None) for one in subjects}
        running = {name: stack.enter_context(closing(one(declared, *arguments))) for name, one in found.items() if one}

        def continue_all():
            for name, check in running.items():
                with subtests.test(name.rpartition(".")[2]):
                    next(check, None)

        continue_all()
        return continue_all

    health.wait_until_whole(declared.site)
    with ExitStack() as stack:
        yield prepare


def gather(site, subjects, host):
    """Give a host all that only one host does."""
    for subject in (one for one in subjects if hasattr(one, "lead_on")):
        subject.lead_on(site, host)
    faults.hand_over(site, host)
    assert power_cuts.gather(site) == host


def test_the_inventory_changes(declared, checks):
    check = checks("change")
    declared.apply()
    check()


def test_a_standby_is_cut_off(site, checks):
    host = min(set(site.groups["app"]) - {site.primary(), site.vip_holder()})
    check = checks("cut_off", loss := Loss(host, has_vip=False))
    with loss.beginning(hangs.link(site, host, *sorted(set(site.addresses) - {host}))):
        time.sleep(WRITABLE_SECONDS)
        check()
    health.wait_until_whole(site)
    check()


def test_the_leading_host_is_drained(site, subjects, checks):
    host, started = site.groups["app"][1], "systemctl show --property=InvocationID --value patroni"
    others = [one for one in site.groups["data"] if one != host]
    gather(site, subjects, host)
    before, check = site.ask_all(others, started), checks("drain", host)
    try:
        freehold("drain", host, seconds=LONG_SECONDS)
        # Not even a scheduled update starts it.
        for words in (["update"], ["drain", others[0]]):
            with pytest.raises(AssertionError, match=rf"{host}\s+is\s+drained"):
                freehold(*words)
        assert set(site.ask(host, "systemctl is-active patroni etcd rabbitmq-server || true").split()) == {"inactive"}
        check()
    finally:
        freehold("resume", seconds=LONG_SECONDS)
    check()
    assert site.ask_all(others, started) == before


def test_the_leading_host_loses_its_power(site, subjects, checks):
    gather(site, subjects, host := site.groups["app"][1])
    check = checks("power_cut", loss := Loss(host, has_vip=True))
    with loss.beginning(faults.without_power(site, host)):
        time.sleep(WRITABLE_SECONDS + 10)
        check()
    health.wait_until_whole(site)
    check()


def test_a_converge_changes_nothing(checks):
    check = checks("rest", arguments := [])
    recap, _, printed = deploys.converge(*arguments)
    assert {(one.changed, one.failed, one.unreachable) for one in recap.values()} == {(0, 0, 0)}, printed[-3000:]
    check()


def test_all_leave_the_inventory(site, declared, checks):
    check = checks("removal")
    variables_file(site).unlink()
    name = next(name for name, entry in declared.entries.items() if "postgres" in entry.get("needs", {}))
    assert f"remove {name} --delete-data" in freehold("remove", name, seconds=LONG_SECONDS)
    left = "systemctl list-units --all --type=service,timer; sudo podman ps --all; find /etc/systemd/system"
    for host in site.groups["app"]:
        assert site.ask(host, "ls /etc/freehold/services") == "orders-api\norders-worker\n"
        assert re.findall(r"svc-(?!orders)\w.*", site.ask(host, left)) == []
    check()
    freehold("status")
