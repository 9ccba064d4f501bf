"""End a primary's Patroni if its disk hangs.

Patroni needs no disk to renew its lease, so all commits would wait and nothing would fail over. Giving up the lease
is not enough: no standby takes over while the old primary's Patroni answers. PostgreSQL cannot stop without its
disk, but it confirms no commit without a standby.
"""

from __future__ import annotations

import os
import sys
import tempfile
import threading
import time
from contextlib import suppress
from typing import Any

PAUSE_SECONDS = 5


class DiskWatch:
    """Writes to a folder, and ends the process if a write takes too long."""

    def __init__(self, folder: str, seconds: int) -> None:
        self._folder, self._seconds = folder, seconds
        self.has_successor = False

    def write(self) -> None:
        """Return when the disk has answered a write. PostgreSQL itself reacts to errors."""
        with suppress(OSError), tempfile.TemporaryFile(dir=self._folder, buffering=0) as file:
            file.write(b".")
            os.fdatasync(file.fileno())

    def run(self) -> None:
        """Write again and again, while a standby could take over from this host."""
        while True:
            time.sleep(PAUSE_SECONDS)
            if self.has_successor:
                self._check()

    def _check(self) -> None:
        writer = threading.Thread(target=self.write, daemon=True)
        writer.start()
        # Counted in steps, so that the time in which the whole host is suspended does not count.
        waited = 0
        while writer.is_alive():
            if waited >= self._seconds and self.has_successor:
                # The journal may be on the same disk, and block.
                threading.Timer(1, os._exit, [1]).start()
                message = f"ERROR: a write to {self._folder} has hung for {waited} s. A standby must take over"
                print(message, file=sys.stderr, flush=True)
                return
            writer.join(1)
            waited += 1


def watch_disk(loop: Any, seconds: int) -> None:  # noqa: ANN401  (Patroni's class Ha)
    """Wait until the disk answers, then watch it."""
    watch, run_cycle = DiskWatch("/var/lib/postgresql", seconds), loop.run_cycle

    def run_watched_cycle(self: Any) -> str:  # noqa: ANN401
        outcome: str = run_cycle(self)
        watch.has_successor = bool(self.is_leader() and self.cluster.sync.voters and not self.is_paused())
        return outcome

    loop.run_cycle = run_watched_cycle
    watch.write()
    threading.Thread(target=watch.run, daemon=True).start()
