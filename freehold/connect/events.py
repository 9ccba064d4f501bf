"""The progress and the result of a playbook, from the events of ansible/plugins/callback/events.py."""

import json
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

if TYPE_CHECKING:  # plugins import this module, and do not need rich
    from freehold.terminal.progress import Phase

CALLBACK = "freehold.platform.events"
# Starts the line of an event, between those for people: the record separator of RFC 7464.
MARK = "\x1e"


@dataclass(frozen=True)
class HostRecap:
    """What a playbook did on a host, as Ansible counts it."""

    ok: int
    changed: int
    unreachable: int
    failed: int
    skipped: int

    @property
    def tasks(self) -> int:
        """Return how many tasks the host saw, including those that failed or were skipped."""
        return self.ok + self.failed + self.skipped


@dataclass
class Events:
    """Shows the events of one playbook in a phase, and keeps its result."""

    phase: Phase
    tasks: int = 0  # that at least one host did not skip
    hosts: dict[str, HostRecap] = field(default_factory=dict)
    _failures: dict[str, list[str]] = field(default_factory=dict)
    _notices: set[str] = field(default_factory=set)
    _task: str = ""
    _is_counted: bool = False

    def read(self, line: str) -> None:
        """Take one line of the output. Lines for people are ignored."""
        try:
            event = json.loads(line.removeprefix(MARK)) if line.startswith(MARK) else None
        except json.JSONDecodeError:  # the playbook was killed within the line
            return
        match event:
            case {"kind": "started", "name": name}:
                self._task, self._is_counted, self.phase.text = name, False, name
            case {"kind": "ran"}:
                self._count()
            case {"kind": "failed", "host": host, "text": text}:
                self._count()
                self._failures.setdefault(f"{self._task}\n{text}", []).append(host)
            case {"kind": "notice", "text": text} if text not in self._notices:
                self._notices.add(text)
                self.phase.announce(text)
            case {"kind": "recap", "hosts": hosts}:
                keys = ("ok", "changed", "unreachable", "failures", "skipped")
                self.hosts = {host: HostRecap(*(counts[key] for key in keys)) for host, counts in hosts.items()}

    def _count(self) -> None:
        if not self._is_counted:
            self.tasks, self._is_counted = self.tasks + 1, True
            self.phase.step(self._task)

    def summary(self) -> str:
        """Return each failure once, with its task and its hosts."""
        return "\n\n".join(f"{', '.join(hosts)}: {text}" for text, hosts in self._failures.items())
