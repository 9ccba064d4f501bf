"""What all drills share: a load of all kinds of requests, the verdict, and the record in build/drills.json."""

import json
import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager

import pytest

from tests import ROOT
from tests.support import health, ledger, speed
from tests.support.orders import Load
from tests.support.site import Site

REPORT = ROOT / "build" / "drills.json"
SKUS = ("DRILL-1", "DRILL-2", "DRILL-3")
RATE, ORDERS_SHARE = 100.0, 0.1
CALM_SECONDS = 10
# A machine carries a rate if it meets the platform's objective for response times while nothing else happens.
CARRIED_P99_MS = 100
# A rate must leave this much idle. A lab's hosts share their cores, and one that starts takes 0.6 of them.
SPARE_PROCESSORS = 0.8
P99_MS, LONG_SECONDS = 250, 120

Drill = Callable[..., AbstractContextManager[None]]


def carries(site: Site, rate: float) -> bool:
    """Return whether the machine carries a rate now. A shared machine changes its speed within minutes."""
    trial = Load(site, SKUS, rate=rate, name="trial", mixed=True)
    with trial.running():
        time.sleep(2)
        idle = speed.idle_processors(CALM_SECONDS)
    print(f"trial at {rate:g} a second: {idle:.2f} processors idle, 99 in 100 took {trial.quantile_ms(0.99):.0f} ms")
    return idle >= SPARE_PROCESSORS and not trial.failed and trial.quantile_ms(0.99) < CARRIED_P99_MS


def carried(site: Site, rate: float) -> float:
    """Return the rate, halved until the machine carries it, but not below the least that shows something."""
    while rate / 2 >= speed.LEAST_RATE and not carries(site, rate):
        rate /= 2
    return rate


def slow_at(load: Load) -> dict[str, int]:
    """Return the ten periods of ten seconds with the most slow answers, by their time of day in UTC."""
    offset = time.time() - time.monotonic()
    ends = (attempt.ended + offset for attempt in load.attempts if attempt.seconds * 1000 >= P99_MS)
    periods = Counter(time.strftime("%H:%M:%S", time.gmtime(end - end % 10)) for end in ends)
    return dict(sorted(periods.most_common(10)))


@pytest.fixture
def drill(site: Site) -> Drill:
    """Return what sends requests while a block works. None may fail, and the platform must be whole afterwards."""

    @contextmanager
    def under_load(name: str, *, only_orders: bool = False) -> Iterator[None]:
        health.wait_until_whole(site)
        ledger.stock_up(site, SKUS)
        rate = carried(site, RATE) * (ORDERS_SHARE if only_orders else 1)
        load = Load(site, SKUS, rate=rate, name=f"drill-{name}", mixed=not only_orders)
        with load.running():
            time.sleep(CALM_SECONDS)
            began = time.monotonic()
            yield
            seconds = time.monotonic() - began
            time.sleep(CALM_SECONDS / 2)
        health.wait_until_whole(site)
        faults = ledger.check(site, load.accepted).faults
        calm = sorted(attempt.seconds for attempt in load.attempts if attempt.ended < began)
        calm_ms = round(calm[int(0.99 * len(calm))] * 1000, 1)
        facts = {
            "rate": load.rate,
            "seconds": round(seconds),
            "requests": len(load.attempts),
            "failed": len(load.failed),
            "faults": faults,
            "p99_ms": load.quantile_ms(0.99),
            "calm_p99_ms": calm_ms,
            "slowest_ms": load.quantile_ms(1),
            "slow_at": slow_at(load),
            "seconds_without_writes": round(ledger.outcome(site, load.name).longest_gap_seconds, 1),
        }
        known = json.loads(REPORT.read_text(encoding="utf-8")) if REPORT.exists() else {}
        REPORT.write_text(json.dumps(known | {name: facts}, indent=2) + "\n", encoding="utf-8")
        print(f"drill {name}: {json.dumps(facts)}")
        assert not load.failed, load.complaint()
        assert faults == []
        # A short drill with only orders has too few requests for a 99th percentile.
        if seconds > LONG_SECONDS or not only_orders:
            assert load.quantile_ms(0.99) < P99_MS

    return under_load
