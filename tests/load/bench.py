"""`make bench`: send requests of all kinds to a running lab, and print how long they take and what they cost.

Machines differ in speed, so the cost is compared with references that are measured in the same run, at the same rate.
The result is also written to build/bench.json.
"""

from __future__ import annotations

import argparse
import json
import os
import platform
import re
import subprocess
import sys
from functools import partial
from pathlib import Path

from freehold.artifacts import ArtifactError
from freehold.checks import BUILD
from freehold.lab import LabError
from freehold.progress import console
from tests.load import customers, mix, references, report, vegeta
from tests.load.meter import Json, Meter, largest_first
from tests.load.references import References
from tests.load.vegeta import Answer, Request, Server
from tests.support import health, ledger, units, watch
from tests.support import site as sites

LOW_RATE, SECONDS = 50, 60
# The goal is this rate on a machine whose empty handler takes this long at the low rate, and less on a slower one.
GOAL_RATE, GOAL_EMPTY_MS = 500, 0.3
REST_SECONDS, EMPTY_SECONDS, REFERENCE_SECONDS, REFERENCE_REST_SECONDS = 60, 10, 15, 1


def goal_rate(empty_ms: float) -> int:
    """Return the rate that a machine should reach."""
    return min(GOAL_RATE, round(GOAL_RATE * GOAL_EMPTY_MS / empty_ms))


def ratios(level: Json) -> dict[str, float]:
    """Return the CPU time of a request as a multiple of each reference that answered its requests."""
    ours = level["platform"].get("cpu_ms")
    costs = {name: level.get(name, {}).get("cpu_ms") for name in report.REFERENCES}
    return {name: round(ours / cost, 1) for name, cost in costs.items() if ours and cost}


def _empty_ms(running: References, rate: int) -> float:
    """Return the CPU time of a request to the empty handler."""
    meter = Meter(running.used(references.EMPTY), REFERENCE_REST_SECONDS)
    found = meter.load(running.empty, [Request("/")] * rate * EMPTY_SECONDS, rate)
    assert not found["failed"], found["errors"]
    return float(found["cpu_ms"])


def _others(running: References, requests: mix.Mix, rate: int) -> Json:
    """Return the results of pgbench and the peer."""
    count = rate * REFERENCE_SECONDS
    database = Meter(running.used(references.PGBENCH), REFERENCE_REST_SECONDS)
    pgbench = database.cost(partial(running.pgbench, rate, count), count)
    peer = Meter(running.used(references.PEER), REFERENCE_REST_SECONDS)
    return {"pgbench": pgbench, "peer": peer.load(running.peer, requests.requests(count), rate)}


class Shop:
    """The platform under test, with its products and customers."""

    def __init__(self, site: sites.Site, tokens: list[str], rest_seconds: float = REST_SECONDS) -> None:
        """Create the products, place an order for each customer, and measure the platform at rest."""
        self._site, self._edge, self._mix = site, Server(site.url, site.authority), mix.Mix(tokens)
        self._customers = "', '".join(customers.subject(token) for token in tokens)
        ledger.stock_up(site, mix.SKUS)
        # Each replica reads the realm's keys again when it sees a new one.
        probes = [Request("/v1/orders", headers={"Authorization": f"Bearer {tokens[0]}"})] * 50
        watch.wait_for(lambda: sorted({answer.error for answer in vegeta.send(self._edge, probes)} - {""}))
        self._orders = self._mix.prepare(self._edge)
        self._settle([])
        self._meter = Meter(partial(units.processor_seconds, site), rest_seconds)
        self._memory = {part: used >> 20 for part, used in units.memory_bytes(site)[0].items()}

    def _settle(self, answers: list[Answer]) -> None:
        """Wait until the accepted orders are in the database. The customers are new, so they have no others."""
        self._orders |= mix.accepted(answers)
        count = f"SELECT count(*) FROM orders WHERE customer_id IN ('{self._customers}')"  # noqa: S608  (UUIDs)
        watch.wait_for(lambda: [] if int(self._site.sql(count)[0][0]) >= len(self._orders) else ["orders are missing"])

    def load(self, rate: int, seconds: int = SECONDS) -> Json:
        """Return response times, errors and cost at a rate."""
        return self._meter.load(self._edge, self._mix.requests(rate * seconds), rate, self._settle)

    def findings(self) -> Json:
        """Return what is wrong with the orders, and what the platform uses at rest."""
        return {
            "faults": ledger.check(self._site, self._orders).faults,
            "cores_at_rest": round(sum(self._meter.rest.values()), 3),
            "cores_at_rest_by_part": largest_first(self._meter.rest),
            "memory_mb_at_rest": sum(self._memory.values()),
            "memory_mb_by_part": largest_first(self._memory),
        }


def _origin(site: sites.Site) -> Json:
    def git(*arguments: str) -> str:
        return subprocess.check_output(["git", *arguments], text=True, cwd=sites.ROOT).strip()

    model = re.search(r"^model name\s*: (.+)$", Path("/proc/cpuinfo").read_text(), re.MULTILINE)
    return {
        "commit": git("rev-parse", "HEAD"),
        "changed": bool(git("status", "--porcelain")),
        "processor": model[1] if model else platform.machine(),
        "cores": len(os.sched_getaffinity(0)),
        "hosts": len(site.addresses),
    }


def measure(site: sites.Site, *, quick: bool, rate: int = 0) -> Json:
    """Measure at the low rate, and at the given one or at half and all of the goal's. A quick run has only one rate."""
    vegeta.program()
    if len(site.groups["postgres"]) > 1:
        health.wait_until_whole(site)
    with customers.signer(site) as signer, references.running(site.lab, signer) as running:
        console.print(f"Preparing {len(mix.SKUS)} products and {mix.CUSTOMERS} customers")
        tokens = [signer.token() for _ in range(mix.CUSTOMERS)]
        peer, levels = mix.Mix(tokens), list[Json]()
        if not quick:
            peer.prepare(running.peer)
        shop = Shop(site, tokens)
        vegeta.send(running.empty, [Request("/")] * 100)
        goal = goal_rate(_empty_ms(running, LOW_RATE))
        for each in [rate or LOW_RATE] if quick else sorted({LOW_RATE, *([rate] if rate else [goal // 2, goal])}):
            console.print(f"{each} requests a second")
            level = {"rate": each, **({} if quick else _others(running, peer, each))}
            # A shared machine changes its speed within minutes, so the unit is measured right before and after.
            before, level["platform"], after = _empty_ms(running, each), shop.load(each), _empty_ms(running, each)
            level["empty"] = {"cpu_ms": round((before + after) / 2, 3), "cpu_ms_before_and_after": [before, after]}
            levels.append(level | {"ratios": ratios(level)})
    return {**_origin(site), "seconds": SECONDS, "goal_rate": goal, "levels": levels, **shop.findings()}


def main() -> int:
    """Measure, print the result, and return 1 if a request failed or an order is wrong."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--quick", action="store_true")
    parser.add_argument("--rate", type=int, default=0)
    parser.add_argument("--publish", action="store_true")
    asked = parser.parse_args()
    try:
        result = measure(sites.load(), quick=asked.quick, rate=asked.rate)
    except (ArtifactError, LabError, sites.HostError) as error:
        print(error, file=sys.stderr)
        return 2
    BUILD.mkdir(exist_ok=True)
    (BUILD / "bench.json").write_text(json.dumps(result, indent=2) + "\n", encoding="utf-8")
    report.show(result)
    if asked.publish and result["faults"]:
        print("The README is unchanged, because `orders check` found the faults above.", file=sys.stderr)
    elif asked.publish:
        report.README.write_text(report.published(report.README.read_text(encoding="utf-8"), result), encoding="utf-8")
    return 1 if result["faults"] or any(level["platform"]["failed"] for level in result["levels"]) else 0


if __name__ == "__main__":
    sys.exit(main())
