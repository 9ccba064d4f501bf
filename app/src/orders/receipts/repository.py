"""All SQL for receipts. They follow the events, with a cursor of their own."""

from uuid import UUID

from psycopg import AsyncConnection

from orders.ordering.identity import CONTENT_BYTES
from orders.receipts.schemas import Receipt

Position = tuple[str, int]

# Like the relay, this skips events while an older transaction runs: it may still write events that come first.
_DUE = """
SELECT e.xid::text, e.id, o.customer_id, o.id, o.decided_at, o.total_cents, o.currency, (
    SELECT json_agg(json_build_array(sku, quantity, unit_price_cents) ORDER BY position)
    FROM order_line WHERE order_id = o.id
)
FROM relay r, LATERAL (
    SELECT xid, id, order_id, type FROM event
    WHERE (xid, id) > (r.xid, r.id) AND xid < pg_snapshot_xmin(pg_current_snapshot()) ORDER BY xid, id LIMIT %s
) e LEFT JOIN orders o ON o.id = e.order_id AND e.type = 'order.settled'
WHERE r.name = 'receipts' ORDER BY e.xid, e.id
"""
_MOVE = "UPDATE relay SET xid = %s::xid8, id = %s WHERE name = 'receipts'"
_OWNER = "SELECT customer_id, id FROM orders WHERE substring(uuid_send(id) FROM 1 FOR 11) = %s"


async def due(connection: AsyncConnection, limit: int) -> list[tuple[Position, Receipt | None]]:
    """Return the next events, each with its receipt if it is a settlement."""
    rows = await connection.execute(_DUE, (limit,))
    return [((xid, number), Receipt(*order) if order[0] else None) async for xid, number, *order in rows]


async def move(connection: AsyncConnection, position: Position) -> None:
    """Move the cursor behind an event."""
    await connection.execute(_MOVE, position)


async def owner(connection: AsyncConnection, order_id: UUID) -> tuple[str, UUID] | None:
    """Return the customer of an order, and the ID with which it is stored."""
    row: tuple[str, UUID] | None = await (
        await connection.execute(_OWNER, (order_id.bytes[:CONTENT_BYTES],))
    ).fetchone()
    return row
