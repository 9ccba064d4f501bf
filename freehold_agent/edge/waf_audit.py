#!/usr/bin/python3 -I
"""Read ModSecurity's audit log from a pipe, and print a line without personal data for each request that it refuses.

The audit log has headers, addresses and the texts that rules matched, so it is never stored.
"""

from __future__ import annotations

import json
import os
import re
import select
import sys
from collections.abc import Iterator
from typing import Any

IDLE_SECONDS = 60
SCORE_RULE = "949110"
REFUSING = "freehold-refusal"
_MATCHED = re.compile(r"(?:against variable `|found within )([A-Z_]+)(?::(.+?))??(?:' \(Value: `|: )", re.DOTALL)
# The client chooses the name of a field too. It is kept if it looks like a name that a programmer chose.
_NAME = re.compile(r"(?!.*[0-9]{4})[A-Za-z0-9_.*\[\]-]{1,80}")
_PREFIXES = {"ARGS": "", "ARGS_GET": "", "ARGS_POST": "", "REQUEST_HEADERS": "header.", "REQUEST_COOKIES": "cookie."}


def field(match: str) -> str:
    """Return the field in which a rule found something, as `waf.ignore` takes it; or its place in brackets."""
    found = _MATCHED.search(match)
    collection, name = (found[1], found[2] or "") if found else ("", "")
    name = re.sub(r"(?<=\.)array_[0-9]+(?=\.|$)", "*", name)
    if collection in _PREFIXES and name:
        return _PREFIXES[collection] + name if _NAME.fullmatch(name) else "(unusual field)"
    if collection.endswith("_NAMES"):
        return "(name of a field)"
    return "(address)" if re.fullmatch("REQUEST_(URI|URI_RAW|FILENAME|BASENAME|LINE)", collection) else "(request)"


def summary(transaction: dict[str, Any]) -> dict[str, Any] | None:
    """Return the line for a request, or none if its findings are too few for a refusal."""
    details = [message["details"] for message in transaction["messages"]]
    if not any(one["ruleId"] == SCORE_RULE or REFUSING in one["tags"] for one in details):
        return None
    headers = {name.lower(): value for name, value in transaction["request"]["headers"].items()}
    details = [one for one in details if one["ruleId"] != SCORE_RULE]
    findings = {(one["ruleId"], field(f"{one['match']} {one['data']}")) for one in details}
    return {
        "service": headers.get("host", ""),
        "request_id": headers.get("x-request-id", ""),
        "blocked": transaction["producer"]["secrules_engine"] == "Enabled",
        "findings": [{"rule": int(rule), "field": name} for rule, name in sorted(findings)],
    }


def lines() -> Iterator[bytes]:
    """Yield the lines of the pipe until it is idle. systemd starts this program again for the next one."""
    start = b""
    while select.select([0], [], [], IDLE_SECONDS)[0] and (piece := os.read(0, 1 << 16)):
        *whole, start = (start + piece).split(b"\n")
        yield from whole


def main() -> None:
    """Print the summaries."""
    for line in filter(None, lines()):
        try:
            found = summary(json.loads(line.decode(errors="replace"), strict=False)["transaction"])
        except (ValueError, KeyError, TypeError) as error:
            print(f"An entry of the audit log cannot be read: {type(error).__name__}", file=sys.stderr)
            continue
        if found:
            print(json.dumps(found), flush=True)


if __name__ == "__main__":
    main()
