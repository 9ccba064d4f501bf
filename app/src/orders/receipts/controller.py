"""HTTP interface of receipts."""

from litestar import Controller, Response, get
from litestar.di import NamedDependency
from litestar.params import FromPath

from orders.access.guards import BEARER
from orders.access.schemas import Access, Caller
from orders.http.errors import NotFoundError
from orders.http.problems import problems
from orders.ordering.identity import Identities
from orders.receipts import repository
from orders.receipts.schemas import MEDIA_TYPE, key
from orders.stores.bucket import Bucket
from orders.stores.postgres import Database


class ReceiptController(Controller):
    """Receipts of settled orders."""

    tags = ["Orders"]

    @get(
        "/v1/orders/{order_id:str}/receipt",
        access=Access.CUSTOMER | Access.OPERATOR,
        security=BEARER,
        operation_id="GetReceipt",
        summary="Download the receipt of an order",
        media_type=MEDIA_TYPE,
        responses=problems(
            s401="The access token or session is missing or invalid.",
            s403="The role `customer` or `operator` is required.",
            s404="The order has no receipt yet, does not exist, or belongs to another customer.",
            s503="The identity provider's keys are not loaded yet, or the database or the bucket does not respond.",
        ),
    )
    async def get_receipt(
        self,
        caller: NamedDependency[Caller],
        identities: NamedDependency[Identities],
        database: NamedDependency[Database],
        bucket: NamedDependency[Bucket | None],
        order_id: FromPath[str],
    ) -> Response[bytes]:
        """Return the receipt as PDF. If the shop writes receipts, it exists about a minute after the settlement."""
        if bucket is None:
            raise NotFoundError("This shop writes no receipts.")
        identifier = identities.parse(order_id)
        stored = (
            await database.read(lambda connection: repository.owner(connection, identifier)) if identifier else None
        )
        may_read = stored and (stored[0] == caller.subject or Access.OPERATOR in caller.roles)
        if not (stored and may_read and (content := await bucket.get(key(*stored)))):
            raise NotFoundError("You have no receipt of this order.")
        return Response(content, media_type=MEDIA_TYPE, headers={"Cache-Control": "no-store"})
