"""The cache in Valkey. It saves database queries, has a short deadline, may forget, and is never required."""

import asyncio
import logging
import random
from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import Any

import libvalkey
from opentelemetry.trace import SpanKind

from orders.settings import Address, Settings
from orders.stores.valkey import PREFIX, SILENCE_SECONDS, VALKEY, Command, Layout, Pipe
from orders.telemetry import metrics
from orders.telemetry.tracing import span

_LOG = logging.getLogger(__name__)
_ANSWERED, _FAILED, _SPARED = (metrics.HINTS.labels(outcome) for outcome in ("answered", "failed", "spared"))

DEADLINE_SECONDS = 0.1
REST_SECONDS = 1.0
CONNECT_SECONDS = 2.0
LIFETIME_SECONDS = 3600
# Limit of concurrent calls to a node. At one millisecond each, this allows tens of thousands a second.
MOST_CALLS = 64


class Hints:
    """A client of a Valkey cluster. A silent node costs one deadline, and is then not called for a second.

    Each node has one connection (`valkey.py`). Opening more of them to a slow node would slow it and this host down
    further, because of TLS.
    """

    def __init__(self, settings: Settings) -> None:
        self._settings = settings
        self._tls = settings.tls()
        self._layout = Layout()
        self._pipes: dict[Address, asyncio.Task[Pipe]] = {}
        self._resting: dict[Address, float] = {}
        self._connecting: asyncio.Task[None] | None = None

    def start(self) -> None:
        """Start connecting, and return at once. Without nodes in the settings, do nothing."""
        if self._settings.valkey_cache_nodes and (self._connecting is None or self._connecting.done()):
            self._connecting = asyncio.create_task(self._connect())

    async def stop(self) -> None:
        """Close the connections."""
        if self._connecting:
            self._connecting.cancel()
        for node in [*self._pipes]:
            self._forget(node)

    async def _connect(self) -> None:
        # In the background, because learning the layout takes longer than a request may wait.
        while True:
            try:
                layout = await self._read_layout()
                break
            except Exception as error:  # noqa: BLE001  (as below)
                _LOG.warning("Valkey is unavailable: %r", error)
                await asyncio.sleep(REST_SECONDS)
        await asyncio.wait([self._pipe(node) for node in layout.primaries])
        self._layout = layout
        for node in self._pipes.keys() - layout.primaries:
            self._forget(node)
        self._resting.clear()
        # This limits how often the layout is read.
        await asyncio.sleep(REST_SECONDS)

    async def _read_layout(self) -> Layout:
        """Return the layout from the first node that reports one, or raise the error of the last node."""
        nodes = [*{*self._settings.addresses("valkey_cache_nodes"), *self._layout.nodes}]
        # A node that is cut off from the others reports an old layout, so the same one is not always asked first.
        random.shuffle(nodes)
        # Primaries come first, because their connections are open. A TLS handshake would slow down a busy host.
        nodes.sort(key=lambda node: (node in self._resting, node not in self._layout.primaries))
        for node in nodes[:-1]:
            with suppress(OSError, ValueError, libvalkey.ReplyError):
                return await self._layout_of(node)
        return await self._layout_of(nodes[-1])

    async def _layout_of(self, node: Address) -> Layout:
        async with asyncio.timeout(SILENCE_SECONDS):
            pipe = await asyncio.shield(self._pipe(node))
        (slots,) = await pipe.ask([("CLUSTER", "SLOTS")], SILENCE_SECONDS)
        if not slots:
            raise ValueError(f"{node.host}:{node.port} belongs to no cluster")
        return Layout(slots, node.host)

    def _pipe(self, node: Address) -> asyncio.Task[Pipe]:
        """Return the task that opens, or has opened, the connection to a node."""
        known = self._pipes.get(node)
        if known is None or (known.done() and (known.cancelled() or known.exception() or not known.result().is_open)):
            known = self._pipes[node] = asyncio.create_task(self._open(node))
        return known

    async def _open(self, node: Address) -> Pipe:
        return await Pipe.connect(
            node.host,
            node.port,
            tls=self._tls,
            user=self._settings.valkey_user,
            password=self._settings.secret("orders_valkey_password"),
            seconds=CONNECT_SECONDS,
        )

    def _forget(self, node: Address) -> None:
        pipe = self._pipes.pop(node)
        if not pipe.done():
            pipe.cancel()
        elif not pipe.cancelled() and not pipe.exception():
            pipe.result().close()

    async def get(self, key: str, lifetime: int | None = None) -> bytes | None:
        """Return the value of a key, or None if there is none or Valkey does not respond in time.

        If `lifetime` is given, the value is kept for that many seconds from now.
        """
        name = PREFIX + key
        answers = await self._ask(key, ("GET", name) if lifetime is None else ("GETEX", name, "EX", lifetime))
        return answers[0] if answers else None

    async def claim(self, key: str, value: bytes, lifetime: int = LIFETIME_SECONDS) -> bytes | None:
        """Store the value for `lifetime` seconds unless the key has one. Return the existing value, if any."""
        answers = await self._ask(key, ("SET", PREFIX + key, value, "EX", lifetime, "NX", "GET"))
        return answers[0] if answers else None

    async def raise_to(self, key: str, version: int, value: bytes, lifetime: int) -> None:
        """Store the value of a version, unless the key has a higher version, or a value of this one that sorts higher.

        A sorted set gives this result in whatever order the values arrive. It expires `lifetime` seconds after its
        first value.
        """
        name = PREFIX + key
        await self._ask(
            key,
            ("ZADD", name, version, value),
            ("ZREMRANGEBYRANK", name, 0, -2),
            ("EXPIRE", name, lifetime, "NX"),
        )

    async def highest(self, key: str) -> tuple[bytes, int] | None:
        """Return the value of the highest version that is stored for a key, and that version."""
        answers = await self._ask(key, ("ZRANGE", PREFIX + key, -1, -1, "WITHSCORES"))
        return (answers[0][0], int(answers[0][1])) if answers and answers[0] else None

    async def remember(
        self, values: Mapping[str, bytes], lifetime: int = LIFETIME_SECONDS, *, if_absent: bool = False
    ) -> bool:
        """Store values by key for `lifetime` seconds. With `if_absent`, keep existing values.

        Return whether Valkey confirmed all of them in time.
        """
        nodes: dict[Address, list[Command]] = {}
        for key, value in values.items():
            node = self._node(key)
            if node is None:
                return False
            command: Command = ("SET", PREFIX + key, value, "EX", lifetime, *(("NX",) if if_absent else ()))
            nodes.setdefault(node, []).append(command)
        taken = await asyncio.gather(*(self._call(node, commands) for node, commands in nodes.items()))
        return bool(taken) and all(answers is not None for answers in taken)

    async def _ask(self, key: str, *commands: Command) -> list[Any] | None:
        node = self._node(key)
        return await self._call(node, commands) if node else None

    def _node(self, key: str) -> Address | None:
        """Return the node that holds a key, or None if it is unknown."""
        node = self._layout.primary(PREFIX + key)
        if node is None:
            self.start()
        return node

    async def _call(self, node: Address, commands: Sequence[Command]) -> list[Any] | None:
        """Return a node's responses, or None if it does not respond in time."""
        if asyncio.get_running_loop().time() < self._resting.get(node, 0.0):
            _SPARED.inc()
            return None
        try:
            connecting = self._pipe(node)
            if not connecting.done():
                async with asyncio.timeout(DEADLINE_SECONDS):
                    await asyncio.shield(connecting)
            pipe = connecting.result()
            if pipe.calls >= MOST_CALLS:
                _SPARED.inc()
                return None
            with span(str(commands[0][0]), SpanKind.CLIENT, VALKEY):
                answers = await pipe.ask(commands, DEADLINE_SECONDS)
        except Exception as error:  # noqa: BLE001  (no error of the cache may fail an order; the metrics count it)
            _FAILED.inc()
            redirected = str(error).partition(" ")[0] if isinstance(error, libvalkey.ReplyError) else ""
            if redirected not in {"MOVED", "ASK"}:
                self._resting[node] = asyncio.get_running_loop().time() + REST_SECONDS
            if redirected != "ASK":  # ASK only means that the slot is being moved
                self.start()  # another node may serve these keys: read the layout again
            return None
        _ANSWERED.inc()
        return answers
