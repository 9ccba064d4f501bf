"""`make bench`: send requests of all kinds to a running lab, and find the highest rate that it answers quickly.

Machines differ in speed, so rate and cost are compared with references that are measured in the same run.
The result is also written to build/bench.json, and drawn in build/bench.svg.
"""

import argparse
import json
import os
import platform
import re
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager, nullcontext
from functools import partial
from pathlib import Path

from freehold.artifacts import ArtifactError
from freehold.dev.checks import BUILD
from freehold.lab import LabError
from freehold.lab.podman import podman
from freehold.state.state_folders import LAB_INVENTORY
from freehold.terminal.progress import console
from tests import ROOT
from tests.load import chart, customers, ladder, mix, readme, references, report, vegeta
from tests.load.ladder import SECONDS
from tests.load.meter import Json, Meter
from tests.load.references import References
from tests.load.shop import Peer, Shop
from tests.load.vegeta import Request
from tests.support import health
from tests.support import site as sites

LOW_RATE = 50
# The goal is this rate on a machine whose empty handler takes this long at the low rate, and less on a slower one.
GOAL_RATE, GOAL_EMPTY_MS = 500, 0.3
# CPU weights of a host, and of the one with the virtual IP, which does about half of all work.
USUAL_SHARES, BUSY_SHARES = 1024, 3072
EMPTY_SECONDS, PGBENCH_SECONDS, REFERENCE_REST_SECONDS = 10, 15, 1


def goal_rate(empty_ms: float) -> int:
    """Return the rate that a machine should reach."""
    return min(GOAL_RATE, round(GOAL_RATE * GOAL_EMPTY_MS / empty_ms))


def ratios(level: Json) -> dict[str, float]:
    """Return the CPU time of a request as a multiple of each reference that answered its requests."""
    ours = level["platform"].get("cpu_ms")
    costs = {name: level.get(name, {}).get("cpu_ms") for name in report.REFERENCES}
    return {name: round(ours / cost, 1) for name, cost in costs.items() if ours and cost}


@contextmanager
def _weighed(site: sites.Site) -> Iterator[None]:
    """Share full cores among the hosts by their work. Servers with cores of their own never wait for each other."""
    container = site.lab.host(site.vip_holder()).container
    podman("update", f"--cpu-shares={BUSY_SHARES}", container)
    try:
        yield
    finally:
        podman("update", f"--cpu-shares={USUAL_SHARES}", container)


def _empty_ms(running: References, rate: int) -> float:
    """Return the CPU time of a request to the empty handler."""
    meter = Meter(running.used(references.EMPTY), REFERENCE_REST_SECONDS)
    found = meter.load(running.empty, [Request("/")] * rate * EMPTY_SECONDS, rate)
    assert not found["failed"], found["errors"]
    return float(found["cpu_ms"])


def _pgbench(running: References, rate: int) -> Json:
    """Return the CPU time of a transaction of pgbench."""
    count = rate * PGBENCH_SECONDS
    database = Meter(running.used(references.PGBENCH), REFERENCE_REST_SECONDS)
    return database.cost(partial(running.pgbench, rate, count), count)


def _step(name: str, target: Shop | Peer, rate: int, seconds: int) -> Json:
    """Run one load, and print its result."""
    found = target.load(rate, seconds)
    console.print(f"{report.NAMES[name]}, {report.step(found)}", markup=False)
    if not found["passed"]:
        target.wait_until_calm()
    return found


def _level(running: References, shop: Shop, peer: Peer | None, rate: int, runs: int) -> Json:
    """Return the results of the platform and its references at one rate."""
    # A shared machine changes its speed within minutes, so the unit is measured right before and after.
    before = _empty_ms(running, rate)
    loads = [_step("platform", shop, rate, SECONDS) for _ in range(runs)]
    after = _empty_ms(running, rate)
    level = {
        "rate": rate,
        "platform": ladder.deciding(loads),
        "runs": loads,
        "runs_passed": sum(load["passed"] for load in loads),
        "empty": {"cpu_ms": round((before + after) / 2, 3), "cpu_ms_before_and_after": [before, after]},
    }
    if peer:
        level |= {"pgbench": _pgbench(running, rate), "peer": _step("peer", peer, rate, SECONDS)}
    return level | {"ratios": ratios(level)}


def _capacity(shop: Shop, peer: Peer, level: Json) -> Json:
    """Return the highest rates of the platform and the peer, and what the platform does at twice its own."""
    targets: dict[str, Shop | Peer] = {"peer": peer, "platform": shop}
    ladders = {name: ladder.climb(partial(_step, name, target), level[name]) for name, target in targets.items()}
    if highest := ladders["platform"]["highest_rate"]:
        console.print(f"Freehold, {2 * highest}/s and then {highest // 2}/s")
        return {"ladders": ladders, "overload": shop.overload(highest)}
    return {"ladders": ladders}


def _origin(site: sites.Site) -> Json:
    def git(*arguments: str) -> str:
        return subprocess.check_output(["git", *arguments], text=True, cwd=ROOT).strip()

    model = re.search(r"^model name\s*: (.+)$", Path("/proc/cpuinfo").read_text(), re.MULTILINE)
    return {
        "commit": git("rev-parse", "HEAD"),
        "changed": bool(git("status", "--porcelain")),
        "processor": model[1] if model else platform.machine(),
        "cores": len(os.sched_getaffinity(0)),
        "hosts": len(site.addresses),
    }


def measure(site: sites.Site, *, quick: bool, rate: int = 0, runs: int = 1) -> Json:
    """Measure at the goal's rate, and search the highest. With a given rate, or in a quick run, there is no search."""
    vegeta.program()
    if len(site.groups["postgres"]) > 1:
        health.wait_until_whole(site)
    weights = _weighed(site) if site.inventory == LAB_INVENTORY else nullcontext()
    with customers.signer(site) as signer, references.running(site.lab, signer) as running, weights:
        console.print(f"Preparing {len(mix.SKUS)} products and {mix.CUSTOMERS} customers")
        tokens, operator = [signer.token() for _ in range(mix.CUSTOMERS)], signer.token("operator")
        peer = None if quick else Peer(running, tokens, REFERENCE_REST_SECONDS, operator)
        shop = Shop(site, tokens, operator=operator)
        vegeta.send(running.empty, [Request("/")] * 100)
        goal = goal_rate(_empty_ms(running, LOW_RATE))
        level = _level(running, shop, peer, rate or (LOW_RATE if quick else goal), runs)
        capacity = _capacity(shop, peer, level) if peer and not rate else {}
    return {**_origin(site), "seconds": SECONDS, "goal_rate": goal, "levels": [level], **capacity, **shop.findings()}


def wrong_data(result: Json) -> list[str]:
    """Return what is wrong with orders and prices. No load excuses that."""
    stale = sum(load["prices"]["stale"] for load in report.checked_loads(result))
    return [*result["faults"], *([f"Answers with an outdated price: {stale:,}."] if stale else [])]


def failures(result: Json) -> list[str]:
    """Return the platform's loads that had failures although they did not search for the highest rate."""
    return [
        f"Requests or price changes failed at {load['rate']}/s."
        for load in report.loads(result, "platform")
        if load["rate"] <= result["levels"][0]["rate"] and ladder.has_failures(load)
    ]


def main() -> int:
    """Measure, print the result, and return 1 if data is wrong or there are `failures`."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--quick", action="store_true")
    parser.add_argument("--rate", type=int, default=0)
    parser.add_argument("--runs", type=int, default=1)
    parser.add_argument("--publish", action="store_true")
    asked = parser.parse_args()
    # As an exception, so that the references and the weights of the hosts are removed.
    signal.signal(signal.SIGTERM, lambda number, _: sys.exit(128 + number))
    try:
        result = measure(sites.load(), quick=asked.quick, rate=asked.rate, runs=asked.runs)
    except (ArtifactError, LabError, sites.HostError) as error:
        print(error, file=sys.stderr)
        return 2
    BUILD.mkdir(exist_ok=True)
    (BUILD / "bench.json").write_text(json.dumps(result, indent=2) + "\n", encoding="utf-8")
    (BUILD / "bench.svg").write_text(chart.draw(result), encoding="utf-8")
    report.show(result)
    problems = [*wrong_data(result), *failures(result)]
    for problem in problems:
        print(problem, file=sys.stderr)
    if asked.publish and wrong_data(result):
        print("The README is unchanged, because orders or prices were wrong.", file=sys.stderr)
    elif asked.publish:
        readme.publish(result)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
