"""The containers of one task on this host: at most `concurrency`, of which some are started before their event."""

from __future__ import annotations

import logging
import threading
import time
from collections import deque
from collections.abc import Callable, Mapping
from typing import Any

from prometheus_client import Counter, Gauge

from ..services.host import STEADY_SECONDS
from .run import FAILED, NOT_STARTED, TIMED_OUT, WORKED, Outcome, Run

MAX_WAITING = 32
MAX_PAUSE_SECONDS = 60
LOGGER = logging.getLogger("task")
RUNS = Counter("freehold_task_runs", "Runs that have ended.", ["result"])
SECONDS = Counter("freehold_task_run_seconds", "Time from the events to the end of their runs.")
CONTAINERS = Gauge("freehold_task_containers", "Containers that work on an event, or wait for one.", ["state"])


class BusyError(Exception):
    """No container is free. The event has not run."""


class Pool:
    """Gives events their containers, in the order of their arrival. `task` has the keys of the entry."""

    def __init__(self, task: Mapping[str, Any], start: Callable[[], Run]) -> None:
        self._task, self._start = task, start
        self._changed = threading.Condition()
        self._warm: deque[Run] = deque()
        self._waiting: deque[object] = deque()
        self._busy = 0
        self._is_closed = False
        self._pause, self._warm_at = 1, 0.0
        # Why it takes no events yet. An image whose containers cannot wait must fail its deploy.
        self.problem = "its warm containers are starting" * bool(task["warm"])
        for result in (WORKED, FAILED, TIMED_OUT, NOT_STARTED):
            RUNS.labels(result)
        CONTAINERS.labels("busy").set_function(lambda: self._busy)
        CONTAINERS.labels("warm").set_function(lambda: len(self._warm))

    def run(self, event: Callable[[], Mapping[str, object]], wait_seconds: float | None) -> Outcome:
        """Return how a run ended, or raise BusyError. The event is only read into memory when it has a container."""
        warm = self._take(wait_seconds)
        began = time.monotonic()
        try:
            given = event()
            try:
                outcome = (warm or self._start()).handle(given, self._task["timeout_seconds"])
            except OSError as error:
                outcome = Outcome(NOT_STARTED, f"could not start: {error}")
        finally:
            if warm:
                warm.discard()
            with self._changed:
                self._busy -= 1
                self._changed.notify_all()
        seconds = time.monotonic() - began
        RUNS.labels(outcome.result).inc()
        SECONDS.inc(seconds)
        level, start = logging.INFO if outcome.result == WORKED else logging.WARNING, "warm" if warm else "cold"
        LOGGER.log(level, "%s event %r %s (%.2f s, %s)", given["source"], given["id"], outcome.text, seconds, start)
        return outcome

    def _take(self, seconds: float | None) -> Run | None:
        """Wait for a place, and return a warm container if there is one."""
        mine = object()

        def is_next() -> bool:
            return self._is_closed or (self._waiting[0] is mine and self._busy < self._task["concurrency"])

        with self._changed:
            if seconds is not None and len(self._waiting) >= MAX_WAITING:
                raise BusyError
            self._waiting.append(mine)
            has_place = self._changed.wait_for(is_next, seconds)
            self._waiting.remove(mine)
            self._changed.notify_all()
            if not has_place or self._is_closed:
                raise BusyError
            self._drop_ended()
            self._busy += 1
            return self._warm.popleft() if self._warm else None

    def _drop_ended(self) -> None:
        for run in [one for one in self._warm if one.process.poll() is not None]:
            self._warm.remove(run)
            run.discard()
            status = run.process.returncode
            text = f"a warm container ended with status {status} before its event: it must first read standard input"
            LOGGER.warning(text)
            self.problem = self.problem and text
            self._pause = min(2 * self._pause, MAX_PAUSE_SECONDS)
            # A program that worked without an event would do its work again with each start.
            self._warm_at = max(self._warm_at, time.monotonic() + self._pause) if status else float("inf")

    def keep_warm(self) -> None:
        """Start containers in advance until the pool is closed. Then wait for the runs, and remove the others."""
        with self._changed:
            while not self._is_closed:
                self._drop_ended()
                if self._warm and time.monotonic() > self._warm[0].started + STEADY_SECONDS:
                    self.problem, self._pause = "", 1
                wanted = min(self._task["warm"], self._task["concurrency"] - self._busy)
                while len(self._warm) < wanted and time.monotonic() >= self._warm_at:
                    self._warm.append(self._start())
                self._changed.wait(1)
            self._changed.wait_for(lambda: not self._busy)
            while self._warm:
                self._warm.pop().discard()

    def close(self) -> None:
        """Refuse all events that have not begun."""
        with self._changed:
            self._is_closed = True
            self._changed.notify_all()
