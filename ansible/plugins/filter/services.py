"""The filters for entries of `services`. freehold/model has their logic."""

from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Any

from ansible_collections.freehold.platform.plugins.plugin_utils.as_written import settings_as_written

from freehold.model import calls, order
from freehold.model import services as model
from freehold.model.section import keys
from freehold.model.service import Service
from freehold.state.service_numbers import numbered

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
    return model.with_callees(completed)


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


def call_address(number: int, prefix: str) -> str:
    """Return the address at which containers reach the service with this number."""
    return f"{prefix}.{calls.NETWORK}.{number}"


def start_waves(services: Sequence[Entry], names: Collection[str], *, with_awaited: bool = False) -> list[list[str]]:
    """Return some services in groups, each of which waits only for earlier ones. `with_awaited` adds all such."""
    after, wanted = {one["name"]: one["after"] for one in services}, set(names)
    waves = order.waves(after)
    for wave in reversed(waves) if with_awaited else ():
        wanted.update(other for name in wanted.intersection(wave) for other in after[name])
    return [chosen for wave in waves if (chosen := [name for name in wave if name in wanted])]


def ordered_services(services: Sequence[Entry]) -> list[str]:
    """Return the services whose first start happens on one host, before that of the others."""
    awaited = {name for one in services for name in one["after"]}
    return [
        one["name"]
        for one in services
        if one["singleton"] or one["after"] or one.get("is_job") or one["name"] in awaited
    ]


def held_back(services: Sequence[Entry], failed: Collection[str], new: Collection[str]) -> list[str]:
    """Return the `failed` services, and the `new` ones that would start after one of these."""
    after, found = {one["name"]: one["after"] for one in services}, set(failed)
    for name in (name for wave in order.waves(after) for name in wave):
        if name in new and found.intersection(after[name]):
            found.add(name)
    return sorted(found)


def preferred_hosts(service: Entry, groups: model.Groups) -> list[str]:
    """Return the hosts of a service, in the order in which they do what only one does. Singletons spread over them."""
    hosts = sorted(groups[service["hosts"]])
    first = int(service["number"]) % len(hosts) if service["singleton"] and hosts else 0
    return hosts[first:] + hosts[:first]


def led_by(services: Iterable[Entry], host: str, groups: model.Groups, available: Collection[str]) -> list[Entry]:
    """Return the services that prefer this host to the other available ones."""

    def leader(service: Entry) -> str:
        return next(name for name in preferred_hosts(service, groups) if name in available)

    return [one for one in services if leader(one) == host]


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Any]:
        """Return them by name."""
        filters = (
            *(with_compose, numbered, complete_services, with_other_keys, replica_network),
            *(call_address, start_waves, ordered_services, held_back, led_by),
            *(service_refusals, shape_problems, model.text_problems),
        )
        return {one.__name__: one for one in filters}
