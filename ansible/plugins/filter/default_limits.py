"""The limits that apply without a line in the inventory, and what they would meet on a running platform."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

Variables = Mapping[str, Any]

DATABASE, QUEUE = "patroni_default_quota_mb", "rabbitmq_queue_quota_mb"
BUCKET, VOLUME, OBJECTS = "swift_default_quota_mb", "swift_volume_quota_mb", "swift_objects_per_mb"
SIGN_UP, SECOND_FACTOR, IPV6 = "keycloak_sign_up", "keycloak_operators_second_factor", "topology_ipv6"
# For a host whose disk the inventory does not describe.
USUAL_DISK_MB = 40960
# As in the module rabbitmq_definitions.
MESSAGES_PER_MB = 1024


def _disk_mb(host: Variables, path: str) -> int:
    volumes = host.get("fleet_volumes", [])
    own = [volume["size_mb"] for volume in volumes if path in volume["paths"]]
    return int(own[0] if own else host.get("disk_mb", USUAL_DISK_MB))


def default_quotas(
    groups: Mapping[str, Sequence[str]], hostvars: Mapping[str, Variables], is_off: object = False
) -> dict[str, int]:
    """Return the default of each quota. Every data host has all data, so the smallest disk counts."""
    hosts = [hostvars[name] for name in groups.get("postgres", []) if name not in groups.get("replica", [])]
    databases, buckets = (
        min((_disk_mb(host, path) for host in hosts), default=USUAL_DISK_MB)
        for path in ("/var/lib/postgresql", "/var/lib/swift")
    )
    quotas = {DATABASE: databases // 4, BUCKET: buckets // 8, VOLUME: buckets // 4, OBJECTS: 64, QUEUE: 128}
    return dict.fromkeys(quotas, 0) if is_off else quotas


def defaults_in_use(quotas: Mapping[str, int], host: Variables, groups: Sequence[str]) -> dict[str, int]:
    """Return the defaults that could stop something on a host, and that its variables in the inventory leave alone."""
    by_group = {
        "postgres": {name: quotas[name] for name in (DATABASE, BUCKET, VOLUME, OBJECTS)}
        | {SIGN_UP: 0, SECOND_FACTOR: 0},
        "rabbitmq": {QUEUE: quotas[QUEUE]},
        "edge": {IPV6: 0},
    }
    return {name: value for group in groups for name, value in by_group.get(group, {}).items() if name not in host}


def _limits(given: Variables) -> Iterator[tuple[Sequence[str], str, str, int]]:
    """Yield the variables that cause a limit, its kind, the name of what it limits, and its value."""
    quotas, needs = {name: int(value) for name, value in given["quotas"].items()}, given["needs"]
    for database in (*given["databases"], *needs["databases"]):
        if {database["name"], database.get("need")}.isdisjoint(("keycloak", *given["database_quotas"])):
            yield [DATABASE], "database_mb", database["name"], quotas[DATABASE]
    for bucket in given["buckets"]:
        variable = VOLUME if bucket["name"] in needs["volume_buckets"] else BUCKET
        causes, mb = [] if "quota_mb" in bucket else [variable], int(bucket.get("quota_mb", quotas[variable]))
        yield causes, "bucket_mb", bucket["name"], mb
        if mb and quotas[OBJECTS]:
            yield [OBJECTS, *causes], "objects", bucket["name"], mb * quotas[OBJECTS]
    for vhost in needs["vhosts"]:
        yield [QUEUE], "queue_mb", vhost, quotas[QUEUE]
        yield [QUEUE], "messages", vhost, quotas[QUEUE] * MESSAGES_PER_MB
        declared = sum(queue["vhost"] == vhost for queue in needs["queues"])
        yield [QUEUE], "queues", vhost, declared + int(given["max_queues"])
    if needs["clients"] and not given["has_sign_up"]:
        yield [SIGN_UP], "sign_up", given["realm"], 0
    yield [SECOND_FACTOR], "login_flow", given["realm"], 0
    if given["has_ipv6"]:
        yield [IPV6], "no_ipv6", "", 0


def new_limits(defaults: Mapping[str, int], applied: Mapping[str, int], given: Variables) -> list[dict[str, Any]]:
    """Return the limits that come from one of `defaults_in_use`, unless the host has had it or a stricter one.

    So a service that reaches its quota later holds up no converge.
    """
    new = {name for name, value in defaults.items() if name not in applied or applied[name] > value}
    return [
        {"variable": variable, "kind": kind, "name": name, "limit": limit}
        for causes, kind, name, limit in _limits(given)
        for variable in [one for one in causes if one in new][:1]
    ]


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Any]:
        """Return them by name."""
        return {one.__name__: one for one in (default_quotas, defaults_in_use, new_limits)}
