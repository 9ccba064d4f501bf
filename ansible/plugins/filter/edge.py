"""The filters for the edge: routes, limits, the WAF and published ports. freehold/model has their logic."""

from collections.abc import Iterable, Mapping
from typing import Any

from freehold.model import edge, public_names, publish
from freehold.model.section import Place, Problem, keys, parse
from freehold.model.services import problems_about, read_only

Entries = Iterable[Mapping[str, Any]]


def _targets(services: Entries, problems: list[Problem]) -> list[edge.Target]:
    known = ({key: one[key] for key in keys(edge.Target) if key in one} for one in services)
    return [target for one in known if (target := parse(edge.Target, one, Place(one["name"], problems=problems)))]


def edge_routes(services: Entries) -> edge.Rows:
    """Return the routes of items of `topology_services` and `topology_host_services`, most specific first."""
    return edge.routes(_targets(services, []))


def edge_backends(services: Entries) -> edge.Rows:
    """Return the backends for their routes."""
    return edge.backends(_targets(services, []))


def entrances(service: Mapping[str, Any]) -> edge.Rows:
    """Return the backends of an item of `topology_services` in the host proxy."""
    return edge.entrances(*_targets([service], []))


def edge_refusals(services: Entries, groups: Mapping[str, object], connect_ms: int) -> list[str]:
    """Return the messages of the role haproxy about their routes."""
    problems: list[Problem] = []
    rules = edge.broken_rules(_targets(services, problems), groups, connect_ms)
    wrong = [one.message for one in problems if one.cause == "wrong value" and not one.is_about("routes.cache")]
    return [f"services: {message}." for message in (*wrong, *rules)]


def uses_cache(services: Entries, buckets: Mapping[str, Any]) -> bool:
    """Return whether a route or a bucket is cached."""
    return bool(buckets) or any(route.cached_for for one in _targets(services, []) for route in one.routes)


def cache_problems(services: Entries) -> list[str]:
    """Return a message for each route with a wrong `cache`."""
    return [message for service in services for message in problems_about(service, "routes.cache")]


def edge_limits(services: Entries) -> dict[str, list[Any]]:
    """Return the `limits` of all services with all keys, and a message for each mistake in `problems`."""
    read = read_only((one for one in services if one.get("limits")), "limits", "routes")
    valid = [service for service, problems in read if not problems]
    return {
        "limits": [limit.for_roles(one.name, number) for one in valid for number, limit in enumerate(one.limits, 1)],
        "problems": [message for _, problems in read for message in problems],
    }


def wafs(services: Entries) -> list[dict[str, Any]]:
    """Return the WAF of each service that has one, or a wrong one, with a message for each mistake in `problems`."""
    return [
        service.waf.for_roles(service.name) | {"problems": problems}
        for service, problems in read_only(services, "waf", "routes")
        if service.waf and (service.waf.mode != "off" or problems)
    ]


def edge_tcp(services: Entries, stores: Mapping[str, Any], access: Entries, ports: Mapping[str, int]) -> dict[str, Any]:
    """Return `topology_tcp`, for entries as they are written and for `topology_published`."""
    chosen = (one for one in services if one.get("kind") == "tcp" or one.get("publish"))
    read = read_only(chosen, "publish", "kind", "hosts", "volumes", "routes", "health", "metrics")
    valid = [service for service, problems in read if not problems]
    entries = [one.publish.for_roles(one.name, one.hosts, f"service-{one.name}") for one in valid if one.publish]
    more, wrong = publish.read_stores(stores)
    return publish.with_access(entries + more, [one for _, problems in read for one in problems] + wrong, access, ports)


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Any]:
        """Return them by name."""
        filters = (
            *(edge_routes, edge_backends, edge_refusals, uses_cache, cache_problems, edge_limits, wafs, edge_tcp),
            *(entrances, edge.longest_request_ms, edge.edge_redirects, public_names.acme_names),
            public_names.users_names,
        )
        return {one.__name__: one for one in filters}
