"""Tells a late process from a silent server."""

import select


def has_input(descriptor: int) -> bool:
    """Return whether a socket has unread data, or was closed by the other end."""
    poller = select.poll()
    poller.register(descriptor, select.POLLIN)
    return bool(poller.poll(0))
