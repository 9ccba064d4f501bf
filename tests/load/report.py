"""The result of `make bench` in words, and on the terminal."""

from collections.abc import Callable, Iterator, Mapping

from rich.table import Table

from freehold.terminal.progress import console
from tests.load import mix, overload
from tests.load.freshness import PROMISED_SECONDS
from tests.load.ladder import GOAL_P99_MS, MAX_RATE
from tests.load.meter import Json

SHOWN = 12
NAMES = {"platform": "Freehold", "peer": "FastAPI"}
REFERENCES = {
    "empty": "an empty Granian handler",
    "pgbench": "a transaction of pgbench",
    "peer": "the same API in FastAPI, without cache or failover",
}


def loads(result: Json, name: str) -> list[Json]:
    """Return all loads of the platform or the peer at a steady rate."""
    found = [load for level in result["levels"] if name == "platform" for load in level["runs"]]
    found += [level["peer"] for level in result["levels"] if name == "peer" and name in level]
    return found + (result["ladders"][name]["steps"] if "ladders" in result else [])


def checked_loads(result: Json) -> list[Json]:
    """Return all loads of the platform, with the overload."""
    return loads(result, "platform") + ([result["overload"]] if "overload" in result else [])


def step(load: Json) -> str:
    """Return the result of one load in a line."""
    prices = load["prices"]
    line = "{rate}/s for {seconds} s: p50 {p50_ms:,.0f} ms, p99 {p99_ms:,.0f} ms, {failed:,} failed".format(**load)
    line += f", {prices['stale']} of {prices['checked']:,} prices outdated"
    line += f", price changes failed with {prices['errors']}" if prices["errors"] else ""
    return f"{line}: {'passed' if load['passed'] else 'missed'}"


def _highest(ladder: Json) -> str:
    rate = ladder["highest_rate"]
    return f"{rate:,} requests/s{' or more' if rate >= MAX_RATE else ''}" if rate else "none found"


def statements(result: Json) -> Iterator[str]:
    """Yield the main results, a short paragraph each."""
    if "ladders" in result:
        ours, peer = (_highest(result["ladders"][name]) for name in NAMES)
        yield (
            f"Highest rate with p99 under {GOAL_P99_MS} ms and no failure: {ours}. For {REFERENCES['peer']}: {peer}."
        )
    for level in result["levels"]:
        found, goal, runs = level["platform"], result["goal_rate"], len(level["runs"])
        where = f"the goal of {goal}/s" if level["rate"] == goal else f"{level['rate']}/s (the goal is {goal}/s)"
        yield (
            f"At {where}: p99 {found['p99_ms']:,.0f} ms, and {found['failed']:,} of {found['requests']:,} failed. "
            + (f"{level['runs_passed']} of {runs} runs passed. " if runs > 1 else "")
            + f"The edge's cache answered {_percent(found['cached_share'])}; the mix allows {mix.SHARES['product']} %."
        )
    if "overload" in result:
        yield from _overload(result["overload"])
    prices = [load["prices"] for load in checked_loads(result)]
    changes, checked, stale = (sum(one[key] for one in prices) for key in ("changes", "checked", "stale"))
    yield (
        f"{changes:,} prices changed under load. {stale:,} of {checked:,} product answers were older than the promised "
        f"{PROMISED_SECONDS} s. " + ("`orders check` found faults." if result["faults"] else "No order was lost.")
    )


def _overload(found: Json) -> Iterator[str]:
    recovery = found["recovery"]
    refusals = f" (p99 {found['refused_p99_ms']:,.0f} ms)" if found["refused"] else ""
    yield (
        f"At twice the highest rate, {found['succeeded_rate']:,}/s succeeded with p99 {found['succeeded_p99_ms']:,.0f} "
        f"ms. That is {_percent(found['share_of_highest'])} of the highest rate. Of {found['requests']:,} requests, "
        f"{found['refused']:,} were refused with 503{refusals}, and {found['failed']:,} failed in another way."
    )
    yield (
        f"From {overload.GRACE_SECONDS} s after the drop to {recovery['rate']}/s: p99 {recovery['p99_ms']:,.0f} ms, "
        f"and {recovery['failed']:,} of {recovery['requests']:,} failed."
    )


def _percent(share: float) -> str:
    return f"{100 * share:.0f} %"


def _times(found: Json) -> str:
    return " / ".join(f"{found[name]:,.0f}" for name in ("p50_ms", "p95_ms", "p99_ms", "p999_ms")) + " ms"


def _ratio(level: Json, name: str) -> str:
    if "cpu_ms" not in level[name]:
        return "it failed too many requests"
    times = f"{level['ratios'][name]:g} times " if name in level["ratios"] else ""
    return f"{times}its {level[name]['cpu_ms']:.2f} ms"


def rows(result: Json) -> Iterator[list[str]]:
    """Yield the rows of a table with a column for each rate."""

    def line(title: str, cell: Callable[[Json], str]) -> list[str]:
        return [title, *map(cell, result["levels"])]

    yield line("requests a second", lambda level: str(level["rate"]))
    yield line("failed", lambda level: "{failed:,} of {requests:,}".format(**level["platform"]))
    yield line("p50 / p95 / p99 / p99.9", lambda level: _times(level["platform"]))
    yield line(
        "CPU time of a request, on all hosts",
        lambda level: f"{level['platform']['cpu_ms']:.1f} ms" if "cpu_ms" in level["platform"] else "too many failed",
    )
    for name, title in REFERENCES.items():
        if name in result["levels"][0]:
            yield [f"compared with {title}", *(_ratio(level, name) for level in result["levels"])]


def origin(result: Json) -> str:
    """Return where and how a result was measured."""
    return ("Commit {commit:.7}{edits}, {hosts} hosts and the load generator on {cores} cores ({processor}).").format(
        **result, edits=" with changes" if result["changed"] else ""
    )


def show(result: Json) -> None:
    """Print a result."""
    table = Table(box=None, pad_edge=False, show_header=False)
    for cells in rows(result):
        table.add_row(*cells)
    console.print(table)
    for level in result["levels"]:
        for title, key in (("errors", "errors"), ("p99 in ms", "p99_ms_by_kind"), ("CPU ms", "cpu_ms_by_part")):
            _amounts(f"At {level['rate']}/s, {title}", level["platform"].get(key, {}))
        for number, load in enumerate(level["runs"], 1):
            slowest = (
                "second {second} at {time} with p99 {p99_ms:g} ms".format(**one) for one in load["slowest_seconds"][:3]
            )
            console.print(f"Slowest in run {number}: {', '.join(slowest)}", markup=False)
    _amounts(f"At rest, {result['cores_at_rest']:g} cores", result["cores_at_rest_by_part"])
    _amounts(f"At rest, {result['memory_mb_at_rest']} MB", result["memory_mb_by_part"])
    for example in [one for load in checked_loads(result) for one in load["prices"]["examples"]][:SHOWN]:
        console.print(f"Outdated: {example}", markup=False)
    if "overload" in result:
        _show_overload(result["overload"])
    if any(error.startswith("429") for load in checked_loads(result) for error in load["errors"]):
        console.print("The edge answered with 429. All requests have one address: see haproxy_requests_per_source.")
    console.print()
    for line in (*statements(result), origin(result)):
        console.print(line, markup=False)


def _show_overload(found: Json) -> None:
    _amounts("In overload, share that succeeded", found["succeeded_share_by_kind"])
    _amounts("In overload, errors other than refusals", found["errors"])
    _amounts("After the overload, errors", found["recovery"]["errors"])
    goals = {
        f"{_percent(overload.GOAL_SHARE)} of the highest rate with p99 under {overload.GOAL_P99_MS:,} ms": found,
        f"recovery to p99 under {GOAL_P99_MS} ms without a failure": found["recovery"],
    }
    for goal, part in goals.items():
        console.print(f"Goal for overload, {goal}: {'passed' if part['passed'] else 'missed'}")


def _amounts(title: str, amounts: Mapping[str, float]) -> None:
    if amounts:
        listed = ", ".join(f"{name} {amount:g}" for name, amount in list(amounts.items())[:SHOWN])
        console.print(f"{title}: {listed}", markup=False)
