"""The document of a receipt. tests/system/services/test_receipts.py runs the task with the platform's bucket."""

import io
from datetime import datetime
from uuid import uuid4

import pytest
from pypdf import PdfReader

from orders.receipts.document import render
from orders.receipts.schemas import Receipt


@pytest.mark.parametrize(("currency", "total"), [("EUR", "3015.00"), ("JPY", "301500"), ("KWD", "301.500")])
def test_the_longest_order_is_readable_with_the_digits_of_its_currency(currency: str, total: str) -> None:
    lines = [(f"{number:064}", 3, 1005) for number in range(100)]
    receipt = Receipt("c", uuid4(), datetime.fromisoformat("2027-01-05T00:30+01:00"), 301500, currency, lines)
    pages = PdfReader(io.BytesIO(render(receipt)), strict=True).pages
    text = " ".join(word for page in pages for word in page.extract_text().split())
    assert text.startswith(f"Receipt Order {receipt.order_id} Settled 2027-01-04 23:30 UTC")
    assert [sku for sku, _, _ in lines if f"{sku} 3 x " not in text] == []
    assert text.endswith(f"Total {total} {currency}")
