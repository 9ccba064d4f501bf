"""Wait for something on a host. Each function tries at once, and a last time when the seconds are over."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from typing import TypeVar

PAUSE_SECONDS = 0.2
T = TypeVar("T")
Errors = type[Exception] | tuple[type[Exception], ...]


def attempts(seconds: float, pause: float = PAUSE_SECONDS) -> Iterator[None]:
    """Yield at once, and after each pause until the time is over."""
    end = time.monotonic() + seconds
    yield
    while time.monotonic() < end:
        time.sleep(pause)
        yield


def wait_for(holds: Callable[[], object], seconds: float, pause: float = PAUSE_SECONDS, despite: Errors = ()) -> bool:
    """Return whether a condition became true in time. It counts as false while it raises an error of `despite`."""
    for _ in attempts(seconds, pause):
        try:
            if holds():
                return True
        except despite:
            continue
    return False


def wait_while(problem: Callable[[], T], seconds: float, pause: float = PAUSE_SECONDS) -> T:
    """Return the last result of a function: an empty one, or what is still wrong when the time is over."""
    for _ in attempts(seconds, pause):
        if not (found := problem()):
            break
    return found


def retried(call: Callable[[], T], seconds: float, pause: float = PAUSE_SECONDS, *, despite: Errors) -> T:
    """Return the result of the first call that works. Raise the last error of `despite` when the time is over."""
    for _ in attempts(seconds, pause):
        try:
            return call()
        except despite as error:
            last = error
    raise last
