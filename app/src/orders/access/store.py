"""The session store: a Valkey cluster that writes to disk and evicts nothing.

Unlike the cache (`stores/cache.py`), it is required: if it does not respond in time, requests with a session cookie
fail.
"""

import asyncio
from collections.abc import Iterator, Sequence
from contextlib import suppress
from typing import Any

import libvalkey
from opentelemetry.trace import SpanKind

from orders.http.errors import UnavailableError
from orders.settings import Address, Settings
from orders.stores.valkey import PREFIX, VALKEY, Command, Pipe
from orders.stores.valkey_cluster import Cluster
from orders.telemetry import metrics
from orders.telemetry.tracing import span

_COPIED, _ALONE = (metrics.SESSION_WRITES.labels(copies) for copies in ("copied", "alone"))

DEADLINE_SECONDS = 0.75
WRITE_SECONDS = 1.0  # without the wait for a replica
WAIT_MS = 100
REST_SECONDS = 0.5
# If a node does not accept a connection in this time, its host may have failed. Other nodes know who replaces it.
SILENT_SECONDS = 0.2
MOST_CALLS = 256  # concurrent calls on a connection
# Waiting for a replica blocks a connection, so reads have their own.
_READS, _WRITES = _LANES = range(2)


class Store:
    """A client of the cluster, with two connections to each primary."""

    def __init__(self, settings: Settings) -> None:
        self._cluster = Cluster(
            settings, "valkey_session_nodes", title="The session store", rest_seconds=REST_SECONDS, lanes=len(_LANES)
        )
        self._waits: dict[Pipe, asyncio.Future[list[Any]]] = {}

    def start(self) -> None:
        """Start connecting, and return at once."""
        self._cluster.refresh()

    async def stop(self) -> None:
        """Close the connections."""
        self._cluster.close()

    async def read(self, key: str, *commands: Command) -> list[Any]:
        """Run commands on a key, and return their responses. A command is its name, and the arguments after the key.

        Raises:
            UnavailableError: the store does not respond in time.
        """
        return await self._ask(key, commands, _READS, DEADLINE_SECONDS)

    async def write(self, key: str, *commands: Command) -> list[Any]:
        """Run commands on a key, wait until a replica has the changes, and return the responses.

        If no replica confirms in time, the write still counts as done. A metric counts these cases.

        Raises:
            UnavailableError: the store does not respond in time. It may have made the changes.
        """
        return await self._ask(key, commands, _WRITES, WRITE_SECONDS)

    async def _ask(self, key: str, commands: Sequence[Command], lane: int, seconds: float) -> list[Any]:
        node = self._cluster.primary(key)
        if node is None or self._cluster.rests(node):
            raise UnavailableError("The session store is unavailable.")
        call = _Call(self._cluster, [(name, PREFIX + key, *rest) for name, *rest in commands], lane, seconds)
        try:
            with span(str(commands[0][0]), SpanKind.CLIENT, VALKEY):
                pipe, answers = await call.run(node)
                if lane == _WRITES:
                    (copies,) = await asyncio.shield(self._copies(pipe))
                    (_COPIED if copies else _ALONE).inc()
                return answers
        except UnavailableError:
            raise
        except Exception as error:
            if isinstance(error, TimeoutError):
                self._cluster.rest(node)
            self._cluster.refresh()  # another node may serve this key
            raise UnavailableError("The session store does not respond.") from error

    def _copies(self, pipe: Pipe) -> asyncio.Future[list[Any]]:
        """Return a future with the number of replicas that have all answered writes of a connection.

        Responses come in order, so a WAIT without a response covers all these writes, and they share it. With one WAIT
        each, ten writes would take a second while the replica is down.
        """
        wait = self._waits.get(pipe)
        if wait is None or wait.done():
            self._waits = {other: each for other, each in self._waits.items() if not each.done()}
            wait = self._waits[pipe] = pipe.ask([("WAIT", 1, WAIT_MS)], DEADLINE_SECONDS)
        return wait


class _Call:
    """Commands on one key, which follow it to its node until their deadline."""

    def __init__(self, cluster: Cluster, commands: Sequence[Command], lane: int, seconds: float) -> None:
        self._cluster = cluster
        self._commands = commands
        self._lane = lane
        self._until = asyncio.get_running_loop().time() + seconds

    async def run(self, expected: Address) -> tuple[Pipe, list[Any]]:
        """Return the connection that has run the commands, and their responses."""
        for node in self._candidates(expected):
            seconds = min(SILENT_SECONDS, self._left())
            try:
                pipe = await self._cluster.pipe(node, seconds, self._lane)
            except OSError:
                self._cluster.refresh()
                continue
            try:
                # A timeout is not retried, because the node may still run the commands.
                with suppress(ConnectionError):
                    return pipe, await self._send(pipe, self._commands)
            except libvalkey.ReplyError as error:
                kind, *words = str(error).split()
                if kind in {"MOVED", "ASK"}:
                    host, _, port = words[1].rpartition(":")
                    return await self._follow(Address(host or node.host, int(port)), is_moving=kind == "ASK")
                if kind != "CLUSTERDOWN":
                    raise
        raise ConnectionError("no node of the cluster responds")

    def _candidates(self, expected: Address) -> Iterator[Address]:
        # Twice, because a restart may have ended the connection. If the node has left, the others know who has the key.
        yield from (expected, expected)
        yield from (node for node in self._cluster.nodes() if node != expected)

    async def _follow(self, node: Address, *, is_moving: bool) -> tuple[Pipe, list[Any]]:
        """Run the commands on the node that has their slot, or to which the slot is being moved."""
        if not is_moving:
            self._cluster.refresh()
        pipe = await self._cluster.pipe(node, self._left(), self._lane)
        if not is_moving:
            return pipe, await self._send(pipe, self._commands)
        answers = await self._send(pipe, [each for command in self._commands for each in (("ASKING",), command)])
        return pipe, answers[1::2]

    def _send(self, pipe: Pipe, commands: Sequence[Command]) -> asyncio.Future[list[Any]]:
        if pipe.calls >= MOST_CALLS:
            raise UnavailableError("The session store is busy.")
        return pipe.ask(commands, self._left())

    def _left(self) -> float:
        seconds = self._until - asyncio.get_running_loop().time()
        if seconds <= 0:
            raise TimeoutError("no response in time")
        return seconds
