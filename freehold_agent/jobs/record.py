"""The record in etcd of each schedule's last run. All hosts have the timer; the first to write here gets the run."""

from __future__ import annotations

import json
import time
from collections.abc import Callable
from dataclasses import asdict, dataclass, replace

from ..etcd import Etcd

PREFIX = "/freehold/schedules/"
BEAT_SECONDS = 10
# A run counts as interrupted when its host has not renewed the record for this long.
SILENCE_SECONDS = 45
RUNNING, WORKED, INTERRUPTED = "running", "worked", "was interrupted"


@dataclass(frozen=True)
class Run:
    """A run. `due` and `seen` are seconds since 1970. `before` is the result of the previous one."""

    due: float = 0
    host: str = ""
    state: str = ""
    seen: float = 0
    before: str = ""

    @property
    def result(self) -> str:
        """RUNNING, WORKED, or how it failed."""
        return INTERRUPTED if self.state == RUNNING and time.time() > self.seen + SILENCE_SECONDS else self.state

    @property
    def has_failed(self) -> bool:
        """Whether the last run that ended has failed."""
        return (self.before if self.result == RUNNING else self.result) not in ("", WORKED)


class Runs(Etcd):
    """The last run of each schedule, by SERVICE/NAME."""

    def all(self) -> dict[str, Run]:
        """Return all of them."""
        return {key.removeprefix(PREFIX): Run(**json.loads(value)) for key, value in self.below(PREFIX).items()}

    def _change(self, name: str, change: Callable[[Run], Run]) -> Run:
        """Apply a change to the newest record, and return the result."""
        key = PREFIX + name
        while True:
            value, revision = self.get(key)
            last = Run(**json.loads(value)) if value else Run()
            if (new := change(last)) == last:
                return last
            if self.put({key: json.dumps(asdict(new))}, {key: revision}):
                return new

    def claim(self, name: str, due: float, host: str) -> Run:
        """Take a run unless a host has taken it, or the previous one has not ended. Return the recorded one."""

        def take(last: Run) -> Run:
            is_taken = last.due >= due or last.result == RUNNING
            return last if is_taken else Run(due, host, RUNNING, time.time(), last.result)

        return self._change(name, take)

    def report(self, name: str, mine: Run, state: str) -> bool:
        """Record the state of a run. Return False instead if a later run has begun."""
        new = replace(mine, state=state, seen=time.time())
        return self._change(name, lambda last: new if last.due == mine.due else last) == new
