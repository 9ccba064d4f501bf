"""An access token, as a machine gets one: by its secret, from the identity provider, through the edge."""

import json
import ssl
import urllib.error
import urllib.parse
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from freehold.errors import UserError
from freehold.inventory import vault_secrets
from freehold.inventory.inventory_cache import Part, Variables, first_with, on_first
from freehold.running import site_proxy
from freehold.terminal.hints import hint

SECRET = "keycloak_smoke_secret"  # noqa: S105  (the name of a variable)


class TokenError(UserError):
    """The identity provider gave no token; the message says why."""


def _identity_host(hosts: Variables) -> Mapping[str, Any]:
    return first_with(hosts, "resolved_issuer", "identity")


def _issuer(hosts: Variables) -> dict[str, Any]:
    found = _identity_host(hosts)
    authority = Path(found["topology_state_dir"], "pki", "ca.crt")
    return {
        "url": found["resolved_issuer"],
        "authority": str(authority),
        "has_shop": bool(found["topology_application"]),
    }


ISSUER = Part(
    "issuer",
    ("resolved_issuer", "topology_state_dir", "topology_application", SECRET),
    _issuer,
    given={"resolved_issuer": on_first("identity", "topology_issuer")},
)


def access_token(inventory: str) -> str:
    """Return an access token of the client `smoke`, which may place orders; it is valid for some minutes.

    Raises:
        TokenError: the identity provider does not answer, or refuses.
    """
    issuer, secret = vault_secrets.read(
        inventory, ISSUER, lambda hosts: _identity_host(hosts)[SECRET], lambda _, vault: vault.get(SECRET, "")
    )
    if not issuer["has_shop"]:
        raise TokenError(f"This token is for the sample shop, and sample_shop_enabled is false in {inventory}.")
    with site_proxy.proxy(inventory, issuer["url"]) as proxy:
        return request(issuer["url"], Path(issuer["authority"]), "smoke", secret, proxy)


def trust(authority: Path) -> ssl.SSLContext:
    """Return a TLS context for the edge: it accepts certificates of the environment's own CA and of public ones."""
    context = ssl.create_default_context()
    context.load_verify_locations(authority)
    return context


def request(issuer: str, authority: Path, client: str, secret: str, proxy: str = "") -> str:
    """Return an access token of a client that is a machine. `proxy` is that of `site_proxy`.

    Raises:
        TokenError: the identity provider does not answer, or refuses.
    """
    form = {"grant_type": "client_credentials", "client_id": client, "client_secret": secret}
    address = f"{issuer}/protocol/openid-connect/token"
    try:
        with site_proxy.request(address, trust(authority), proxy, urllib.parse.urlencode(form).encode()) as answer:
            return str(json.load(answer)["access_token"])
    except urllib.error.HTTPError as error:
        with error:
            raise TokenError(f"{address}: {error.code} {error.read().decode(errors='replace')[:200]}") from error
    except OSError as error:
        raise TokenError(f"{address}: {error}. `{hint('logs', 'keycloak')}` may show why.") from error
