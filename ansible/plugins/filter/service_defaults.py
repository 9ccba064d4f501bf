"""The defaults of an entry of `services` that depend on its other keys."""

from __future__ import annotations

import re
from typing import Any

from ansible_collections.freehold.platform.plugins.filter.service_volumes import GROUP
from ansible_collections.freehold.platform.plugins.filter.task_options import with_runner


def with_defaults(service: dict[str, Any]) -> dict[str, Any]:
    """Return a service with these defaults."""
    routes = service["routes"]
    if isinstance(routes, list):  # otherwise refused later, with a better message
        routes = [{"path": "/", **route} if isinstance(route, dict) else route for route in routes]
    optional: dict[str, Any] = {"entrypoint": [], "writable": [], "volumes": [], "aliases": {}, "schedules": []}
    optional["hosts"] = GROUP if service.get("volumes") else "app"
    # Inventories of the first release name their first image by its digest, and rely on no deploy after a change.
    optional["deploy_on_change"] = not re.fullmatch(r"[^:]*@sha256:\w*|", str(service.get("image", "")))
    given = {key: value for key, value in service.items() if value is not None or key not in optional}
    if given.get("kind") == "tcp":  # its replicas are started, checked and drained in the same way
        given |= {"kind": "web", "is_tcp": True}
    return with_runner({"kind": "web" if routes else "worker", **optional, **given, "routes": routes})


def with_compose(
    services: list[Any], projects: dict[str, list[dict[str, Any]]], application: dict[str, Any]
) -> list[Any]:
    """Return the entries of `services`, those of Compose projects, and the optional ones of the application."""
    more = application.get("more_services", [])
    return [*services, *more, *(entry for entries in projects.values() for entry in entries)]


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Any]:
        """Return them by name."""
        return {"with_defaults": with_defaults, "with_compose": with_compose}
