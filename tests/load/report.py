"""The result of `make bench` for people: on the terminal, and as the table of the README."""

from __future__ import annotations

import re
import textwrap
from collections.abc import Callable, Iterator, Mapping

from rich.table import Table

from freehold.markdown import head, row
from freehold.progress import console
from tests.load.meter import Json
from tests.support.site import ROOT

README = ROOT / "README.md"
PLACE = re.compile(r"(<!-- bench: [^\n]* -->\n).*?(?=<!-- end of bench -->)", re.DOTALL)
SHOWN = 12
REFERENCES = {
    "empty": "an empty Granian handler",
    "pgbench": "a transaction of pgbench",
    "peer": "the same API in FastAPI, without cache or failover",
}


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
    return (
        "Commit {commit:.7}{edits}, {hosts} hosts and the load generator on {cores} cores ({processor}), "
        "{seconds} s at each rate."
    ).format(**result, edits=" with changes" if result["changed"] else "")


def show(result: Json) -> None:
    """Print a result."""
    table = Table(box=None, pad_edge=False, show_header=False)
    for cells in rows(result):
        table.add_row(*cells)
    console.print(table)
    for level in result["levels"]:
        for title, key in (("errors", "errors"), ("p99 in ms", "p99_ms_by_kind"), ("CPU ms", "cpu_ms_by_part")):
            _amounts(f"At {level['rate']}/s, {title}", level["platform"].get(key, {}))
    _amounts(f"At rest, {result['cores_at_rest']:g} cores", result["cores_at_rest_by_part"])
    _amounts(f"At rest, {result['memory_mb_at_rest']} MB", result["memory_mb_by_part"])
    console.print(f"The goal on this machine: {result['goal_rate']}/s with p99 under 100 ms. {origin(result)}")
    for fault in result["faults"]:
        console.print(fault, markup=False)


def _amounts(title: str, amounts: Mapping[str, float]) -> None:
    if amounts:
        listed = ", ".join(f"{name} {amount:g}" for name, amount in list(amounts.items())[:SHOWN])
        console.print(f"{title}: {listed}", markup=False)


def published(page: str, result: Json) -> str:
    """Return the README with the table of a result."""
    first, *others = rows(result)
    lines = [*head(*first), *(row(*cells) for cells in others), "", *textwrap.wrap(origin(result), 120), ""]
    text, places = PLACE.subn(lambda place: place[1] + "\n".join(lines), page)
    assert places == 1, "The README has no place for the table."
    return text
