"""Runs on a host, as root: prints lines of its journal as JSON. `freehold logs` sends it there with each call.

It reads one line of JSON. Lines match if their unit fits the expression `unit` and they have the `instance` and `text`.
- With `after`, a time in microseconds, it prints each later line, until its input ends.
- Otherwise it prints the time, and the last `lines` lines `since` an age. `globs` narrow the units to read.
"""

from __future__ import annotations

import json
import re
import subprocess
import threading
import time
from collections.abc import Iterable, Iterator
from itertools import dropwhile, islice
from typing import Any

FIELDS = "MESSAGE,UNIT,_SYSTEMD_UNIT,_PID,_TRANSPORT"
JOURNALCTL = ("journalctl", "--quiet", "--all", "--output=json", f"--output-fields={FIELDS}")


def _text(value: object) -> str:
    """Return a field. It is a list of bytes if it has colours or is no UTF-8, and a list of values if it repeats."""
    if isinstance(value, list):
        return bytes(value).decode(errors="replace") if all(isinstance(one, int) for one in value) else _text(value[0])
    return str(value or "")


def matching(entries: Iterable[bytes], wanted: dict[str, Any]) -> Iterator[tuple[int, str]]:
    """Yield the time and the text of the wanted lines. Units have the names that they have in the log store."""
    for entry in map(json.loads, entries):
        about = entry.get("UNIT") if entry.get("_PID") == "1" else ""
        unit = "kernel" if entry.get("_TRANSPORT") == "kernel" else _text(about or entry.get("_SYSTEMD_UNIT"))
        unit, message = unit.removesuffix(".service") or "other", _text(entry.get("MESSAGE")).rstrip("\n")
        name, _, instance = unit.partition("@")
        if re.search(wanted["unit"], name) and wanted["instance"] in ("", instance) and wanted["text"] in message:
            yield int(entry["__REALTIME_TIMESTAMP"]), f"{unit}: {message}"


def last(wanted: dict[str, Any]) -> None:
    """Print the newest lines."""
    now = time.time_ns() // 1000
    options = ["--reverse", f"--since=-{wanted['since']}", *(f"--unit={one}" for one in wanted["globs"])]
    # journalctl fails if no unit fits, which only means that there are no lines.
    with subprocess.Popen([*JOURNALCTL, *options], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as journal:
        earlier = dropwhile(lambda line: line[0] > now, matching(journal.stdout or (), wanted))
        print(json.dumps({"now": now, "lines": list(islice(earlier, wanted["lines"]))[::-1]}))
        journal.kill()


def follow(wanted: dict[str, Any]) -> None:
    """Print lines as they arrive. With --unit, journalctl would miss units that start later."""
    options = ["--follow", "--no-tail", f"--since=@{wanted['after'] // 10**6}"]
    with subprocess.Popen([*JOURNALCTL, *options], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE) as journal:

        def end_with_input() -> None:
            with open(0, "rb", buffering=0, closefd=False) as given:
                given.read()
            journal.kill()

        threading.Thread(target=end_with_input, daemon=True).start()
        try:
            for line in dropwhile(lambda one: one[0] <= wanted["after"], matching(journal.stdout or (), wanted)):
                print(json.dumps(line), flush=True)
        finally:
            journal.kill()


if __name__ == "__main__":
    asked = json.loads(input())
    (follow if "after" in asked else last)(asked)
