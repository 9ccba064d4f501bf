#!/usr/bin/python3 -I
"""Run Patroni so that it understands etcd's errors, logs little for a client that has left, and notices a hung disk.

An etcd whose JSON gateway is of version 2, such as Debian's, puts the reason of an error into `message`, but Patroni
before 4.1 looks for `error`. So it does not recognise "user name is empty", the error for a request without a token.
Patroni can lose its token when two of its threads log in at the same time, and then it never logs in again. Such a
primary keeps running while all members answer it, and is demoted as soon as another member dies.

Patroni 4.1 reads both fields (patroni/dcs/etcd3.py, _raise_for_data).

A health check closes its connection if a busy Patroni answers late. A traceback for each would slow it down further.
"""

from __future__ import annotations

import os
import ssl
import sys
import tempfile
import threading
import time
from contextlib import suppress
from typing import Any

PAUSE_SECONDS = 5


class DiskWatch:
    """Ends a primary's Patroni if its disk hangs.

    Patroni needs no disk to renew its lease, so all commits would wait and nothing would fail over. Giving up the lease
    is not enough: no standby takes over while the old primary's Patroni answers. PostgreSQL cannot stop without its
    disk, but it confirms no commit without a standby.
    """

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


def main() -> None:
    """Run Patroni with this program's arguments."""
    # Imported here because the process that starts PostgreSQL also loads this file, and needs none of them.
    from patroni import __main__ as patroni  # noqa: PLC0415
    from patroni import api, ha  # noqa: PLC0415
    from patroni.dcs import etcd3  # noqa: PLC0415

    raise_for_data, log_traceback = etcd3._raise_for_data, api.RestApiServer.handle_error

    def raise_for_answer(data: Any, status_code: int | None = None) -> Exception:  # noqa: ANN401  (text, or JSON of any kind)
        if isinstance(data, dict) and "message" in data:
            data = {"error": data["message"], **data}
        error: Exception = raise_for_data(data, status_code)
        return error

    def handle_error(server: object, request: object, client: tuple[str, int]) -> None:
        if isinstance(sys.exception(), ConnectionResetError | BrokenPipeError | ssl.SSLEOFError):
            api.logger.warning("%s closed its connection before the answer", client[0])
        else:
            log_traceback(server, request, client)

    etcd3._raise_for_data = raise_for_answer
    api.RestApiServer.handle_error = handle_error
    if seconds := int(os.environ.get("DISK_TIMEOUT", "0")):
        watch_disk(ha.Ha, seconds)
    patroni.main()


if __name__ == "__main__":
    main()
