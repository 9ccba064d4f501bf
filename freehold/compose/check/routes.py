"""Whether a route takes requests from another one, in the order of freehold/model/edge.py."""

from collections.abc import Mapping
from typing import Any

from freehold.model.routes import wildcard_of


def match(route: Mapping[str, Any]) -> tuple[str, str, bool, str, str]:
    """Return `host`, `path`, `exact`, `end` and `method` as the edge compares them."""
    host, path, end, method = (str(route.get(key) or "") for key in ("host", "path", "end", "method"))
    return host.lower(), path, bool(route.get("exact")), end, method.upper()


def _covers(prefix: str, path: str) -> bool:
    return path == prefix or path.startswith(prefix.rstrip("/") + "/")


def takes(new: Mapping[str, Any], old: Mapping[str, Any], site: str) -> bool:
    """Return whether the edge would prefer a new route for requests that another one gets."""
    host, path, is_exact, _, method = match(new)
    old_host, old_path, was_exact, _, old_method = match(old)
    if method and old_method and method != old_method:
        return False
    is_within = path == old_path or (not was_exact and _covers(old_path, path))
    # A route with a host name comes before wildcards and all that have none, however long their paths are. No wildcard
    # includes the site's name.
    if host and host != old_host:
        is_served = old_host == ("" if host == site else wildcard_of(host))
        return is_served and (is_within or (not is_exact and _covers(path, old_path)))
    return host == old_host and is_within and (path != old_path or _rank(new) >= _rank(old))


def _rank(route: Mapping[str, Any]) -> tuple[bool, int, bool]:
    """Return the precedence among routes with the same host and path."""
    _, _, is_exact, end, method = match(route)
    return is_exact, len(end), bool(method)
