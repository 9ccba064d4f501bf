"""An access token, as a machine gets one: by its secret, from the identity provider, through the edge."""

from __future__ import annotations

import json
import ssl
import urllib.error
import urllib.parse
from pathlib import Path

from freehold.controller import playbooks, site_proxy
from freehold.controller.hints import hint
from freehold.errors import UserError


class TokenError(UserError):
    """The identity provider gave no token; the message says why."""


def access_token(inventory: str) -> str:
    """Return an access token of the client `smoke`, which may place orders; it is valid for some minutes.

    Raises:
        TokenError: the identity provider does not answer, or refuses.
    """
    names = ("topology_issuer", "topology_state_dir", "keycloak_smoke_secret", "topology_application")
    found = playbooks.first(inventory, "identity", *names)
    if not found["topology_application"]:
        raise TokenError(f"This token is for the sample shop, and sample_shop_enabled is false in {inventory}.")
    authority = Path(found["topology_state_dir"], "pki", "ca.crt")
    with site_proxy.proxy(inventory, found["topology_issuer"]) as proxy:
        return request(found["topology_issuer"], authority, "smoke", found["keycloak_smoke_secret"], proxy)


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
        raise TokenError(f"{address}: {error.code} {error.read().decode(errors='replace')[:200]}") from error
    except OSError as error:
        raise TokenError(f"{address}: {error}. `{hint('logs', service='keycloak')}` may show why.") from error
