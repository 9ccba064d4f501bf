"""The edge's routes, most specific first, from the platform's services."""

from __future__ import annotations

from typing import Any
from urllib.parse import unquote_to_bytes, urlsplit

from freehold.model.routes import Route
from freehold.model.section import Place, parse
from freehold.model.services import problems_about

# What some servers read as a slash, or as parameters of a segment. The quantifier never backtracks.
SEPARATOR = r"(?:[/\\]|%2f|%5c|;[^/]*+)"


def edge_routes(services: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """Return a route for each entry of `services[].routes`: what it matches and the backend that gets the requests.

    HAProxy uses the first route that matches, so the most specific one comes first. Routes with a host name come before
    those without, then longer paths, exact paths, routes with an `end` (longer ones first), and routes with a method.
    """
    routes = [
        {
            "service": str(service["name"]),
            "platform": service.get("kind") != "web",
            "host": route.host.lower(),
            "path": route.path,
            "exact": route.exact,
            "end": route.end,
            "method": route.method.upper(),
            "backend": _backend(service, route),
            "cache": route.cached_for,
            "hidden": _hidden(service, route),
        }
        for service in services
        for route in _routes(service)
    ]
    return sorted(
        routes,
        key=lambda route: (
            *(not route["host"], -len(route["path"]), not route["exact"], -len(route["end"]), not route["method"]),
            *(route["host"], route["path"], route["end"]),
        ),
    )


def platform_first(routes: list[dict[str, Any]], urls: list[str], reserved: str = "") -> list[dict[str, Any]]:
    """Return the routes of `edge_routes` with those of the login and the operators' pages before those of services.

    Only routes for a host name that none of the platform's `urls` has stay before them. No service gets requests for
    the host name `reserved`.
    """
    names = {"", reserved, *((urlsplit(url).hostname or "").rstrip(".") for url in urls)}
    rest = {"platform": True, "host": reserved, "path": "/", "backend": "none"}
    rest |= dict.fromkeys(("service", "exact", "end", "method", "cache", "hidden"), "")
    return sorted(
        [*routes, rest] if reserved else routes,
        key=lambda route: (route["host"].rstrip(".") in names, not route["platform"]),
    )


def edge_backends(services: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """Return one backend for each combination of service, timeout and retry policy, and one for its uploads.

    Only the first backend of a service runs health checks. The others use its results.
    """
    backends: dict[str, dict[str, Any]] = {}
    for service in services:
        checked_by, routes = "", _routes(service)
        for route in routes:
            name = _backend(service, route)
            if name not in backends:
                backends[name] = {
                    "name": name,
                    "service": str(service["name"]),
                    "group": str(service.get("hosts") or "app"),
                    "health": str(service["health"] or "/"),
                    "timeout_ms": int(route.timeout_ms),
                    "retries": int(route.retries),
                    "retry_posts": route.retry_posts,
                    "sticky": bool(service.get("sticky")),
                    "canary": service.get("kind") == "web",
                    # Its requests are short and go to replicas, so waiting means overload.
                    "watched": service.get("kind") == "web" and route.timeout_ms > 0,
                    "checked_by": checked_by,
                    "uploads": False,
                }
                checked_by = checked_by or name
        # Streams have so many places on each host that their uploads need no others.
        if longest := max((int(route.timeout_ms) for route in routes), default=0):
            name = f"{service['name']}_uploads"
            own = {"name": name, "timeout_ms": longest, "retries": 1, "retry_posts": False, "uploads": True}
            backends[name] = backends[checked_by] | own | {"checked_by": checked_by, "watched": False}
    return list(backends.values())


def longest_request_ms(backends: list[dict[str, Any]], stream_ms: int) -> int:
    """Return how long all attempts of a request can take together, or the pause of a stream."""
    return int(max([stream_ms, *((one["timeout_ms"] or stream_ms) * (one["retries"] + 1) for one in backends)]))


def uses_cache(services: list[dict[str, Any]], buckets: dict[str, Any]) -> bool:
    """Return whether a route or a bucket is cached."""
    return bool(buckets) or any(route.cached_for for service in services for route in _routes(service))


def cache_problems(services: list[dict[str, Any]]) -> list[str]:
    """Return a message for each route with a wrong `cache`."""
    return [message for service in services for message in problems_about(service, "routes.cache")]


def _routes(service: dict[str, Any]) -> list[Route]:
    """Return the routes of an item of `topology_services` or `topology_host_services`."""
    return [route for one in service.get("routes") or [] if (route := parse(Route, one, Place("")))]


def _hidden(service: dict[str, Any], route: Route) -> str:
    """Return a regular expression for the service's metrics if the route includes them without naming them.

    It matches their path and all below it, in any spelling that a server may accept. Use it without regard to case.
    """
    metrics, named = _segments(str(service.get("metrics") or "").partition("?")[0]), _segments(route.path)
    if route.exact or len(named) >= len(metrics) or metrics[: len(named)] != named:
        return ""
    segments = "".join(f"{SEPARATOR}++{''.join(map(_spellings, segment))}" for segment in metrics)
    return f"^{segments}(?:$|%00|{SEPARATOR})"


def _segments(path: str) -> list[bytes]:
    return [segment for segment in unquote_to_bytes(path).lower().split(b"/") if segment]


def _spellings(byte: int) -> str:
    return rf"(?:\x{byte:02x}|%{byte:02x}|%{bytes([byte]).upper().hex()})"


def _backend(service: dict[str, Any], route: Route) -> str:
    return f"{service['name']}_{int(route.timeout_ms)}_{int(route.retries)}" + "_retry_posts" * route.retry_posts


class FilterModule:
    """Names under which templates and variables use these functions."""

    def filters(self) -> dict[str, Any]:
        """Return the filters by name."""
        return {
            "edge_routes": edge_routes,
            "platform_first": platform_first,
            "edge_backends": edge_backends,
            "longest_request_ms": longest_request_ms,
            "uses_cache": uses_cache,
            "cache_problems": cache_problems,
        }
