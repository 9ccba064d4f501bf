"""HTTP interface of orders."""

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import Annotated, Any, Literal

import msgspec
from litestar import Controller, Request, Response, get, post
from litestar.di import NamedDependency
from litestar.openapi.datastructures import ResponseSpec
from litestar.openapi.spec import OpenAPIMediaType, OpenAPIType, Operation, RequestBody, Schema
from litestar.params import FromPath, HeaderParameter, QueryParameter

from orders.access.guards import BEARER
from orders.access.schemas import Access, Caller
from orders.http.errors import BadRequestError
from orders.http.problems import problems
from orders.http.request_body import NOT_JSON, parse
from orders.http.responses import Frequent, Ready
from orders.ordering.schemas import (
    CURSOR_PATTERN,
    CUSTOMER_PATTERN,
    KEY_PATTERN,
    MOST_LINES,
    MOST_PIECES,
    SKU_PATTERN,
    Accepted,
    FoundPage,
    NewOrder,
    Order,
    OrderPage,
    State,
)
from orders.ordering.service import Orders

MOST_BYTES = 16384
_NO_STORE = {"Cache-Control": "no-store"}
_JSON = {**_NO_STORE, "Content-Type": "application/json"}
_NO_OPERATOR = "The role `operator` is required."
_NO_ROLE = "The role `customer` or `operator` is required."
_UNKNOWN_CALLER = "The access token or session is missing or invalid."
_KEYS_UNKNOWN = "The identity provider's keys are not loaded yet"

Decided = Literal["settled", "refused", "shipped", "delivered", "cancelled"]

_DECODER = msgspec.json.Decoder(NewOrder)
_ENCODER = msgspec.json.Encoder()


# The handler decodes the body itself, so the OpenAPI document needs this description. Tests compare the two.
_LINE_SCHEMA = Schema(
    type=OpenAPIType.OBJECT,
    properties={
        "sku": Schema(type=OpenAPIType.STRING, pattern=SKU_PATTERN),
        "quantity": Schema(type=OpenAPIType.INTEGER, minimum=1, maximum=MOST_PIECES),
    },
    required=["sku", "quantity"],
    additional_properties=False,
)
_NEW_ORDER_SCHEMA = Schema(
    type=OpenAPIType.OBJECT,
    properties={
        "lines": Schema(
            type=OpenAPIType.ARRAY,
            items=_LINE_SCHEMA,
            min_items=1,
            max_items=MOST_LINES,
            description="The ordered products, each only once.",
        )
    },
    required=["lines"],
    additional_properties=False,
    examples=[{"lines": [{"sku": "P-00001", "quantity": 2}]}],
)


@dataclass
class NewOrderOperation(Operation):
    """An operation with a new order as its body."""

    def __post_init__(self) -> None:
        """Describe the body."""
        self.request_body = RequestBody({"application/json": OpenAPIMediaType(_NEW_ORDER_SCHEMA)}, required=True)


def parse_order(headers: Mapping[str, str], body: bytes) -> NewOrder:
    """Return the order in a body.

    Raises:
        MediaTypeError: the body is compressed, or not declared as JSON.
        BadRequestError: a field is wrong; the error names it.
    """
    order = parse(_DECODER, headers, body)
    seen: set[str] = set()
    for number, line in enumerate(order.lines):
        if line.sku in seen:
            raise BadRequestError(f"lines[{number}].sku", f"{line.sku} is already in the order")
        seen.add(line.sku)
    return order


def _changes(s403: str, before: str) -> dict[int, ResponseSpec]:
    """Describe the errors of a route that changes the state of an order."""
    return problems(
        s401=_UNKNOWN_CALLER,
        s403=s403,
        s404="The order does not exist, or belongs to another customer.",
        s409=f"The order is not {before}; `detail` contains its state.",
        s503=f"{_KEYS_UNKNOWN}, or the database does not respond. Check whether the order was changed.",
    )


def _found(content: bytes) -> Ready[Any]:
    return Ready(content, status_code=200, headers=_JSON)


def _changed(content: Any) -> Response[Order]:  # noqa: ANN401
    return Response(content, media_type="application/json", headers=_NO_STORE)


class OrderController(Controller):
    """Orders."""

    path = "/v1/orders"
    tags = ["Orders"]

    @Frequent(
        http_method="POST",
        access=Access.CUSTOMER,
        security=BEARER,
        operation_id="PlaceOrder",
        summary="Place an order",
        operation_class=NewOrderOperation,
        status_code=202,
        request_max_body_size=MOST_BYTES,
        responses=problems(
            s400="A field or a header is missing or invalid; `errors` names it.",
            s401=_UNKNOWN_CALLER,
            s403="The role `customer` is required.",
            s409="The `Idempotency-Key` was used with another body.",
            s413="The body is too large.",
            s415=NOT_JSON,
            s503=f"{_KEYS_UNKNOWN}, or the order could not be queued. Send it again with the same `Idempotency-Key`.",
        ),
    )
    async def place_order(
        self,
        # The user comes from the request: another dependency would make Litestar start a task group.
        request: Request[Caller, Any, Any],
        orders: NamedDependency[Orders],
        idempotency_key: Annotated[
            str,
            HeaderParameter(
                name="Idempotency-Key",
                pattern=KEY_PATTERN,
                description="A text that you choose, new for each order. Repeat it if you send the same order again.",
            ),
        ],
    ) -> Ready[Accepted]:
        """Accept an order into the queue. It is settled or refused soon after; `Location` is its address.

        You can send the same order again with the same `Idempotency-Key`. It counts once.
        """
        order = parse_order(request.headers, await request.body())
        identifier = await orders.place(request.user.subject, idempotency_key, order)
        headers = {"Location": f"/v1/orders/{identifier}", **_JSON}
        return Ready(_ENCODER.encode(Accepted(identifier)), status_code=202, headers=headers)

    @Frequent(
        http_method="GET",
        access=Access.CUSTOMER,
        security=BEARER,
        operation_id="ListOrders",
        summary="List your orders",
        responses=problems(
            s400="A parameter is invalid; `errors` names it.",
            s401=_UNKNOWN_CALLER,
            s403="The role `customer` is required.",
            s503=f"{_KEYS_UNKNOWN}, or the database does not respond.",
        ),
    )
    async def list_orders(
        self,
        request: Request[Caller, Any, Any],
        orders: NamedDependency[Orders],
        after: Annotated[
            str, QueryParameter(pattern=CURSOR_PATTERN, description="`next` of the previous page. Default: first page.")
        ] = "",
        limit: Annotated[int, QueryParameter(ge=1, le=200)] = 50,
    ) -> Ready[OrderPage]:
        """Return your processed orders, newest first. Orders that are still queued are not included."""
        return _found(await orders.page(request.user.subject, after=after, limit=limit))

    @get(
        "/search",
        access=Access.OPERATOR,
        security=BEARER,
        operation_id="SearchOrders",
        summary="Search orders of all customers",
        responses=problems(
            s400="A parameter is invalid, or both `customer` and `state` are missing; `errors` names it.",
            s401=_UNKNOWN_CALLER,
            s403=_NO_OPERATOR,
            s503=f"{_KEYS_UNKNOWN}, or the database does not respond.",
        ),
    )
    async def search_orders(
        self,
        *,
        orders: NamedDependency[Orders],
        customer: Annotated[str | None, QueryParameter(pattern=CUSTOMER_PATTERN, description="Customer ID.")] = None,
        decided: Annotated[Decided | None, QueryParameter(name="state", description="State of the orders.")] = None,
        since: Annotated[
            datetime | None, QueryParameter(description="Only orders accepted since this time, with time zone.")
        ] = None,
        after: Annotated[
            str, QueryParameter(pattern=CURSOR_PATTERN, description="`next` of the previous page. Default: first page.")
        ] = "",
        limit: Annotated[int, QueryParameter(ge=1, le=200)] = 50,
    ) -> Response[FoundPage]:
        """Return processed orders of a customer, or in a state, or both; newest first."""
        state = State(decided) if decided else None
        content: Any = await orders.search(customer_id=customer, state=state, since=since, after=after, limit=limit)
        return Response(content, media_type="application/json", headers=_NO_STORE)

    @Frequent(
        "/{order_id:str}",
        http_method="GET",
        access=Access.CUSTOMER | Access.OPERATOR,
        security=BEARER,
        operation_id="GetOrder",
        summary="Show an order",
        responses=problems(
            s401=_UNKNOWN_CALLER,
            s403=_NO_ROLE,
            s404="The order does not exist, or belongs to another customer.",
            s503=f"{_KEYS_UNKNOWN}, or the database does not respond.",
        ),
    )
    async def get_order(
        self, request: Request[Caller, Any, Any], orders: NamedDependency[Orders], order_id: FromPath[str]
    ) -> Ready[Order]:
        """Return an order with its state, and the reason if it was refused. Customers see only their own orders.

        While an order is queued, only its state `accepted` is shown, to anyone who has its ID. The ID cannot be
        guessed.
        """
        caller = request.user
        return _found(await orders.find(order_id, None if Access.OPERATOR in caller.roles else caller.subject))

    @post(
        "/{order_id:str}/cancellation",
        access=Access.CUSTOMER | Access.OPERATOR,
        security=BEARER,
        operation_id="CancelOrder",
        summary="Cancel an order",
        status_code=200,
        responses=_changes(_NO_ROLE, "settled"),
    )
    async def cancel_order(
        self, caller: NamedDependency[Caller], orders: NamedDependency[Orders], order_id: FromPath[str]
    ) -> Response[Order]:
        """Cancel a settled order. The pieces return to the stock, and the amount to the customer's account.

        Customers can cancel only their own orders. Repeating the request does no harm.
        """
        customer = None if Access.OPERATOR in caller.roles else caller.subject
        return _changed(await orders.change(order_id, State.CANCELLED, caller=caller.subject, customer_id=customer))

    @post(
        "/{order_id:str}/shipment",
        access=Access.OPERATOR,
        security=BEARER,
        operation_id="ShipOrder",
        summary="Mark an order as shipped",
        status_code=200,
        responses=_changes(_NO_OPERATOR, "settled"),
    )
    async def ship_order(
        self, caller: NamedDependency[Caller], orders: NamedDependency[Orders], order_id: FromPath[str]
    ) -> Response[Order]:
        """Mark a settled order as shipped. Repeating the request does no harm."""
        return _changed(await orders.change(order_id, State.SHIPPED, caller=caller.subject, customer_id=None))

    @post(
        "/{order_id:str}/delivery",
        access=Access.OPERATOR,
        security=BEARER,
        operation_id="DeliverOrder",
        summary="Mark an order as delivered",
        status_code=200,
        responses=_changes(_NO_OPERATOR, "shipped"),
    )
    async def deliver_order(
        self, caller: NamedDependency[Caller], orders: NamedDependency[Orders], order_id: FromPath[str]
    ) -> Response[Order]:
        """Mark a shipped order as delivered. Repeating the request does no harm."""
        return _changed(await orders.change(order_id, State.DELIVERED, caller=caller.subject, customer_id=None))
