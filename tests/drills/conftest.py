"""What all drills share: a load of all kinds of requests, the verdict, and the record in build/drills.json."""

from __future__ import annotations

import json
import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager

import pytest

from tests.support import health, ledger
from tests.support.orders import Load
from tests.support.site import ROOT, Site
from tests.support.speed import LEAST_RATE

REPORT = ROOT / "build" / "drills.json"
SKUS = ("DRILL-1", "DRILL-2", "DRILL-3")
RATE, ORDERS_SHARE = 100.0, 0.1
CALM_SECONDS = 10
# A machine carries a rate if it meets the platform's objective for response times while nothing else happens.
CARRIED_P99_MS = 100
# The goal. Hosts of a lab share their cores with the one that starts, so a machine may instead take some times as long
# as it does without the drill. In a short drill, the pause of a switchover alone has more than 1 % of the requests.
P99_MS, P99_TIMES, LONG_SECONDS = 250, 10, 120

Drill = Callable[..., AbstractContextManager[None]]


def carried(site: Site, rate: float) -> float:
    """Return the rate, halved until the machine carries it now. A shared machine changes its speed within minutes."""
    while rate / 2 >= LEAST_RATE:
        trial = Load(site, SKUS, rate=rate, most_seconds=CALM_SECONDS, name="trial", mixed=True)
        trial.whole(6 * CALM_SECONDS)
        if not trial.failed and trial.quantile_ms(0.99) < CARRIED_P99_MS:
            break
        rate /= 2
    return rate


def slow_at(load: Load) -> dict[str, int]:
    """Return the ten periods of ten seconds with the most slow answers, by their time of day in UTC."""
    offset = time.time() - time.monotonic()
    ends = (attempt.ended + offset for attempt in load.attempts if attempt.seconds * 1000 >= P99_MS)
    periods = Counter(time.strftime("%H:%M:%S", time.gmtime(end - end % 10)) for end in ends)
    return dict(sorted(periods.most_common(10)))


@pytest.fixture
def drill(site: Site, mixed_rate: float) -> Drill:
    """Return what sends requests while a block works. None may fail, and the platform must be whole afterwards."""

    @contextmanager
    def under_load(name: str, *, only_orders: bool = False) -> Iterator[None]:
        health.wait_until_whole(site)
        ledger.stock_up(site, SKUS)
        rate = carried(site, min(RATE, mixed_rate)) * (ORDERS_SHARE if only_orders else 1)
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
        if seconds > LONG_SECONDS:
            assert load.quantile_ms(0.99) < max(P99_MS, P99_TIMES * calm_ms)

    return under_load
