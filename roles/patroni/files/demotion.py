"""Stop a primary that has lost etcd without a checkpoint, as Patroni does with one that has lost its lease.

The checkpoint would remove the WAL since the previous one. If another host takes over, pg_rewind needs that WAL, and
without it the host must copy the whole database.
"""

from __future__ import annotations

from typing import Any


def skip_checkpoint(loop: Any) -> None:  # noqa: ANN401  (Patroni's class Ha)
    """Change how the class demotes."""
    original = loop.demote

    def demote(self: Any, mode: str) -> object:  # noqa: ANN401
        if mode != "offline":
            return original(self, mode)
        server, stop = self.state_handler, self.state_handler.stop
        server.stop = lambda _mode=None, *arguments, **options: stop("immediate", *arguments, **options)
        try:
            return original(self, mode)
        finally:
            del server.stop

    loop.demote = demote
