"""The edge's routes and backends, for the services and for the pages of the platform (docs/reference/edge.md)."""

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Annotated, Any
from urllib.parse import unquote_to_bytes

from freehold.model import forms
from freehold.model.routes import Route, is_wildcard
from freehold.model.section import Section

# What some servers read as a slash, or as parameters of a segment. The quantifier never backtracks.
_SEPARATOR = r"(?:[/\\]|%2f|%5c|;[^/]*+)"
_HOST_NAME = r"[a-z0-9-]{1,63}(?:\.[a-z0-9-]{1,63})*"
_ADDRESS = re.compile(rf"(?ai)(?:https://)?({_HOST_NAME})(:[0-9]{{1,5}})?((?:/[A-Za-z0-9._~-]+)*)/?")

Rows = list[dict[str, Any]]


class Target(Section, frozen=True):
    """What the edge knows of an item of `topology_services` or `topology_host_services`. The latter has no `kind`."""

    name: str = ""
    kind: str = ""
    hosts: str = "app"
    health: Annotated[str, forms.TEXT.or_empty("/")] = "/"
    metrics: Annotated[str, forms.TEXT.or_empty()] = ""
    sticky: bool = False
    routes: tuple[Route, ...] = ()

    def backend(self, route: Route) -> str:
        """Return the name of the backend that gets the requests of a route. HAProxy's rules read its parts."""
        way = route.entrance.replace(".", "_") + "_standard" * route.is_standard
        way += "_retry_timeouts" * route.retry_timeouts + "_retry_posts" * route.retry_posts
        return f"{self.name}_{int(route.timeout_ms)}_{int(route.retries)}{way}"

    def hidden(self, route: Route) -> str:
        """Return a regular expression for the metrics if the route includes them without naming them.

        It matches their path and all below it, in any spelling that a server may accept. Use it without regard to case.
        """
        metrics, named = _segments(self.metrics.partition("?")[0]), _segments(route.path)
        if route.exact or len(named) >= len(metrics) or metrics[: len(named)] != named:
            return ""
        segments = "".join(f"{_SEPARATOR}++{''.join(map(_spellings, segment))}" for segment in metrics)
        return f"^{segments}(?:$|%00|{_SEPARATOR})"


def _segments(path: str) -> list[bytes]:
    return [segment for segment in unquote_to_bytes(path).lower().split(b"/") if segment]


def _spellings(byte: int) -> str:
    return rf"(?:\x{byte:02x}|%{byte:02x}|%{bytes([byte]).upper().hex()})"


def routes(targets: Sequence[Target]) -> Rows:
    """Return each route: its number, what it matches, and the backend that gets the requests.

    HAProxy uses the first route that matches, so the most specific one comes first. Routes with a host name come before
    those with a wildcard, and these before those without. Then come longer paths, exact paths, routes with an `end`
    (longer ones first), and routes with a method.
    """
    found: Rows = [
        {
            "service": target.name,
            "platform": target.kind != "web",
            "host": route.host.lower(),
            "path": route.path,
            "exact": route.exact,
            "end": route.end,
            "method": route.method.upper(),
            "backend": target.backend(route),
            "cache": route.cached_for,
            "hidden": target.hidden(route),
        }
        for target in targets
        for route in target.routes
    ]
    found.sort(
        key=lambda route: (
            *(not route["host"], is_wildcard(route["host"])),
            *(-len(route["path"]), not route["exact"], -len(route["end"]), not route["method"]),
            *(route["host"], route["path"], route["end"]),
        ),
    )
    return [route | {"number": number} for number, route in enumerate(found, 1)]


def backends(targets: Sequence[Target]) -> Rows:
    """Return one backend for each combination of service, port, timeout and retry policy, and those for its uploads.

    Only the first backend of a service runs health checks. The others use its results. A backend is `long` if it has
    the uploads, WebSockets or gRPC of standard routes.
    """
    found: dict[str, dict[str, Any]] = {}
    for target in targets:
        checked_by = ""
        for route in target.routes:
            if (name := target.backend(route)) not in found:
                # Its requests go to replicas, and most of them are short.
                is_usual = target.kind == "web" and route.timeout_ms > 0 and not route.is_grpc
                found[name] = {
                    "name": name,
                    "entrance": route.entrance,
                    "standard": route.is_standard,
                    "grpc": route.is_grpc,
                    "long": route.is_standard and not is_usual,
                    "local": is_usual,
                    "service": target.name,
                    "group": target.hosts,
                    "health": target.health,
                    "timeout_ms": int(route.timeout_ms),
                    "retries": int(route.retries),
                    "retry_posts": route.retry_posts,
                    "retry_timeouts": route.retry_timeouts,
                    "sticky": target.sticky,
                    "canary": target.kind == "web",
                    # Waiting means overload only if all requests are short (decision 65).
                    "watched": is_usual and not route.is_standard,
                    "checked_by": checked_by,
                    "uploads": False,
                }
                checked_by = checked_by or name
                if route.is_standard and is_usual:
                    own = {"name": f"{name}_long", "long": True, "local": False, "retry_posts": False}
                    found[f"{name}_long"] = found[name] | own | {"checked_by": checked_by}
        strict = [route for route in target.routes if not route.is_standard]
        # Streams have so many places on each host that their uploads need no others.
        if longest := max((int(route.timeout_ms) for route in strict), default=0):
            name = f"{target.name}_uploads"
            own = {"name": name, "timeout_ms": longest, "retries": 1, "retry_posts": False, "uploads": True}
            own |= {"entrance": "", "ports": sorted({route.port for route in strict if route.port})}
            own |= {"checked_by": checked_by, "watched": False, "local": False}
            found[name] = found[target.backend(strict[0])] | own
    return list(found.values())


def entrances(target: Target) -> Rows:
    """Return the backends of a service in the host proxy. The first is its own, which checks the replicas."""
    return [
        {
            "suffix": suffix,
            "port": route.port,
            "grpc": route.is_grpc,
            "standard": any(one.is_standard for one in target.routes if one.entrance == suffix),
        }
        for suffix, route in {one.entrance: one for one in (Route(), *target.routes)}.items()
    ]


def longest_request_ms(found: Rows, stream_ms: int) -> int:
    """Return how long all attempts of a request to these backends can take together, or the pause of a stream."""
    return int(max([stream_ms, *((one["timeout_ms"] or stream_ms) * (one["retries"] + 1) for one in found)]))


def broken_rules(targets: Sequence[Target], groups: Mapping[str, object], connect_ms: int) -> Iterator[str]:
    """Yield a message for each reason why the edge cannot serve all these routes."""
    if names := [one.name for one in targets if one.hosts not in groups]:
        yield f"`hosts` of {', '.join(names)} must be a group of the inventory: {', '.join(sorted(groups))}"
    matches = sorted(" ".join(one[key] for key in ("host", "path", "end", "method")) for one in routes(targets))
    if len(set(matches)) < len(matches):
        yield (
            "two routes have the same host, path, end and method, so HAProxy cannot choose between them. These are all "
            f"routes: {' | '.join(matches)}"
        )
    if names := [one.name for one in targets if any(0 != route.timeout_ms < connect_ms for route in one.routes)]:
        yield (
            f"`timeout_ms` of a route must be at least haproxy_connect_timeout_ms, {connect_ms}, or 0 for a stream. "
            f"Check the routes of {', '.join(names)}"
        )


def edge_redirects(given: Mapping[Any, Any]) -> dict[str, Any]:
    """Return the new address for each host name of `haproxy_redirects` in `targets`, and each mistake in `problems`."""
    wanted = {str(name).strip().lower(): str(target).strip() for name, target in given.items()}
    targets, problems = {}, []
    for name, target in wanted.items():
        if not re.fullmatch(_HOST_NAME, name):
            problems.append(f"each key must be a host name such as www.example.com (it has {name})")
        elif not (found := _ADDRESS.fullmatch(target)):
            problems.append(f"{name} must lead to an address such as https://example.com/shop (it is {target})")
        elif found[1].lower() in wanted:
            problems.append(f"{name} must lead to a name that is not redirected itself (it is {target})")
        else:
            targets[name] = f"https://{found[1].lower()}{found[2] or ''}{found[3]}"
    return {"targets": targets, "problems": problems}
