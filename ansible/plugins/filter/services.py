"""The filters for entries of `services`. freehold/model has their logic."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from typing import Any

from ansible_collections.freehold.platform.plugins.filter.as_written import settings_as_written

from freehold.model import services as model
from freehold.model.section import keys
from freehold.model.service import Service
from freehold.service_data.service_numbers import numbered

Entry = Mapping[str, Any]


def with_compose(services: list[Any], projects: Mapping[str, list[Entry]], application: Entry) -> list[Any]:
    """Return the entries of `services`, those of Compose projects, and the optional ones of the application."""
    more = application.get("more_services", [])
    return [*services, *more, *(entry for entries in projects.values() for entry in entries)]


def complete_services(entries: Iterable[object], other_keys: Mapping[str, str]) -> list[dict[str, Any]]:
    """Return `topology_services`. A wrong value is left to the rules of the roles.

    `other_keys` has, for the name of a key, the name of a secret that every service with that key also gets.
    """
    completed = []
    for entry in (one for one in entries if isinstance(one, Mapping)):
        has_settings = isinstance(entry.get("settings"), Mapping)
        if service := model.read_service(settings_as_written(entry) if has_settings else entry, []):
            written = {key: entry[key] for key in entry if key not in keys(Service) or key in model.OF_EDGE}
            completed.append(with_other_keys(written | model.for_roles(service), other_keys))
    return completed


def with_other_keys(service: Entry, others: Mapping[str, str]) -> dict[str, Any]:
    """Return a service that also gets the other keys for its keys. `others` has their names, or empty texts."""
    names = service["secrets"]
    more = [other for key, other in others.items() if other and key in names and other not in names]
    return {**service, "secrets": [*names, *more]}


def service_refusals(entries: Iterable[object], groups: model.Groups, endpoints: Collection[str]) -> list[str]:
    """Return the messages of the role service about its entries."""
    return [f"services: {message}" for message in model.refusals(entries, groups, endpoints)]


def shape_problems(entries: object) -> list[str]:
    """Return a message for each key that is unknown, missing or of the wrong type. The role's spec checks the list."""
    problems = model.read_services(entries)[1] if isinstance(entries, list) else []
    own = (one for one in problems if not one.is_about(*model.OF_RESOURCES, *model.OF_EDGE))
    messages = (one.message for one in own if one.cause != "wrong value")
    return [one if one.startswith("services.") else f"services: {one}." for one in messages]


def replica_network(service: Entry, prefix: str) -> str:
    """Return the first three numbers of the addresses of a service's replicas. A runner listens on loopback."""
    return f"{'127.1' if service['task'] else prefix}.{service['number']}"


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Any]:
        """Return them by name."""
        filters = (
            *(with_compose, numbered, complete_services, with_other_keys, replica_network),
            *(service_refusals, shape_problems, model.text_problems),
        )
        return {one.__name__: one for one in filters}
