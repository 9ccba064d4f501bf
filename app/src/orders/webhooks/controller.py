"""HTTP interface of webhooks."""

from dataclasses import dataclass
from typing import Annotated, Any, Literal

import msgspec
from litestar import Controller, Request, Response, delete, get, patch, post
from litestar.di import NamedDependency
from litestar.openapi.spec import (
    OpenAPIFormat,
    OpenAPIMediaType,
    OpenAPIType,
    Operation,
    Reference,
    RequestBody,
    Schema,
)
from litestar.params import FromPath, QueryParameter

from orders.access.guards import BEARER
from orders.access.schemas import Access, Caller
from orders.http.problems import problems
from orders.http.request_body import NOT_JSON, parse
from orders.webhooks.schemas import (
    CURSOR_PATTERN,
    MOST_DESCRIPTION,
    MOST_SIGNATURES_SECONDS,
    MOST_URL,
    SIGNATURES_SECONDS,
    TEXT_PATTERN,
    TYPES,
    URL_PATTERN,
    CreatedWebhook,
    Deliveries,
    NewReplay,
    NewWebhook,
    Replayed,
    Secret,
    Webhook,
    WebhookChange,
)
from orders.webhooks.schemas import Webhooks as WebhookList
from orders.webhooks.service import MOST_OF_ONE, Webhooks

_NO_STORE = {"Cache-Control": "no-store"}
_EITHER = Access.CUSTOMER | Access.OPERATOR
_UNKNOWN_CALLER = "The access token or session is missing or invalid."
_NO_ROLE = "The role `customer` or `operator` is required."
_UNKNOWN = "The webhook does not exist, or belongs to somebody else."
_AWAY = "The identity provider's keys are not loaded yet, or the database does not respond."
_AWAY_FOR_CHANGES = f"{_AWAY} Check whether the change was made."
_MALFORMED = "A field is invalid, or `url` is not an allowed target; `errors` says why."
_OFF = "The webhook is switched off."

_NEW, _CHANGE = msgspec.json.Decoder(NewWebhook), msgspec.json.Decoder(WebhookChange)
_REPLAY = msgspec.json.Decoder(NewReplay)

# The handlers decode the bodies themselves, so the OpenAPI document needs these descriptions.
_FIELDS: dict[str, Reference | Schema] = {
    "url": Schema(
        type=OpenAPIType.STRING,
        pattern=URL_PATTERN,
        max_length=MOST_URL,
        description="An `https://` address. All IP addresses of the host must be public. Redirects are not followed.",
    ),
    "types": Schema(
        type=OpenAPIType.ARRAY,
        items=Schema(type=OpenAPIType.STRING, enum=TYPES),
        max_items=len(TYPES),
        description="Types of events to send. Empty: all types.",
    ),
    "description": Schema(type=OpenAPIType.STRING, pattern=TEXT_PATTERN, max_length=MOST_DESCRIPTION),
}
_NEW_SCHEMA = Schema(
    type=OpenAPIType.OBJECT,
    properties=_FIELDS,
    required=["url"],
    additional_properties=False,
    examples=[{"url": "https://hooks.example.com/orders", "types": ["order.shipped"], "description": "My shop"}],
)
_CHANGE_SCHEMA = Schema(
    type=OpenAPIType.OBJECT,
    properties=_FIELDS
    | {"enabled": Schema(type=OpenAPIType.BOOLEAN, description="Switch the webhook on (true) or off (false).")},
    additional_properties=False,
    examples=[{"enabled": True}],
)
_REPLAY_SCHEMA = Schema(
    type=OpenAPIType.OBJECT,
    properties={
        "since": Schema(
            type=OpenAPIType.STRING,
            format=OpenAPIFormat.DATE_TIME,
            description="Send failed events again that happened at or after this time.",
        )
    },
    required=["since"],
    additional_properties=False,
    examples=[{"since": "2026-01-31T00:00:00Z"}],
)


def _body(schema: Schema) -> RequestBody:
    return RequestBody({"application/json": OpenAPIMediaType(schema)}, required=True)


@dataclass
class NewWebhookOperation(Operation):
    """An operation with a new webhook as its body."""

    def __post_init__(self) -> None:
        """Describe the body."""
        self.request_body = _body(_NEW_SCHEMA)


@dataclass
class WebhookChangeOperation(Operation):
    """An operation with the changes to a webhook as its body."""

    def __post_init__(self) -> None:
        """Describe the body."""
        self.request_body = _body(_CHANGE_SCHEMA)


@dataclass
class NewReplayOperation(Operation):
    """An operation whose body selects the deliveries to repeat."""

    def __post_init__(self) -> None:
        """Describe the body."""
        self.request_body = _body(_REPLAY_SCHEMA)


async def _read[T](decoder: msgspec.json.Decoder[T], request: Request[Caller, Any, Any]) -> T:
    return parse(decoder, request.headers, await request.body())


class WebhookController(Controller):
    """Webhooks and their deliveries."""

    path = "/v1/webhooks"
    tags = ["Webhooks"]

    @get(
        access=_EITHER,
        security=BEARER,
        operation_id="ListWebhooks",
        summary="List your webhooks",
        responses=problems(s401=_UNKNOWN_CALLER, s403=_NO_ROLE, s503=_AWAY),
    )
    async def list_webhooks(
        self, caller: NamedDependency[Caller], webhooks: NamedDependency[Webhooks]
    ) -> Response[WebhookList]:
        """Return your webhooks. All operators share theirs."""
        return Response(WebhookList(await webhooks.all(caller)), headers=_NO_STORE)

    @post(
        access=_EITHER,
        security=BEARER,
        operation_id="CreateWebhook",
        summary="Create a webhook",
        operation_class=NewWebhookOperation,
        responses=problems(
            s400=_MALFORMED,
            s401=_UNKNOWN_CALLER,
            s403=_NO_ROLE,
            s409=f"You already have {MOST_OF_ONE} webhooks.",
            s413="The body is too large.",
            s415=NOT_JSON,
            s503=_AWAY_FOR_CHANGES,
        ),
    )
    async def create_webhook(
        self, request: Request[Caller, Any, Any], caller: NamedDependency[Caller], webhooks: NamedDependency[Webhooks]
    ) -> Response[CreatedWebhook]:
        """Send new events of your orders to an address. Operators get the events of all orders.

        Only this response contains the secret that signs them.
        """
        made = await webhooks.create(caller, await _read(_NEW, request))
        return Response(made, headers={"Location": f"/v1/webhooks/{made.id}", **_NO_STORE})

    @get(
        "/{webhook_id:str}",
        access=_EITHER,
        security=BEARER,
        operation_id="GetWebhook",
        summary="Show a webhook",
        responses=problems(s401=_UNKNOWN_CALLER, s403=_NO_ROLE, s404=_UNKNOWN, s503=_AWAY),
    )
    async def get_webhook(
        self, caller: NamedDependency[Caller], webhooks: NamedDependency[Webhooks], webhook_id: FromPath[str]
    ) -> Response[Webhook]:
        """Return a webhook. It shows since when it fails, and why it was switched off."""
        return Response(await webhooks.get(caller, webhook_id), headers=_NO_STORE)

    @patch(
        "/{webhook_id:str}",
        access=_EITHER,
        security=BEARER,
        operation_id="ChangeWebhook",
        summary="Change a webhook, or switch it on or off",
        operation_class=WebhookChangeOperation,
        responses=problems(
            s400=_MALFORMED,
            s401=_UNKNOWN_CALLER,
            s403=_NO_ROLE,
            s404=_UNKNOWN,
            s413="The body is too large.",
            s415=NOT_JSON,
            s503=_AWAY_FOR_CHANGES,
        ),
    )
    async def change_webhook(
        self,
        request: Request[Caller, Any, Any],
        caller: NamedDependency[Caller],
        webhooks: NamedDependency[Webhooks],
        webhook_id: FromPath[str],
    ) -> Response[Webhook]:
        """Change the given fields. `"enabled": true` switches the webhook on again, whatever switched it off."""
        return Response(await webhooks.change(caller, webhook_id, await _read(_CHANGE, request)), headers=_NO_STORE)

    @delete(
        "/{webhook_id:str}",
        access=_EITHER,
        security=BEARER,
        operation_id="DeleteWebhook",
        summary="Delete a webhook",
        responses=problems(s401=_UNKNOWN_CALLER, s403=_NO_ROLE, s404=_UNKNOWN, s503=_AWAY_FOR_CHANGES),
    )
    async def delete_webhook(
        self, caller: NamedDependency[Caller], webhooks: NamedDependency[Webhooks], webhook_id: FromPath[str]
    ) -> None:
        """Delete a webhook. Its deliveries can no longer be listed."""
        await webhooks.delete(caller, webhook_id)

    @post(
        "/{webhook_id:str}/secret",
        access=_EITHER,
        security=BEARER,
        operation_id="RotateWebhookSecret",
        summary="Create a new secret",
        status_code=200,
        responses=problems(
            s400="A parameter is invalid; `errors` names it.",
            s401=_UNKNOWN_CALLER,
            s403=_NO_ROLE,
            s404=_UNKNOWN,
            s503=_AWAY_FOR_CHANGES,
        ),
    )
    async def rotate_secret(
        self,
        caller: NamedDependency[Caller],
        webhooks: NamedDependency[Webhooks],
        webhook_id: FromPath[str],
        overlap_seconds: Annotated[
            int,
            QueryParameter(
                ge=0,
                le=MOST_SIGNATURES_SECONDS,
                description="How long the old secret also signs. Use 0 if somebody else knows it.",
            ),
        ] = SIGNATURES_SECONDS,
    ) -> Response[Secret]:
        """Replace the secret of a webhook. Only this response contains the new one.

        Until the old secret expires, events have two signatures, the new one first.
        """
        return Response(await webhooks.rotate(caller, webhook_id, overlap_seconds), headers=_NO_STORE)

    @get(
        "/{webhook_id:str}/deliveries",
        access=_EITHER,
        security=BEARER,
        operation_id="ListWebhookDeliveries",
        summary="List the deliveries of a webhook",
        responses=problems(
            s400="A parameter is invalid; `errors` names it.",
            s401=_UNKNOWN_CALLER,
            s403=_NO_ROLE,
            s404=_UNKNOWN,
            s503=_AWAY,
        ),
    )
    async def list_deliveries(
        self,
        *,
        caller: NamedDependency[Caller],
        webhooks: NamedDependency[Webhooks],
        webhook_id: FromPath[str],
        wanted: Annotated[
            Literal["pending", "delivered", "failed"] | None,
            QueryParameter(name="state", description="State of the deliveries."),
        ] = None,
        after: Annotated[
            str, QueryParameter(pattern=CURSOR_PATTERN, description="`next` of the previous page. Default: first page.")
        ] = "",
        limit: Annotated[int, QueryParameter(ge=1, le=200)] = 50,
    ) -> Response[Deliveries]:
        """Return sent and waiting deliveries with their attempts, newest event first."""
        found = await webhooks.deliveries(caller, webhook_id, state=wanted, after=after, limit=limit)
        return Response(found, headers=_NO_STORE)

    @post(
        "/{webhook_id:str}/deliveries/{event_id:str}/replay",
        access=_EITHER,
        security=BEARER,
        operation_id="ReplayWebhookDelivery",
        summary="Send an event again",
        status_code=202,
        responses=problems(
            s401=_UNKNOWN_CALLER,
            s403=_NO_ROLE,
            s404="The webhook or delivery does not exist, or belongs to somebody else.",
            s409=_OFF,
            s503=_AWAY_FOR_CHANGES,
        ),
    )
    async def replay_delivery(
        self,
        caller: NamedDependency[Caller],
        webhooks: NamedDependency[Webhooks],
        webhook_id: FromPath[str],
        event_id: FromPath[str],
    ) -> Response[Replayed]:
        """Send an event again within about ten seconds, even if it was delivered. It has the same `webhook-id`."""
        return Response(await webhooks.replay(caller, webhook_id, event_id), headers=_NO_STORE)

    @post(
        "/{webhook_id:str}/replay",
        access=_EITHER,
        security=BEARER,
        operation_id="ReplayWebhook",
        summary="Send all failed events again",
        operation_class=NewReplayOperation,
        status_code=202,
        responses=problems(
            s400="A field is invalid; `errors` names it.",
            s401=_UNKNOWN_CALLER,
            s403=_NO_ROLE,
            s404=_UNKNOWN,
            s409=_OFF,
            s413="The body is too large.",
            s415=NOT_JSON,
            s503=_AWAY_FOR_CHANGES,
        ),
    )
    async def replay_webhook(
        self,
        request: Request[Caller, Any, Any],
        caller: NamedDependency[Caller],
        webhooks: NamedDependency[Webhooks],
        webhook_id: FromPath[str],
    ) -> Response[Replayed]:
        """Send failed events again, from a given time on, within about ten seconds.

        One request selects up to a thousand events. If `more` is true, send it again.
        """
        replay = await _read(_REPLAY, request)
        return Response(await webhooks.replay_since(caller, webhook_id, replay.since), headers=_NO_STORE)
