"""The filters for `needs` of services. freehold/model has their logic (docs/contributing/add-a-need.md)."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from ansible_collections.freehold.platform.plugins.filter.service_volumes import read_volumes
from ansible_collections.freehold.platform.plugins.filter.task_options import read_task, with_task_queue

from freehold.model import credentials, passwords, resources
from freehold.model.need import Consumer, Platform
from freehold.model.needs import bucket, login, plain_needs, read_needs, valkey, with_egress
from freehold.model.section import Place, Problem

Entry = Mapping[str, Any]


def _consumer(service: Entry, problems: list[Problem] | None = None) -> Consumer:
    """Return what needs know of an entry of `services` or `topology_services`, and add its mistakes to `problems`."""
    place = Place(str(service.get("name")), "needs", [] if problems is None else problems)
    needs = read_needs(with_task_queue(service), place)
    (task, mistakes), (mounts, wrong) = read_task(service), read_volumes(service)
    for message in mistakes + wrong:
        place.report(message)
    routes = service.get("routes") if isinstance(service.get("routes"), list) else []
    return Consumer(
        name=place.owner,
        needs=needs,
        number=service.get("number"),
        gateway=service.get("gateway", ""),
        routes=tuple(
            (str(one.get("host") or ""), str(one.get("path") or "")) for one in routes or [] if isinstance(one, Mapping)
        ),
        queue=task.get("queue", ""),
        waits=tuple(map(tuple, task.get("waits", []))),
        volumes=tuple(dict.fromkeys(one.name for one in mounts)),
    )


def with_needs(service: Entry) -> dict[str, Any]:
    """Return a service whose needs have their names, and whose `egress` leads to them."""
    found, egress = _consumer(service), service["egress"]
    if isinstance(egress, list):  # otherwise refused later, with a better message
        egress = with_egress(egress, found.needs)
    return {**service, "needs": plain_needs(found.needs, found.name), "egress": egress}


def all_needs(services: Iterable[object], url: str, external: object = None) -> dict[str, Any]:
    """Return `topology_needs`."""
    problems: list[Problem] = []
    consumers = [_consumer(one, problems) for one in services if isinstance(one, Mapping)]
    return resources.resources(consumers, [one.message for one in problems], url, external)


def external_needs(services: Iterable[object], external: object) -> dict[str, list[Any]]:
    """Return the `problems` of the entries of `external` that services use, and the `ways` to them."""
    return resources.external_ways([_consumer(one) for one in services if isinstance(one, Mapping)], external)


def needs_given(services: Iterable[Entry], inventory: Mapping[str, Any]) -> dict[str, dict[str, Any]]:
    """Return what the containers of each service with needs get. `inventory` has the fields of `Platform`."""
    return {
        one["name"]: credentials.credentials(
            _consumer(one),
            one["settings"],
            {key: one[key] for key in ("secrets", "pre_deploy_secrets")},
            Platform(**inventory),
        )
        for one in services
        if one["needs"]
    }


def placeholder_problems(service: Entry) -> list[str]:
    """Return a message for each placeholder that stands for nothing."""
    return credentials.placeholder_problems(service["name"], service["settings"], service["needs"])


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Any]:
        """Return them by name."""
        filters = (
            *(with_needs, all_needs, external_needs, needs_given, placeholder_problems),
            *(resources.needs_clashes, resources.has_passwords, resources.unused_data),
            *(passwords.needs_password, passwords.needs_users),
            *(valkey.own_valkeys, login.needs_clients, bucket.bucket_keys, bucket.bucket_quotas),
        )
        return {one.__name__: one for one in filters}
