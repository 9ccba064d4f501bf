"""A Valkey cluster: which node has a key, and the connections to the nodes."""

import asyncio
import logging
import random
from bisect import bisect
from collections.abc import Sequence
from contextlib import suppress
from typing import Any

import libvalkey
from valkey.crc import key_slot

from orders.settings import Address, Settings
from orders.stores.valkey import PREFIX, SILENCE_SECONDS, Pipe

_LOG = logging.getLogger(__name__)

CONNECT_SECONDS = 2.0


class Layout:
    """Which node has which keys."""

    def __init__(self, slots: Sequence[Any] = (), asked: str = "") -> None:
        """Take the response of the host `asked` to CLUSTER SLOTS. A node may leave out its own host."""
        self._ranges = sorted(
            (first, last, [Address(host.decode() if host else asked, port) for host, port, *_ in nodes])
            for first, last, *nodes in slots
        )
        self._firsts = [first for first, _, _ in self._ranges]
        self.primaries = {nodes[0] for _, _, nodes in self._ranges}
        self.nodes = {node for _, _, nodes in self._ranges for node in nodes}

    def primary(self, key: str) -> Address | None:
        """Return the node that has a key, or None if no node has its slot."""
        slot = key_slot(key.encode())
        place = bisect(self._firsts, slot) - 1
        return self._ranges[place][2][0] if place >= 0 and slot <= self._ranges[place][1] else None


class Cluster:
    """Keeps a fixed number of connections to each primary, one for each lane.

    Opening more of them to a slow node would slow it and this host down further, because of TLS.
    """

    def __init__(self, settings: Settings, nodes: str, *, title: str, rest_seconds: float, lanes: int = 1) -> None:
        """Take the name of the setting that lists the nodes, and the cluster's title in log messages."""
        self._settings = settings
        self._setting = nodes
        self._title = title
        self._rest_seconds = rest_seconds
        self._lanes = range(lanes)
        self._layout = Layout()
        self._pipes: dict[tuple[Address, int], asyncio.Task[Pipe]] = {}
        self._resting: dict[Address, float] = {}
        self._refreshing: asyncio.Task[None] | None = None

    def refresh(self) -> None:
        """Read the layout in the background, because that takes longer than a request may wait."""
        if getattr(self._settings, self._setting) and (self._refreshing is None or self._refreshing.done()):
            self._refreshing = asyncio.create_task(self._refresh())

    def close(self) -> None:
        """Close the connections."""
        if self._refreshing:
            self._refreshing.cancel()
        while self._pipes:
            _, opening = self._pipes.popitem()
            opening.cancel()
            if pipe := _opened(opening):
                pipe.close()

    def primary(self, key: str) -> Address | None:
        """Return the node that holds a key, or None if it is unknown."""
        node = self._layout.primary(PREFIX + key)
        if node is None:
            self.refresh()
        return node

    def nodes(self) -> list[Address]:
        """Return all nodes, in the order in which to ask them where a key is."""
        nodes = [*{*self._settings.addresses(self._setting), *self._layout.nodes}]
        # A node that is cut off from the others reports an old layout, so the same one is not always asked first.
        random.shuffle(nodes)
        # Primaries come first, because their connections are open. A TLS handshake would slow down a busy host.
        return sorted(nodes, key=lambda node: (node in self._resting, node not in self._layout.primaries))

    def rest(self, node: Address) -> None:
        """Note that a node has failed, so that callers leave it alone for a moment."""
        self._resting[node] = asyncio.get_running_loop().time() + self._rest_seconds

    def rests(self, node: Address) -> bool:
        """Return whether a node has just failed."""
        return asyncio.get_running_loop().time() < self._resting.get(node, 0.0)

    async def pipe(self, node: Address, seconds: float, lane: int = 0) -> Pipe:
        """Return the connection to a node. If it does not open in time, it continues to open for later calls.

        Raises:
            OSError: the node does not respond in time.
            libvalkey.ReplyError: the node refuses the login.
        """
        opening = self._opening(node, lane)
        if not opening.done():
            await asyncio.wait([opening], timeout=seconds)
        if not opening.done() or opening.cancelled():
            raise TimeoutError("no connection in time")
        return opening.result()

    async def _refresh(self) -> None:
        while True:
            try:
                layout = await self._read_layout()
                break
            except Exception as error:  # noqa: BLE001  (try again after any error)
                _LOG.warning("%s is unavailable: %r", self._title, error)
                await asyncio.sleep(self._rest_seconds)
        # A dead primary must not delay the keys of the others for long.
        openings = [self._opening(node, lane) for node in layout.primaries for lane in self._lanes]
        await asyncio.wait(openings, timeout=self._rest_seconds)
        self._layout = layout
        self._resting.clear()
        # This limits how often the layout is read.
        await asyncio.sleep(self._rest_seconds)
        self._close_unused()

    def _close_unused(self) -> None:
        """Close idle connections to nodes that are no primaries. A busy one may lead to a shard that is being added."""
        for (node, lane), opening in [*self._pipes.items()]:
            pipe = _opened(opening)
            if node not in self._layout.primaries and opening.done() and not (pipe and pipe.calls):
                del self._pipes[node, lane]
                if pipe:
                    pipe.close()

    async def _read_layout(self) -> Layout:
        """Return the layout from the first node that reports one, or raise the error of the last node."""
        *nodes, last = self.nodes()
        for node in nodes:
            with suppress(OSError, ValueError, libvalkey.ReplyError):
                return await self._layout_of(node)
        return await self._layout_of(last)

    async def _layout_of(self, node: Address) -> Layout:
        pipe = await self.pipe(node, SILENCE_SECONDS)
        (slots,) = await pipe.ask([("CLUSTER", "SLOTS")], SILENCE_SECONDS)
        if not slots:
            raise ValueError(f"{node.host}:{node.port} belongs to no cluster")
        return Layout(slots, node.host)

    def _opening(self, node: Address, lane: int) -> asyncio.Task[Pipe]:
        """Return the task that opens, or has opened, a connection."""
        known = self._pipes.get((node, lane))
        if known is None or (known.done() and not _opened(known)):
            known = self._pipes[node, lane] = asyncio.create_task(self._open(node))
        return known

    async def _open(self, node: Address) -> Pipe:
        # The CA and the password are read each time, because a rotation replaces them.
        return await Pipe.connect(
            node.host,
            node.port,
            tls=self._settings.tls(),
            user=self._settings.valkey_user,
            password=self._settings.secret("orders_valkey_password"),
            seconds=CONNECT_SECONDS,
        )


def _opened(opening: asyncio.Task[Pipe]) -> Pipe | None:
    """Return the connection that a task has opened, if it is still open."""
    if opening.done() and not opening.cancelled() and not opening.exception() and opening.result().is_open:
        return opening.result()
    return None
