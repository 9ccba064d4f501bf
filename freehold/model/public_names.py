"""Which host names get a certificate of a public authority (docs/deploy/domains.md)."""

import re
from collections.abc import Iterable, Mapping
from typing import Any
from urllib.parse import urlsplit

from freehold.model.forms import is_true
from freehold.model.routes import is_wildcard, wildcard_of

# What `missing_certificate` needs of an edge host.
VARIABLES = (
    *("topology_url", "topology_operators_url", "topology_is_public", "haproxy_certificate"),
    *("haproxy_acme", "haproxy_acme_routes", "haproxy_acme_names", "haproxy_acme_dns"),
)
_NAME = r"(\*\.)?([a-z0-9]([a-z0-9-]*[a-z0-9])?\.)+[a-z]([a-z0-9-]*[a-z0-9])?"
_RESERVED = (".example", ".home.arpa", ".internal", ".invalid", ".local", ".localhost", ".test")


def _is_public(name: str) -> bool:
    return bool(re.fullmatch(_NAME, name)) and not name.endswith(_RESERVED)


def acme_names(others: Iterable[str], urls: Iterable[str], *, acme: object, routes: object, dns: object) -> list[str]:
    """Return the default of `haproxy_acme_names`, for the names of routes and redirects and the platform's `urls`.

    The other arguments are the variables haproxy_acme, haproxy_acme_routes and haproxy_acme_dns.
    """
    own = [urlsplit(url).hostname or "" for url in urls]
    names = [name for name in map(str.lower, others) if name not in own and (dns or not is_wildcard(name))]
    names = own * is_true(acme) + [name for name in names if _is_public(name) or not is_true(routes)]
    # An authority refuses a name next to its wildcard.
    return [name for name in dict.fromkeys(names) if is_wildcard(name) or wildcard_of(name) not in names]


def users_names(hosts: Iterable[str], domain: str) -> list[str]:
    """Return the names of routes that the internal CA certifies for the edge. None can be that of a platform's host."""
    names = {name for name in map(str.lower, hosts) if re.fullmatch(_NAME, name)}
    return sorted(name for name in names if not f".{name}".endswith(f".{domain}"))


def missing_certificate(host: str, variables: Mapping[str, Any]) -> str:
    """Return why the `host` of a route gets no public certificate, and which line is missing; empty if it gets one.

    `variables` are the VARIABLES of an edge host as the inventory has them, with an empty text for one that it lacks.
    """
    name, listed = host.lower(), variables.get("haproxy_acme_names")
    own = [urlsplit(variables.get(key) or "").hostname for key in ("topology_url", "topology_operators_url")]
    routes, needed = variables.get("haproxy_acme_routes", ""), []
    if variables.get("haproxy_certificate"):
        return f"{name} gets your own certificate: check that the file in `haproxy_certificate` has this name"
    if not _is_public(name):
        return f"{name} gets no certificate that browsers trust, because it is no name of the public DNS"
    if not is_true(variables.get("haproxy_acme")):
        if name in own:
            needed.append("add `haproxy_acme: true`")
        elif not is_true(variables.get("topology_is_public") if routes == "" else routes):
            needed.append("add `haproxy_acme_routes: true`")
    if listed and not {name, wildcard_of(name)} & set(listed):
        needed.append("add the name to `haproxy_acme_names`")
    if is_wildcard(name) and not variables.get("haproxy_acme_dns"):
        needed.append("name your DNS provider in `haproxy_acme_dns`, because a wildcard needs DNS validation")
    if not needed:
        return ""
    return (
        f"{name} gets no certificate that browsers trust. In the inventory, {', and '.join(needed)} "
        "(docs/deploy/domains.md)"
    )
