"""`logs`: lines of all hosts in the order of time, from VictoriaLogs, or from each host's journal if none answers."""

from __future__ import annotations

import json
import re
from typing import NamedTuple
from urllib.parse import urlencode

from freehold.controller import playbooks
from freehold.controller.progress import console, notes
from freehold.errors import NoAnswerError, WrongValueError
from freehold.model.components import ports_in_use


class Wanted(NamedTuple):
    """The log lines to show: those of a service and a host, with a text, and not older than `since`.

    An empty service, host or text matches all lines. If there are more than `lines`, the newest ones are shown.
    """

    service: str
    host: str
    since: str  # such as 15m
    text: str
    lines: int


def find(inventory: str, wanted: Wanted) -> list[tuple[str, str, str]]:
    """Return the matching lines, as time, host and text."""
    found = _from_store(inventory, wanted)
    if found is None:
        found = _from_journals(inventory, wanted)
    return sorted(found, key=lambda line: line[0])[-wanted.lines :]


def show(inventory: str, wanted: Wanted) -> None:
    """Print the matching lines."""
    found = find(inventory, wanted)
    for time, host, text in found:
        console.print(f"{time} {host} {text}")
    if not found:
        notes.print(f"No host has a matching line from the last {wanted.since}.")


def _from_store(inventory: str, wanted: Wanted) -> list[tuple[str, str, str]] | None:
    """Return the lines of the first VictoriaLogs that answers, as time, host and text; None where none does."""
    first = playbooks.first(inventory, "all", "topology_loki_hosts", "topology_ports")
    url = f"http://127.0.0.1:{ports_in_use(first['topology_ports'])['victorialogs']}/select/logsql/query"
    # Percent-encoded, so that no shell or template on the way interprets it.
    question = urlencode({"query": _query(wanted), "start": wanted.since, "limit": wanted.lines})
    for host in first["topology_loki_hosts"] or []:
        said = playbooks.ask(inventory, host, "ansible.builtin.command", f"curl -sSf -m 30 '{url}?{question}'")
        answer = said.get(host, {})
        if answer.get("unreachable") or answer.get("rc", 1):
            notes.print(f"{host}: VictoriaLogs does not answer")
            continue
        return _read(answer["stdout"])
    return None


def _query(wanted: Wanted) -> str:
    """Return the query in LogsQL."""
    # The field `unit` has no instance, and a service of the platform has a prefix.
    unit, _, instance = wanted.service.removesuffix(".service").partition("@")
    filters = [
        f"unit:~{_quoted(f'^(svc-)?{re.escape(unit)}')}" if unit else "",
        f"instance:={_quoted(instance)}" if instance else "",
        f"host:={_quoted(wanted.host)}" if wanted.host else "",
        f"_msg:*{_quoted(wanted.text)}*" if wanted.text else "",
    ]
    return " ".join(filter(None, filters)) + " | fields _time, _msg, host, unit, instance"


def _quoted(text: str) -> str:
    return json.dumps(text, ensure_ascii=False)


def _read(answer: str) -> list[tuple[str, str, str]]:
    """Return the lines in order, also those with the same timestamp."""
    found = set()
    # Not splitlines(): texts may have other signs that end a line.
    for line in map(json.loads, filter(None, answer.split("\n"))):
        unit = line.get("unit", "") + (f"@{line['instance']}" if line.get("instance") else "")
        seconds, _, fraction = line["_time"].removesuffix("Z").partition(".")
        # A set: a host sends lines again when it got no answer. No two lines of a host have the same nanosecond.
        found.add((seconds, fraction.ljust(9, "0"), line.get("host", ""), f"{unit}: {line.get('_msg', '')}"))
    return [(f"{seconds}.{fraction[:6]}+00:00", host, text) for seconds, fraction, host, text in sorted(found)]


def _from_journals(inventory: str, wanted: Wanted) -> list[tuple[str, str, str]]:
    service = wanted.service
    # A service of the platform has a prefix.
    units = f" --unit={service}* --unit=svc-{service}*" if service else ""
    command = f"journalctl --no-pager --quiet --utc --output=short-iso-precise --since=-{wanted.since}{units}"
    # The text is matched here, because journalctl would take it for a regular expression.
    command += "" if wanted.text else f" --lines={wanted.lines}"
    try:
        said = playbooks.ask(inventory, wanted.host or "all", "ansible.builtin.command", command)
    except playbooks.NoHostError as error:
        raise WrongValueError("host", f"must be a host of inventories/{inventory} (it is {wanted.host})") from error
    found = []
    for host, answer in said.items():
        if answer.get("unreachable"):
            notes.print(f"{host}: does not answer over SSH")
        for line in answer.get("stdout_lines", []):
            time, _, rest = line.partition(" ")
            if wanted.text in rest:
                found.append((time, host, rest.partition(" ")[2]))
    if all(answer.get("unreachable") for answer in said.values()):
        raise NoAnswerError("The logs cannot be read, because no host answers.")
    return found
