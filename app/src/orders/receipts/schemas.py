"""The content of a receipt, and its place in the bucket."""

from datetime import datetime
from typing import NamedTuple
from uuid import UUID

MEDIA_TYPE = "application/pdf"


class Receipt(NamedTuple):
    """An order as it was settled. None of this changes later, so a receipt can be written twice."""

    customer_id: str
    order_id: UUID
    settled_at: datetime
    total_cents: int
    currency: str
    lines: list[tuple[str, int, int]]  # SKU, quantity, price of a piece


def key(customer_id: str, order_id: UUID) -> str:
    """Return the name of the object. The prefix keeps an ID such as `..` from being a path."""
    return f"customer-{customer_id}/{order_id}.pdf"
