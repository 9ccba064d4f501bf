"""The cache in Valkey. It saves database queries, has a short deadline, may forget, and is never required."""

import asyncio
from collections.abc import Mapping, Sequence
from typing import Any

import libvalkey
from opentelemetry.trace import SpanKind

from orders.settings import Address, Settings
from orders.stores.valkey import PREFIX, VALKEY, Command
from orders.stores.valkey_cluster import Cluster
from orders.telemetry import metrics
from orders.telemetry.tracing import span

_ANSWERED, _FAILED, _SPARED = (metrics.HINTS.labels(outcome) for outcome in ("answered", "failed", "spared"))

DEADLINE_SECONDS = 0.1
REST_SECONDS = 1.0
LIFETIME_SECONDS = 3600
# Limit of concurrent calls to a node. At one millisecond each, this allows tens of thousands a second.
MOST_CALLS = 64


class Hints:
    """A client of a Valkey cluster. A silent node costs one deadline, and is then not called for a second."""

    def __init__(self, settings: Settings) -> None:
        self._cluster = Cluster(settings, "valkey_cache_nodes", title="Valkey", rest_seconds=REST_SECONDS)

    def start(self) -> None:
        """Start connecting, and return at once. Without nodes in the settings, do nothing."""
        self._cluster.refresh()

    async def stop(self) -> None:
        """Close the connections."""
        self._cluster.close()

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
            node = self._cluster.primary(key)
            if node is None:
                return False
            command: Command = ("SET", PREFIX + key, value, "EX", lifetime, *(("NX",) if if_absent else ()))
            nodes.setdefault(node, []).append(command)
        taken = await asyncio.gather(*(self._call(node, commands) for node, commands in nodes.items()))
        return bool(taken) and all(answers is not None for answers in taken)

    async def _ask(self, key: str, *commands: Command) -> list[Any] | None:
        node = self._cluster.primary(key)
        return await self._call(node, commands) if node else None

    async def _call(self, node: Address, commands: Sequence[Command]) -> list[Any] | None:
        """Return a node's responses, or None if it does not respond in time."""
        if self._cluster.rests(node):
            _SPARED.inc()
            return None
        try:
            pipe = await self._cluster.pipe(node, DEADLINE_SECONDS)
            if pipe.calls >= MOST_CALLS:
                _SPARED.inc()
                return None
            with span(str(commands[0][0]), SpanKind.CLIENT, VALKEY):
                answers = await pipe.ask(commands, DEADLINE_SECONDS)
        except Exception as error:  # noqa: BLE001  (no error of the cache may fail an order; the metrics count it)
            _FAILED.inc()
            redirected = str(error).partition(" ")[0] if isinstance(error, libvalkey.ReplyError) else ""
            if redirected not in {"MOVED", "ASK"}:
                self._cluster.rest(node)
            if redirected != "ASK":  # ASK only means that the slot is being moved
                self._cluster.refresh()  # another node may serve these keys
            return None
        _ANSWERED.inc()
        return answers
