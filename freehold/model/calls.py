"""The key `calls` of a service: the other services that its containers reach by name (docs/deploy/compose.md)."""

from collections.abc import Mapping

from freehold.model import forms
from freehold.model.forms import Form

# A container reaches the service with the number N at PREFIX.NETWORK.N. No service has this network.
NETWORK = 255
HOST_NAME = forms.text(r"(?!localhost$)[A-Za-z0-9][A-Za-z0-9_.-]{0,62}", "")


def _calls(given: object) -> dict[str, str]:
    pairs = given.items() if isinstance(given, Mapping) else ((one, one) for one in forms.as_list(given))
    return {HOST_NAME.read(host).lower(): forms.NAME.read(service) for host, service in pairs}


CALLS = Form(
    _calls,
    "a list of services such as [api], or host names with their services, such as {db: shop-mariadb}",
    schema={"type": ["array", "object", "string"]},
)
