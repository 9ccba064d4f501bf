"""Completes Litestar's OpenAPI document with what Litestar does not derive from the handlers."""

import inspect
from typing import Any

from litestar import Litestar, Request
from litestar.openapi.plugins import JsonRenderPlugin
from litestar.routes import HTTPRoute

from orders.customers.schemas import CUSTOMER_PATTERN
from orders.ledger.schemas import ACCOUNT_PATTERN
from orders.ordering.schemas import SKU_PATTERN

# In Python, `$` also matches before a final newline. In the document's regular expressions it does not.
_NO_LINES_END = r"(?!\n)"
_PATTERNS = {
    "sku": SKU_PATTERN,
    "customer_id": CUSTOMER_PATTERN,
    "account": ACCOUNT_PATTERN,
    "order_id": "^[0-9A-Fa-f]{8}(-[0-9A-Fa-f]{4}){3}-[0-9A-Fa-f]{12}$",
    "If-Match": r'^(\*|(W/)?"[!#-~]*"(, (W/)?"[!#-~]*")*)$',
}
_CREATE = r"^\*$"  # the only value of If-None-Match that a change accepts
# Litestar omits a minimum of 0.
_FROM_0_ON = {"last_event_id", "Last-Event-ID"}


class DocumentPlugin(JsonRenderPlugin):
    """Renders the document, and completes it at the first request."""

    def render(self, request: Request[Any, Any, Any], openapi_schema: dict[str, Any]) -> bytes:
        """Return the document as JSON."""
        finish(openapi_schema)
        return super().render(request, openapi_schema)


def finish(document: dict[str, Any]) -> None:
    """Add what a document lacks. Calling it again changes nothing."""
    for item in document["paths"].values():
        for method, operation in item.items():
            for parameter in operation.get("parameters", ()):
                name = parameter["name"]
                parameter["schema"] = schema = _without_null(parameter["schema"])
                if name in _PATTERNS:
                    schema["pattern"] = _PATTERNS[name]
                elif name == "If-None-Match" and method == "put":
                    schema["pattern"] = _CREATE
                elif name in _FROM_0_ON:
                    schema["minimum"] = 0
            operation["responses"].get("204", {}).pop("content", None)
    _shorten_patterns(document)


def _without_null(schema: dict[str, Any]) -> dict[str, Any]:
    """Return a parameter's schema without `null`: in a text parameter, "null" is a text like any other."""
    choices = [choice for choice in schema.get("oneOf", ()) if choice != {"type": "null"}]
    if choices != [{"type": "string"}]:
        return schema
    return {**{key: value for key, value in schema.items() if key != "oneOf"}, "type": "string"}


def _shorten_patterns(part: object) -> None:
    if isinstance(part, dict):
        if isinstance(pattern := part.get("pattern"), str):
            part["pattern"] = pattern.removesuffix(_NO_LINES_END)
        for value in part.values():
            _shorten_patterns(value)
    elif isinstance(part, list):
        for value in part:
            _shorten_patterns(value)


def name_all_methods(app: Litestar) -> None:
    """Make OPTIONS list all methods of a path. Litestar's handler only knows those that were registered first."""
    for route in app.routes:
        if isinstance(route, HTTPRoute):
            for handler in route.route_handlers:
                first = inspect.getclosurevars(handler.fn).nonlocals.get("self")
                if handler.http_methods == {"OPTIONS"} and isinstance(first, HTTPRoute):
                    first.methods = route.methods
