"""What the roles create for the needs of all services: the variable `topology_needs`. Nothing in it is secret."""

from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Any

from freehold.model.need import Consumer, OwnNeed, Shared
from freehold.model.needs import KINDS, OWN_KINDS, own_needs, servers
from freehold.model.needs.bucket import VOLUME_PREFIX


def _by_name(kind: str, uses: Iterable[tuple[Consumer, OwnNeed]]) -> dict[str, Shared[OwnNeed]]:
    """Return the things that services use. Needs with the same name mean the same thing."""
    found: dict[str, list[tuple[Consumer, OwnNeed]]] = {}
    for service, need in uses:
        found.setdefault(need.name, []).append((service, need))
    return {
        name: Shared(kind, name, {one.name: need for one, need in pairs}, {one.name: one for one, _ in pairs})
        for name, pairs in found.items()
    }


def external_ways(services: Iterable[Consumer], external: object) -> dict[str, list[Any]]:
    """Return the `problems` of the entries of `external` that services use, and the `ways` through the firewall."""
    problems, ways = [], []
    for service in services:
        found = servers(service.needs, external)
        for kind, need in service.needs.items():
            if kind in found:
                server, wrong = found[kind]
                problems += wrong
                ways += [] if wrong else [{"service": service.name, "kind": kind, **server.way()}]
            elif need.external:
                problems.append(f"`needs.{kind}` of {service.name} uses `external.{need.external}`, which is missing")
    return {"problems": list(dict.fromkeys(problems)), "ways": ways}


def resources(services: Sequence[Consumer], mistakes: Iterable[str], url: str, external: object) -> dict[str, Any]:
    """Return `topology_needs`. `mistakes` are those of single services, and `url` is the address that users open."""
    outside = external_ways(services, external)
    problems, used_by = [*outside["problems"], *mistakes], {}
    lists: dict[str, Any] = {}
    for name, kind in OWN_KINDS.items():
        used = _by_name(name, ((one, own[name]) for one in services if name in (own := own_needs(one.needs))))
        problems += [text for shared in used.values() for text in kind.problems(shared)]
        problems += kind.clashes(list(used.values()))
        used |= _by_name(name, ((one, need) for one in services for need in kind.implied(one)))
        used_by[name] = {shared.name: list(shared.services) for shared in used.values()}
        lists |= kind.resources(list(used.values()), url)
    volumes: dict[str, list[str]] = {}
    for service in services:
        for volume in service.volumes:
            volumes.setdefault(volume, []).append(service.name)
    return {
        "problems": problems,
        "external": outside["ways"],
        "used_by": {name: used_by.get(name, {}) for name in KINDS} | {"volume": volumes},
        **lists,
        "volume_buckets": [VOLUME_PREFIX + volume for volume in volumes],
    }


def needs_clashes(needs: Mapping[str, Any], kind: str, places: Mapping[str, Iterable[object]]) -> list[str]:
    """Return a message for each need of a kind whose name is taken. `places` has the names by where they are."""
    return [
        f"`needs.{kind}` of {', '.join(services)} uses the name {used}, and so does {place}"
        for place, taken in places.items()
        for name, services in needs["used_by"][kind].items()
        for used in OWN_KINDS[kind].taken_names(name, needs)
        if used in map(str, taken)
    ]


def has_passwords(needs: Mapping[str, Any]) -> bool:
    """Return whether `topology_needs` has something whose password is derived from `needs_secret`."""
    return any(kind.has_password and needs["used_by"][name] for name, kind in OWN_KINDS.items())


def unused_data(needs: Mapping[str, Any], name: str, kinds: Collection[str] = ()) -> list[dict[str, str]]:
    """Return the `role`, `group` and `name` of all data that may be left of this name, and that no service uses.

    With `kinds`, it is only data of these. The bucket of a volume counts as the volume.
    """
    places = [(kind, name, one.removed_by) for kind, one in OWN_KINDS.items() if not kinds or kind in kinds]
    if not kinds or "volume" in kinds:
        places.append(("volume", name, ("service", "app")))
        places.append(("bucket", VOLUME_PREFIX + name, OWN_KINDS["bucket"].removed_by))
    return [
        {"role": by[0], "group": by[1], "name": its_name}
        for kind, its_name, by in places
        if by and its_name not in needs["used_by"][kind]
    ]
