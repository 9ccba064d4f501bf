"""The session store: a Valkey cluster that writes to disk and evicts nothing.

Unlike the cache (`stores/cache.py`), it is required: if it does not respond in time, requests with a session cookie
fail.
"""

import asyncio
import logging
import random
from collections import Counter
from collections.abc import Sequence
from contextlib import suppress
from typing import Any

from opentelemetry.trace import SpanKind
from valkey.asyncio.cluster import ClusterNode, ValkeyCluster
from valkey.exceptions import AskError, ClusterDownError, ConnectionError, MovedError, ResponseError
from valkey.exceptions import TimeoutError as ConnectionTimeoutError

from orders.http.errors import UnavailableError
from orders.settings import Settings
from orders.stores.valkey import PREFIX, VALKEY, Command, close_client, new_client
from orders.telemetry import metrics
from orders.telemetry.tracing import span

_LOG = logging.getLogger(__name__)
_COPIED, _ALONE = (metrics.SESSION_WRITES.labels(copies) for copies in ("copied", "alone"))

DEADLINE_SECONDS = 0.75
WRITE_SECONDS = 1.0
WAIT_MS = 100
REST_SECONDS = 0.5
CONNECT_SECONDS = 2.0
# If a node does not accept a connection in this time, its host may have failed. Other nodes know who replaces it.
SILENT_SECONDS = 0.2
MOST_CALLS = 32  # concurrent calls to a node


class Store:
    """A client of the cluster. All commands of a call use the same connection."""

    def __init__(self, settings: Settings) -> None:
        self._settings = settings
        self._client: ValkeyCluster | None = None
        self._connecting: asyncio.Task[None] | None = None
        self._resting: dict[str, float] = {}
        self._calls: Counter[str] = Counter()

    def start(self) -> None:
        """Start connecting, and return at once."""
        if self._connecting is None or self._connecting.done():
            self._connecting = asyncio.create_task(self._connect())

    async def stop(self) -> None:
        """Close the connections."""
        if self._connecting:
            self._connecting.cancel()
            with suppress(asyncio.CancelledError):
                await self._connecting
        if self._client:
            await close_client(self._client)

    async def _connect(self) -> None:
        while True:
            client = None
            try:
                client = new_client(self._settings, "valkey_session_nodes")
                async with asyncio.timeout(CONNECT_SECONDS):
                    await client.initialize()
                break
            except Exception as error:  # noqa: BLE001  (try again after any error)
                _LOG.warning("The session store is unavailable: %r", error)
                if client:
                    await close_client(client)
                await asyncio.sleep(REST_SECONDS)
        former, self._client = self._client, client
        self._resting.clear()
        # Let the last calls of the previous client finish. This also limits how often the layout is read.
        await asyncio.sleep(2 * WRITE_SECONDS)
        if former:
            await close_client(former)

    async def read(self, key: str, *commands: Command) -> list[Any]:
        """Run commands on a key, and return their responses. A command is its name, and the arguments after the key.

        Raises:
            UnavailableError: the store does not respond in time.
        """
        return await self._ask(key, [(name, PREFIX + key, *rest) for name, *rest in commands], DEADLINE_SECONDS)

    async def write(self, key: str, *commands: Command) -> list[Any]:
        """Run commands on a key, wait until a replica has the changes, and return the responses.

        If no replica confirms in time, the write still counts as done. A metric counts these cases.

        Raises:
            UnavailableError: the store does not respond in time. It may have made the changes.
        """
        asked = [(name, PREFIX + key, *rest) for name, *rest in commands]
        # WAIT must use the connection of the write. The cluster client would send it to other nodes.
        *answers, copies = await self._ask(key, [*asked, ("WAIT", 1, WAIT_MS)], WRITE_SECONDS)
        (_COPIED if copies else _ALONE).inc()
        return answers

    async def _ask(self, key: str, commands: Sequence[Command], seconds: float) -> list[Any]:
        client, node = self._client, None
        try:
            if client is None:
                raise UnavailableError("The session store is unavailable.")
            node = client.get_node_from_key(PREFIX + key)
            if node is None or self._calls[node.name] >= MOST_CALLS or self._rests(node.name):
                raise UnavailableError("The session store does not respond.")
            self._calls[node.name] += 1
            try:
                with span(str(commands[0][0]), SpanKind.CLIENT, VALKEY):
                    async with asyncio.timeout(seconds):
                        return await self._answers(client, node, commands)
            finally:
                self._calls[node.name] -= 1
        except UnavailableError:
            self.start()  # another node may serve this key: read the layout again
            raise
        except Exception as error:
            if node is not None and isinstance(error, TimeoutError):
                self._resting[node.name] = asyncio.get_running_loop().time() + REST_SECONDS
            self.start()
            raise UnavailableError("The session store does not respond.") from error

    def _rests(self, node: str) -> bool:
        return asyncio.get_running_loop().time() < self._resting.get(node, 0.0)

    async def _answers(self, client: ValkeyCluster, node: ClusterNode, commands: Sequence[Command]) -> list[Any]:
        # Try the same node twice, because the pooled connection may have been closed long ago. If the node has left the
        # cluster, any other node knows which one has the key.
        others = [other for other in client.get_nodes() if other.name != node.name]
        answers = await _first([node, node, *random.sample(others, len(others))], commands)
        # The key is on another node (MovedError is an AskError), or its slot is being moved there.
        if isinstance(answers[0], AskError):
            moved = isinstance(answers[0], MovedError)
            if moved:
                self.start()
            answers = await _talk(_node(client, *answers[0].node_addr), commands, asking=not moved)
        for answer in answers:
            if isinstance(answer, Exception):
                raise answer
        return answers


def _node(client: ValkeyCluster, host: str, port: int) -> ClusterNode:
    """Return a node of the cluster. It may be newer than the layout that the client knows."""
    nodes = client.nodes_manager.nodes_cache
    name = f"{host}:{port}"
    if name not in nodes:
        nodes[name] = ClusterNode(host, port, **client.nodes_manager.connection_kwargs)
    return nodes[name]


async def _first(nodes: Sequence[ClusterNode], commands: Sequence[Command]) -> list[Any]:
    """Return the responses of the first node that belongs to the cluster, or else those of the last one."""
    for node in nodes[:-1]:
        # The client reports a timeout for a connection that TCP keepalive has ended.
        with suppress(ConnectionError, ConnectionTimeoutError, OSError):
            answers = await _talk(node, commands, connect_seconds=SILENT_SECONDS)
            if not isinstance(answers[0], ClusterDownError):
                return answers
    return await _talk(nodes[-1], commands)


async def _talk(
    node: ClusterNode, commands: Sequence[Command], *, asking: bool = False, connect_seconds: float | None = None
) -> list[Any]:
    """Send all commands at once over one connection, and return the responses. An error response is returned too.

    With `asking`, the commands are for a slot that is being moved to this node.

    Raises:
        TimeoutError: there was no connection within `connect_seconds`. Nothing was sent.
    """
    if asking:
        return (await _talk(node, [each for command in commands for each in (("ASKING",), command)]))[1::2]
    connection = node.acquire_connection()
    answers: list[Any] = []
    try:
        async with asyncio.timeout(connect_seconds):
            await connection.connect()  # type: ignore[no-untyped-call]
        await connection.send_packed_command(connection.pack_commands(commands), False)
        for _ in commands:
            try:
                answers.append(await connection.read_response())
            except ResponseError as error:
                answers.append(error)
    except BaseException:
        # The next user of the connection must not read the responses to this call.
        await connection.disconnect(nowait=True)
        raise
    finally:
        node._free.append(connection)  # as ClusterNode does itself
    return answers
