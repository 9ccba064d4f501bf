"""The unit of CPU time: a handler that does nothing, behind the same server as the order service."""

from collections.abc import Awaitable, Callable
from typing import Any

Message = dict[str, Any]


async def app(_scope: Message, _receive: object, send: Callable[[Message], Awaitable[None]]) -> None:
    """Answer with an empty object."""
    await send({"type": "http.response.start", "status": 200, "headers": [(b"content-length", b"2")]})
    await send({"type": "http.response.body", "body": b"{}"})
