"""A connection to one Valkey node, which all calls of a process share."""

import asyncio
import socket
import ssl
from collections import deque
from collections.abc import Sequence
from typing import Any, cast

import libvalkey

from orders.stores.sockets import has_input
from orders.telemetry.tracing import Attributes

Command = tuple[str | bytes | int, ...]

PREFIX = "orders:"  # of every key
VALKEY: Attributes = {"db.system.name": "valkey"}
# After this silence, the connection is considered dead.
SILENCE_SECONDS = 1.0
READ_SECONDS = 0.005  # to read responses that are waiting at a deadline
# Idle connections to a dead host end after 4 s. Otherwise the first call on each would fail, however late.
_KEEPALIVE = {socket.TCP_KEEPIDLE: 2, socket.TCP_KEEPINTVL: 1, socket.TCP_KEEPCNT: 2}


class _Call:
    """Commands that wait for their responses."""

    __slots__ = ("answers", "asked_at", "future", "left", "until")

    def __init__(self, future: asyncio.Future[list[Any]], count: int, asked_at: float, until: float) -> None:
        self.future = future
        self.left = count
        self.asked_at = asked_at
        self.until = until
        self.answers: list[Any] = []


class Pipe(asyncio.Protocol):
    """One connection to one node that pipelines any number of concurrent calls.

    The client library uses a connection for each call. That costs as much as the rest of a request, and opening a
    connection takes ten milliseconds. Here, all commands of one turn of the event loop are sent in one write.
    """

    def __init__(self) -> None:
        self._loop = asyncio.get_running_loop()
        self._reader = libvalkey.Reader()
        self._transport: asyncio.Transport | None = None
        self._descriptor = -1
        self._calls: deque[_Call] = deque()
        self._unsent: list[bytes] = []
        self._timer: asyncio.TimerHandle | None = None
        self._timer_at = 0.0

    @classmethod
    async def connect(
        cls, host: str, port: int, *, tls: ssl.SSLContext | None, user: str, password: str, seconds: float
    ) -> "Pipe":
        """Return a connection that is ready for commands.

        Raises:
            OSError: the node does not respond in time (TimeoutError is an OSError).
            libvalkey.ReplyError: the node refuses the login.
        """
        async with asyncio.timeout(seconds):
            _, pipe = await asyncio.get_running_loop().create_connection(
                cls, host, port, ssl=tls, server_hostname=host if tls else None
            )
            try:
                await pipe.ask([("AUTH", user, password)], seconds)
            except BaseException:
                pipe.close()
                raise
        return pipe

    @property
    def is_open(self) -> bool:
        """Whether commands can be sent."""
        return self._transport is not None

    @property
    def calls(self) -> int:
        """How many calls have no response yet, including those whose caller has given up."""
        return len(self._calls)

    def ask(self, commands: Sequence[Command], seconds: float) -> asyncio.Future[list[Any]]:
        """Return a future with the responses. It raises OSError if they are late, and ReplyError if one is an error."""
        future: asyncio.Future[list[Any]] = self._loop.create_future()
        if self._transport is None:
            future.set_exception(ConnectionResetError("the connection is lost"))
            return future
        now = self._loop.time()
        self._calls.append(_Call(future, len(commands), now, now + seconds))
        if not self._unsent:
            self._loop.call_soon(self._send)
        self._unsent += [libvalkey.pack_command(command) for command in commands]
        self._look_by(now + seconds)
        return future

    def close(self) -> None:
        """Close the connection. Waiting calls fail."""
        transport, self._transport = self._transport, None
        if transport is not None:
            transport.abort()
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None
        calls, self._calls = self._calls, deque()
        for call in calls:
            if not call.future.done():
                call.future.set_exception(ConnectionResetError("the connection is lost"))

    def _send(self) -> None:
        unsent, self._unsent = self._unsent, []
        if self._transport is not None:
            self._transport.write(b"".join(unsent))

    def _look_by(self, moment: float) -> None:
        """Check the deadlines at this time, unless an earlier check is planned."""
        if self._timer is not None:
            if self._timer_at <= moment:
                return
            self._timer.cancel()
        self._timer, self._timer_at = self._loop.call_at(moment, self._look), moment

    def _look(self) -> None:
        """Let overdue calls fail. Their responses are still read later, so the connection stays usable."""
        self._timer = None
        if not self._calls:
            return
        now, silent_at = self._loop.time(), self._calls[0].asked_at + SILENCE_SECONDS
        if has_input(self._descriptor):  # this process is late, not the node
            self._look_by(now + READ_SECONDS)
            return
        for call in self._calls:
            if now >= min(call.until, silent_at) and not call.future.done():
                call.future.set_exception(TimeoutError("no response in time"))
        if now >= silent_at:
            self.close()
        else:
            self._look_by(min([silent_at, *(call.until for call in self._calls if not call.future.done())]))

    # Called by the event loop

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        """Store the transport, and turn on TCP keepalive."""
        self._transport = cast(asyncio.Transport, transport)
        raw = transport.get_extra_info("socket")
        raw.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        for option, value in _KEEPALIVE.items():
            raw.setsockopt(socket.IPPROTO_TCP, option, value)
        self._descriptor = raw.fileno()

    def connection_lost(self, _error: Exception | None) -> None:
        """Close the connection."""
        self.close()

    def data_received(self, data: bytes) -> None:
        """Assign responses to calls."""
        self._reader.feed(data)
        while self._calls and (answer := self._reader.gets()) is not False:
            call = self._calls[0]
            call.answers.append(answer)
            call.left -= 1
            if call.left:
                continue
            self._calls.popleft()
            if call.future.done():
                continue
            error = next((each for each in call.answers if isinstance(each, libvalkey.ReplyError)), None)
            if error is not None:
                call.future.set_exception(error)
            else:
                call.future.set_result(call.answers)
        if not self._calls and self._timer is not None:
            self._timer.cancel()
            self._timer = None
