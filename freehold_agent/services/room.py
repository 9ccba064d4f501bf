"""How many more replicas fit into the memory of this host, while a release has the old ones too."""

from __future__ import annotations

import re
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from .host import Service
from .limits import SHARED_SLICE

MEMINFO, SHARED = Path("/proc/meminfo"), Path("/sys/fs/cgroup/system.slice", SHARED_SLICE)
# The stores need their page cache.
RESERVE_MB = 256
# For a replica without a limit, if it has used less so far.
MIN_MB = 128


def _number(file: Path, name: str = "") -> float:
    """Return the number behind a name in a file of the kernel; infinity if there is none."""
    try:
        found = re.search(rf"(?m)^{name}\s*(\d+)", file.read_text(encoding="ascii"))
    except FileNotFoundError:  # a container may lack the controller for memory
        found = None
    return int(found[1]) if found else float("inf")


def _used_mb(cgroup: Path) -> float:
    used = _number(cgroup / "memory.stat", "anon ")
    return used / 2**20 if used < float("inf") else 0


class Room:
    """The free memory. Releases of several services share it, each in its thread."""

    def __init__(self) -> None:
        self._lock, self._promised_mb = threading.Lock(), 0.0

    @contextmanager
    def taken(self, service: Service, limit_mb: int, wanted: int) -> Iterator[int]:
        """Yield how many of the wanted replicas fit, and keep their memory from others."""
        each = limit_mb or max([MIN_MB, *(_used_mb(Path(folder)) for folder in service.cgroups().values())])
        free = _number(MEMINFO, "MemAvailable:") / 2**10 - RESERVE_MB
        if not limit_mb:
            free = min(free, _number(SHARED / "memory.max") / 2**20 - _used_mb(SHARED))
        with self._lock:
            count = int(max(0, min(wanted, (free - self._promised_mb) / each)))
            self._promised_mb += count * each
        try:
            yield count
        finally:
            with self._lock:
                self._promised_mb -= count * each
