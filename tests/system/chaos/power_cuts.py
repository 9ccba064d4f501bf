"""Cut the power of a host during orders, and judge what happened."""

import os
import time
from collections.abc import Callable
from contextlib import suppress
from statistics import median

from freehold.lab import machine
from tests.support import faults, health, ledger, speed, watch
from tests.support.orders import Attempt, Load
from tests.support.site import Site
from tests.system.chaos.conftest import SKUS, Run, report

BEFORE_SECONDS = 5
AFTER_SECONDS = 25
# The edge marks a dead host as down within 1.5 s, on a busy machine within two or three.
DOWN_SECONDS = 15
# How long orders are timed with both app hosts, and then with one.
TIMED_SECONDS = 15
# Within which everything is whole after power returns, without help.
HEALED_SECONDS = 60
# Within which another edge host takes the virtual address.
VIP_SECONDS = 1.5
# Within which PostgreSQL accepts writes again: the dead primary's lease lasts 20 s.
WRITABLE_SECONDS = 25
# Within which workers have found the new primary, and settle orders again.
POSTGRES_SECONDS = 30
# Waits for up to 30 s until a standby is promoted. Then it commits a write, and prints the time.
FIRST_WRITE = r"""
SELECT WHERE pg_is_in_recovery() \watch interval=0.1 count=300 min_rows=1
SELECT FROM pg_logical_emit_message(true, 'test', '');
SELECT extract(epoch FROM clock_timestamp());
"""


def cgroup_seconds(pid: int, file: str, key: str) -> float:
    """Return the last counter of this name in a file of a host's cgroup, or 0 if the kernel does not have it."""
    with suppress(machine.LabError):
        return int(machine.run("cat", f"/proc/{pid}/root/sys/fs/cgroup/{file}").rpartition(key)[2].split()[0]) / 1e6
    return 0


def wait_until_healed(site: Site, host: str, run: Run) -> None:
    """Wait until all is whole after a host got its power back.

    A start is mostly computing, and a server has normal cores of its own. So two times do not count: while others had
    all cores, and what slow cores added.
    """
    pid, factors = site.lab.host(host).pid, []

    def excused() -> float:
        factors.append(speed.slowness())
        used = cgroup_seconds(pid, "cpu.stat", "usage_usec")
        run.starved = cgroup_seconds(pid, "cpu.pressure", "total=")
        run.slowed = speed.slowed_seconds(used, median(factors), len(os.sched_getaffinity(0)))
        return run.starved + run.slowed

    health.wait_until_whole(site, HEALED_SECONDS - (time.monotonic() - run.on), excused)
    run.healed = time.monotonic()
    excused()


def cut_power(
    site: Site,
    host: str,
    rate: float,
    *,
    name: str,
    before_seconds: float = BEFORE_SECONDS,
    dark_seconds: float = 0,
    keep_alive: bool = True,
    meanwhile: Callable[[], None] = lambda: None,
) -> Run:
    """Return what was seen while a host was without power for some seconds, and until all was whole again.

    `meanwhile` is done in the dark after these seconds, and adds to them.
    """
    load = Load(
        site,
        SKUS,
        rate=rate,
        name=f"chaos-{name}",
        keep_alive=keep_alive,
    )
    run = Run(name, "power cut", load)

    def events() -> None:
        time.sleep(before_seconds)
        run.cut = site.lab.power_cut(host)
        run.dark = time.monotonic()
        time.sleep(dark_seconds)
        meanwhile()
        run.on = time.monotonic()
        site.lab.power_on(host, wait=False)
        time.sleep(AFTER_SECONDS)

    run.load.during(events)
    # Asking all hosts costs as much as some hundred orders: not while their times are taken.
    wait_until_healed(site, host, run)
    return run


def count(site: Site, run: Run) -> ledger.Verdict:
    """Return what `orders check` says after a run, and keep the figures."""
    load = run.load
    verdict = ledger.check(site, load.accepted)
    run.facts = {
        "rate": load.rate,
        "requests": len(load.attempts),
        "failed": len(load.failed),
        "failed_posts": len(load.failed),
        "lost": verdict.count("accepted"),
        "doubled": verdict.count("once") + verdict.count("stock"),
        "faults": verdict.faults,
        "gap_s": round(load.gap(), 3),
        "p99_ms": load.quantile_ms(0.99),
        "slowest_ms": load.quantile_ms(1),
        "healed_s": round(run.healed - run.on, 1),
        "starved_s": round(run.starved, 1),
        "slowed_s": round(run.slowed, 1),
        "unaided": True,
    }
    return verdict


def first_failures(failed: list[Attempt], cut: float) -> list[tuple[float, int, str]]:
    """Return a few failures: seconds after the cut, status, words."""
    return [(round(attempt.intended - cut, 2), attempt.status, attempt.error) for attempt in failed[:5]]


def gather(site: Site) -> str:
    """Return the host of the database primary, after it also got the virtual address."""
    host = site.primary()
    others = [edge for edge in site.groups["edge"] if edge != host]
    with faults.stopped(site, others, "keepalived"):
        watch.wait_for(lambda: [] if site.holds_vip(host) else [f"{host} does not take the virtual address"], pause=0.5)
    health.wait_until_whole(site)
    assert (site.primary(), site.vip_holder()) == (host, host)
    return host


def one_of_three(site: Site, rate: float) -> None:
    """Cut the power of a host with the virtual IP, the primary, queue leaders and replicas. Check that nothing is lost.

    Only orders that were on their way through its edge may fail.
    """
    host = gather(site)
    written: list[float] = []

    def write() -> None:
        standbys = set(site.groups["postgres"]) - {host}
        answers = site.ask_all(standbys, "sudo -u postgres psql -XAtq -v ON_ERROR_STOP=1", FIRST_WRITE)
        # The lab's hosts have the clock of this machine.
        offset = time.time() - time.monotonic()
        written.extend(float(answer) - offset for answer in answers.values() if isinstance(answer, str))

    run = cut_power(site, host, rate, name="host", keep_alive=False, meanwhile=write)
    verdict = count(site, run)
    until = min(attempt.ended for attempt in run.load.attempts if attempt.accepted and attempt.intended > run.dark)
    gone, back = run.load.gap_between(run.cut, until)
    run.facts["vip_gap_s"] = round(back - gone, 3)
    run.facts["postgres_gap_s"] = round(ledger.outcome(site, run.load.name).longest_gap_seconds, 1)
    run.facts["writable_s"] = round(written[0] - run.cut, 1) if written else None
    report(run)
    assert verdict.faults == []
    assert len(written) == 1, "exactly one standby must become the primary"
    slowest = max(attempt.seconds for attempt in run.load.attempts if attempt.ended < run.cut)
    assert run.facts["vip_gap_s"] <= VIP_SECONDS + slowest
    assert run.facts["writable_s"] <= WRITABLE_SECONDS + slowest
    assert run.facts["postgres_gap_s"] <= POSTGRES_SECONDS
    # Otherwise a slow start uses up the timer's frequent runs, and a queue can stay with another host for a minute.
    since = "systemctl show -P ActiveEnterTimestampMonotonic rabbitmq-server freehold-rabbitmq-spread.timer"
    broker, timer = map(int, site.ask(host, since).split())
    assert broker <= timer
    late = [attempt for attempt in run.load.failed if attempt.ended < gone or attempt.intended > back]
    assert not late, first_failures(late, run.cut)
