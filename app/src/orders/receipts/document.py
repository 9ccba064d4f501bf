"""A receipt as PDF. It has no name or address, because the bucket is not encrypted."""

import io
from datetime import UTC

import pydyf

from orders.http.money import written
from orders.receipts.schemas import Receipt

# A4, in points.
_WIDTH, _HEIGHT, _MARGIN, _FONT, _LEADING, _ROWS = 595, 842, 60, 10, 14, 50


def _rows(receipt: Receipt) -> list[str]:
    def amount(text: str, cents: int) -> str:
        return f"{text:<48}{written(cents, receipt.currency):>28}"

    settled = f"Settled {receipt.settled_at.astimezone(UTC):%Y-%m-%d %H:%M} UTC"
    rows = ["Receipt", f"Order {receipt.order_id}", settled, ""]
    for sku, quantity, price in receipt.lines:
        rows += [sku, amount(f"  {quantity} x {written(price, receipt.currency)}", quantity * price)]
    return [*rows, "", amount("Total", receipt.total_cents)]


def render(receipt: Receipt) -> bytes:
    """Return the file."""
    document, rows, file = pydyf.PDF(), _rows(receipt), io.BytesIO()
    font = pydyf.Dictionary({"Type": "/Font", "Subtype": "/Type1", "BaseFont": "/Courier"})
    document.add_object(font)
    page = {
        "Type": "/Page",
        "Parent": document.pages.reference,
        "MediaBox": pydyf.Array([0, 0, _WIDTH, _HEIGHT]),
        "Resources": pydyf.Dictionary({"Font": pydyf.Dictionary({"text": font.reference})}),
    }
    for start in range(0, len(rows), _ROWS):
        text = pydyf.Stream()
        text.begin_text()
        text.set_font_size("text", _FONT)
        text.move_text_to(_MARGIN, _HEIGHT - _MARGIN)
        for row in rows[start : start + _ROWS]:
            text.show_text_string(row)
            text.move_text_to(0, -_LEADING)
        text.end_text()
        document.add_object(text)
        document.add_page(pydyf.Dictionary(page | {"Contents": text.reference}))
    document.write(file)
    return file.getvalue()
