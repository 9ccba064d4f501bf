"""All SQL for events. Their table is the outbox, and the history of orders."""

from collections.abc import Sequence
from datetime import datetime
from uuid import UUID

import msgspec
from psycopg import AsyncConnection

from orders.events.schemas import Event, Record, Waiting
from orders.ordering.identity import CONTENT_BYTES

_COLUMNS = "xid::text, id, order_id::text, customer_id, type, body::text, occurred_at"
_WAITING = """
SELECT extract(epoch FROM clock_timestamp() - e.occurred_at)::float8, e.xid < pg_snapshot_xmin(pg_current_snapshot())
FROM relay r, LATERAL (SELECT xid, occurred_at FROM event WHERE (xid, id) > (r.xid, r.id) ORDER BY xid, id LIMIT 1) e
WHERE r.name = 'events'
"""
_LOCK = "SELECT xid::text, id FROM relay WHERE name = 'events' FOR UPDATE SKIP LOCKED"
# Skip events of a transaction while an older one is running: it may still write events that come first.
_DUE = f"""
SELECT {_COLUMNS} FROM event
WHERE (xid, id) > (%s::xid8, %s::bigint) AND xid < pg_snapshot_xmin(pg_current_snapshot()) ORDER BY xid, id LIMIT %s
"""  # noqa: S608  (a constant)
_MOVE = "UPDATE relay SET xid = %s::xid8, id = %s WHERE name = 'events'"
# Orders are found by the content part of their ID.
_HISTORY = f"""
SELECT {_COLUMNS} FROM event
WHERE order_id = (SELECT id FROM orders WHERE substring(uuid_send(id) FROM 1 FOR 11) = %s) ORDER BY id
"""  # noqa: S608  (a constant)

_Row = tuple[str, int, str, str, str, str, datetime]


class EventRepository:
    """Reads events and moves the relay's cursor. The caller's connection determines the transaction."""

    def __init__(self, connection: AsyncConnection) -> None:
        self._connection = connection

    async def waiting(self) -> Waiting | None:
        """Return data about the oldest unpublished event, or None. Locks and writes nothing."""
        row: tuple[float, bool] | None = await (await self._connection.execute(_WAITING, prepare=True)).fetchone()
        return Waiting(*row) if row else None

    async def lock(self) -> tuple[str, int] | None:
        """Lock the cursor until the end of the transaction, and return it. Return None if another worker has it."""
        row: tuple[str, int] | None = await (await self._connection.execute(_LOCK, prepare=True)).fetchone()
        return row

    async def due(self, after: tuple[str, int], limit: int) -> list[Record]:
        """Return up to `limit` events after a cursor, in the order in which they must be published."""
        return [_record(row) async for row in await self._connection.execute(_DUE, (*after, limit), prepare=True)]

    async def move(self, published: Record) -> None:
        """Move the cursor behind an event."""
        await self._connection.execute(_MOVE, (published.xid, published.number), prepare=True)

    async def history(self, order_id: UUID) -> Sequence[Record]:
        """Return all events of an order, oldest first."""
        return [
            _record(row) async for row in await self._connection.execute(_HISTORY, (order_id.bytes[:CONTENT_BYTES],))
        ]


def _record(row: _Row) -> Record:
    xid, number, order_id, customer_id, kind, body, occurred_at = row
    event = Event(kind, msgspec.Raw(body.encode()), str(number), occurred_at)
    return Record(xid, number, order_id, customer_id, event)
