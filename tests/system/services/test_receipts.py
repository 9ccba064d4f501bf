"""A task writes the shop's receipts into a bucket, and only their customers get them (app/docs/operations.md)."""

import uuid
from http import HTTPStatus

import httpx
import pytest

from tests.support import faults, ledger, people, watch
from tests.support.commands import freehold
from tests.support.site import Site
from tests.system.services.declared import Declared

pytestmark = pytest.mark.slow("three minutes", "needs")

SKU = "RECEIPT-1"
# Some runs of the task.
SECONDS = 300


def declare(declared: Declared) -> None:
    ledger.stock_up(declared.site, (SKU,))
    # Earlier tests may have left thousands of orders.
    declared.site.sql(
        "UPDATE relay SET (xid, id) = (SELECT xid, id FROM relay WHERE name = 'events') WHERE name = 'receipts'"
    )
    declared.variables["sample_shop_receipts"] = True


@pytest.fixture
def customer(site: Site, client: httpx.Client) -> httpx.Client:
    assert people.sign_up(client, people.new_user())
    return client


def order(site: Site, customer: httpx.Client, sku: str) -> str:
    """Place an order, and return the path of its receipt."""
    headers = {"Origin": site.url, "Idempotency-Key": uuid.uuid4().hex}
    placed = customer.post("/v1/orders", json={"lines": [{"sku": sku, "quantity": 2}]}, headers=headers)
    return f"{placed.raise_for_status().headers['location']}/receipt"


def receipt(customer: httpx.Client, path: str) -> httpx.Response:
    watch.wait_for(lambda: [] if (found := customer.get(path)).is_success else [found.text], SECONDS)
    return customer.get(path)


def test_a_settled_order_gets_a_receipt_that_only_its_customer_can_read(site: Site, customer: httpx.Client) -> None:
    refused, settled = order(site, customer, "UNKNOWN"), order(site, customer, SKU)
    answer = receipt(customer, settled)
    total = customer.get(settled.removesuffix("/receipt")).json()["total_cents"]
    assert (answer.headers["content-type"], answer.text[:5]) == ("application/pdf", "%PDF-")
    assert [text for text in (SKU, settled.split("/")[-2], f"{total / 100:.2f} EUR") if text not in answer.text] == []
    assert customer.get(refused).status_code == HTTPStatus.NOT_FOUND
    with people.browser(site) as other:
        assert other.get(settled).status_code == HTTPStatus.UNAUTHORIZED
        assert people.sign_up(other, people.new_user())
        assert other.get(settled).status_code == HTTPStatus.NOT_FOUND


def test_a_receipt_follows_after_the_bucket_has_failed(site: Site, customer: httpx.Client) -> None:
    def has_failed() -> list[str]:
        said = site.ask_all(site.groups["app"], "sudo journalctl --since -30s --grep '^orders: The bucket' --quiet")
        return [] if any(isinstance(text, str) and text for text in said.values()) else ["no run has failed"]

    try:
        faults.insist(site, site.groups["data"], "sudo systemctl stop swift-gateway")
        path = order(site, customer, SKU)
        watch.wait_for(has_failed, SECONDS)
    finally:
        faults.insist(site, site.groups["data"], "sudo systemctl start swift-gateway")
    assert SKU in receipt(customer, path).text
    freehold("orders")
