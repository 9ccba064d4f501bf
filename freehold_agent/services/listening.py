"""Tell the host proxy whether a replica without a known port is ready for calls. It is when it listens on any port."""

from __future__ import annotations

import glob
import socketserver
import threading
from contextlib import suppress
from functools import lru_cache
from pathlib import Path

from .host import replica_cgroups

LISTEN = "0A"
# The ends of 127.0.0.0/8 and ::1 in /proc/PID/net/tcp and tcp6, which reverse the bytes of each word.
LOOPBACK = ("7F", "00000000000000000000000001000000")


def listens(process: int) -> bool:
    """Return whether the network of a process has a port that others can connect to."""
    for table in ("tcp", "tcp6"):
        with suppress(FileNotFoundError, ProcessLookupError), open(f"/proc/{process}/net/{table}", "rb") as lines:
            for _, local, _, state, *_ in (line.decode().split() for line in lines):
                if state == LISTEN and not local.partition(":")[0].endswith(LOOPBACK):
                    return True
    return False


def _first_process(name: str, replica: int) -> int:
    """Return a process of a replica's container; 0 if it does not run."""
    if folder := replica_cgroups(name).get(replica):
        for file in glob.glob(f"{glob.escape(folder)}/libpod-payload-*/**/cgroup.procs", recursive=True):
            with suppress(OSError):
                if processes := Path(file).read_text(encoding="ascii").split():
                    return min(map(int, processes))
    return 0


@lru_cache(maxsize=1000)
def _require_listening(name: str, process: int) -> None:
    """Raise LookupError unless it listens. Only a success is cached: the kernel takes long to list sockets."""
    if not listens(process):
        raise LookupError(name)


def is_listening(name: str, replica: int) -> bool:
    """Return whether a replica has begun to listen."""
    try:
        _require_listening(name, _first_process(name, replica))
    except LookupError:
        return False
    return True


class _Check(socketserver.StreamRequestHandler):
    """HAProxy's `agent-check`, which sends SERVICE REPLICA."""

    timeout = 2

    def handle(self) -> None:
        with suppress(OSError, ValueError):
            name, replica = self.rfile.readline(100).decode().split()
            self.wfile.write(b"up\n" if is_listening(name, int(replica)) else b"down\n")


class _Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True
    request_queue_size = 128


def serve(port: int) -> None:
    """Start to answer on loopback, in the background."""
    threading.Thread(target=_Server(("127.0.0.1", port), _Check).serve_forever, daemon=True).start()
