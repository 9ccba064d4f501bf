"""The SQL statement that processes and stores orders. Repeating it has no further effect."""

from collections.abc import Iterable, Sequence
from datetime import datetime
from typing import NamedTuple
from uuid import UUID

from psycopg import AsyncConnection

from orders.ordering.schemas import Line, Order, OrderMessage, Refusal, State

# One statement, and so one transaction. If orders could each be settled, but together want more of a product than there
# is, the statement leaves them open. They are then processed one by one. A single order is never left open.
#   shelf   Locks the stock. Always in SKU order, to avoid deadlocks between batches.
#   judged  The result of each order on its own.
#   new     Inserts orders. Nothing happens if the content or the Idempotency-Key already exists ...
#   reused  ... The remaining orders either exist with the same content, or are refused because of the reused key.
# The planner has no statistics for `judged`, and expects one row from any condition on it. Joins would become nested
# loops. NOT IN (on columns that are never null) is hashed instead.
SETTLE = """
WITH batch AS (
    SELECT * FROM unnest(%(ids)s::uuid[], %(customers)s::text[], %(keys)s::text[], %(accepted)s::timestamptz[])
        WITH ORDINALITY AS b (id, customer_id, idempotency_key, accepted_at, number)
), line AS (
    SELECT * FROM unnest(%(orders)s::uuid[], %(positions)s::smallint[], %(skus)s::text[], %(quantities)s::integer[])
        AS l (order_id, position, sku, quantity)
), shelf AS MATERIALIZED (
    SELECT sku, quantity FROM stock WHERE sku = ANY (%(products)s::text[]) ORDER BY sku FOR UPDATE
), offer AS MATERIALIZED (
    SELECT p.sku, p.price_cents, p.currency, coalesce(s.quantity, 0) AS available
    FROM product p LEFT JOIN shelf s USING (sku) WHERE p.sku = ANY (%(products)s::text[]) AND p.active
), priced AS MATERIALIZED (
    SELECT l.*, o.price_cents, o.currency, o.available FROM line l LEFT JOIN offer o USING (sku)
), judged AS MATERIALIZED (
    SELECT order_id, sum(quantity * price_cents)::bigint AS total_cents, min(currency) AS currency,
        array_agg(price_cents ORDER BY position) AS prices,
        CASE WHEN bool_or(price_cents IS NULL) THEN 'unknown_product'
             WHEN min(currency) <> max(currency) THEN 'mixed_currencies'
             WHEN bool_or(quantity > available) THEN 'too_little_stock' END AS refusal
    FROM priced GROUP BY order_id
), contested AS MATERIALIZED (
    SELECT sku FROM priced WHERE order_id NOT IN (SELECT order_id FROM judged WHERE refusal IS NOT NULL)
    GROUP BY sku, available HAVING sum(quantity) > available
), left_open AS MATERIALIZED (
    SELECT DISTINCT order_id FROM priced
    WHERE sku IN (SELECT sku FROM contested) AND order_id NOT IN (SELECT order_id FROM judged WHERE refusal IS NOT NULL)
), decided AS MATERIALIZED (
    SELECT b.*, j.refusal, j.total_cents, j.currency FROM batch b JOIN judged j ON j.order_id = b.id
    WHERE b.id NOT IN (SELECT order_id FROM left_open)
), new AS (
    INSERT INTO orders (id, customer_id, idempotency_key, accepted_at, state, refusal, total_cents, currency)
    SELECT id, customer_id, idempotency_key, accepted_at, CASE WHEN refusal IS NULL THEN 'settled' ELSE 'refused' END,
        refusal, CASE WHEN refusal IS NULL THEN total_cents END, CASE WHEN refusal IS NULL THEN currency END
    FROM decided ORDER BY customer_id, idempotency_key, number
    ON CONFLICT DO NOTHING RETURNING id, refusal, total_cents, currency, decided_at
), reused AS (
    INSERT INTO orders (id, customer_id, idempotency_key, accepted_at, state, refusal)
    SELECT id, customer_id, idempotency_key, accepted_at, 'refused', 'key_reused'
    FROM decided WHERE id NOT IN (SELECT id FROM new)
    ON CONFLICT DO NOTHING RETURNING id, refusal, total_cents, currency, decided_at
), written AS MATERIALIZED (
    SELECT * FROM new UNION ALL SELECT * FROM reused
), lines_written AS (
    INSERT INTO order_line (order_id, position, sku, quantity, unit_price_cents)
    SELECT order_id, position, sku, quantity, price_cents FROM priced WHERE order_id IN (SELECT id FROM written)
), taken AS (
    UPDATE stock s SET quantity = s.quantity - t.quantity
    FROM (SELECT sku, sum(quantity) AS quantity FROM priced
          WHERE order_id IN (SELECT id FROM new WHERE refusal IS NULL) GROUP BY sku) t
    WHERE s.sku = t.sku
)
SELECT w.id, w.refusal, w.total_cents, w.currency, w.decided_at, j.prices, false
FROM written w JOIN judged j ON j.order_id = w.id
UNION ALL
SELECT order_id, NULL, NULL, NULL, NULL, NULL, true FROM left_open
"""
# Only batches of up to this many orders are prepared: a kept plan assumes few rows. The number is an estimate.
FEW = 30


class Decision(NamedTuple):
    """The result of an order: a row of the statement."""

    id: UUID
    refusal: str | None
    total_cents: int | None
    currency: str | None
    decided_at: datetime
    prices: list[int | None]  # one for each line; None if the product does not exist
    left_open: bool  # not processed by this statement; the other fields are then empty


async def probe(connection: AsyncConnection) -> None:
    """Check that orders can be processed, by running the statement without any.

    Raises:
        psycopg.Error: the database is unavailable or read-only, or the schema or a permission is missing.
    """
    await connection.execute(SETTLE, _parameters([]))


async def settle(connection: AsyncConnection, messages: Sequence[OrderMessage]) -> list[Decision]:
    """Process and store orders with different contents. Return those that were not processed before.

    The connection must be in autocommit mode.

    Raises:
        psycopg.Error: some orders may have been stored. It is safe to process all of them again.
    """
    decided, left_open = await _run(connection, messages)
    for message in messages:
        if message.id in left_open:
            decided += (await _run(connection, [message]))[0]
    return decided


async def _run(connection: AsyncConnection, messages: Sequence[OrderMessage]) -> tuple[list[Decision], set[UUID]]:
    cursor = await connection.execute(SETTLE, _parameters(messages), prepare=len(messages) <= FEW)
    rows = [Decision(*row) for row in await cursor.fetchall()]
    return [row for row in rows if not row.left_open], {row.id for row in rows if row.left_open}


def _parameters(messages: Sequence[OrderMessage]) -> dict[str, str]:
    identifiers = [str(message.id) for message in messages]
    lines = [
        (identifier, position, sku, quantity)
        for identifier, message in zip(identifiers, messages, strict=True)
        for position, (sku, quantity) in enumerate(message.lines)
    ]
    columns: dict[str, Iterable[object]] = {
        "ids": identifiers,
        "customers": (message.customer_id for message in messages),
        "keys": (message.idempotency_key for message in messages),
        "accepted": (message.accepted_at for message in messages),
        "orders": (line[0] for line in lines),
        "positions": (line[1] for line in lines),
        "skus": (line[2] for line in lines),
        "quantities": (line[3] for line in lines),
        "products": sorted({line[2] for line in lines}),
    }
    return {name: _array(values) for name, values in columns.items()}


def _array(values: Iterable[object]) -> str:
    """Return a PostgreSQL array as text. psycopg checks the type of each element, which takes three times as long."""
    quoted = [str(value).replace("\\", "\\\\").replace('"', '\\"') for value in values]
    return '{"' + '","'.join(quoted) + '"}' if quoted else "{}"


def decided_order(message: OrderMessage, decision: Decision) -> Order:
    """Return the order with its result."""
    return Order(
        id=decision.id,
        state=State.REFUSED if decision.refusal else State.SETTLED,
        refusal=Refusal(decision.refusal) if decision.refusal else None,
        accepted_at=message.accepted_at,
        decided_at=decision.decided_at,
        total_cents=decision.total_cents,
        currency=decision.currency,
        lines=[Line(sku, n, price) for (sku, n), price in zip(message.lines, decision.prices, strict=True)],
    )
