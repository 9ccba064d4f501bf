"""`waf report`: the audit lines of all edge hosts, counted by what `waf.ignore` can name."""

import json
from collections.abc import Iterable
from dataclasses import asdict, dataclass

from rich.table import Table
from rich.text import Text

from freehold.operations.monitoring import logs
from freehold.terminal.progress import console, notes


@dataclass
class Row:
    """The requests to a service in which a rule found something in a field."""

    service: str
    field: str
    rule: int
    blocked: int = 0
    would_block: int = 0
    last_request: str = ""


def rows(lines: Iterable[str]) -> list[Row]:
    """Return the rows for audit lines in the order of time. The most frequent one is the first."""
    found: dict[tuple[str, str, int], Row] = {}
    for line in lines:
        entry = json.loads(line[line.index("{") :])
        for finding in entry["findings"]:
            key = (entry["service"], finding["field"], finding["rule"])
            row = found.setdefault(key, Row(*key))
            row.blocked += entry["blocked"]
            row.would_block += not entry["blocked"]
            row.last_request = entry["request_id"]
    return sorted(found.values(), key=lambda row: (-row.blocked - row.would_block, row.service, row.field, row.rule))


def show(inventory: str, since: str, max_lines: int, *, as_json: bool) -> None:
    """Print the report."""
    lines = logs.find(inventory, logs.Wanted("waf-audit", "", since, '"findings"', max_lines))
    found = rows(text for _, _, text in lines)
    if len(lines) == max_lines:
        notes.print(f"Only the last {max_lines} requests are counted.")
    if as_json:
        print(json.dumps([asdict(row) for row in found], indent=2))
    elif not found:
        console.print(f"The WAF found nothing to block in the last {since}.")
    else:
        table = Table("service", "field", "rule", "blocked", "would block", "last request", box=None, pad_edge=False)
        for column in table.columns:
            column.overflow = "fold"
        for row in found:
            table.add_row(*(Text(str(value)) for value in asdict(row).values()))
        console.print(table)
