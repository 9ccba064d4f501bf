"""The parts of site.yml that changed entries affect. Each part is a tag there; the services themselves always run."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from freehold.model.needs import KINDS

Entry = Mapping[str, Any]

_EDGE = frozenset({"host_proxy", "edge", "prometheus"})
_NETWORK = _EDGE | {"firewall"}
_STORES = frozenset({"postgres", "valkey", "rabbitmq", "buckets", "logins", "encryption", "backup"})
# Only a key that is not listed here affects `platform`.
PARTS = _NETWORK | _STORES | {"podman", "autoscaler", "platform"}

_INSIDE = (
    *("image", "archive", "deploy_on_change", "settings", "files", "command", "entrypoint", "pre_deploy", "user"),
    *("working_dir", "init", "read_only", "cap_add", "cap_drop", "shm_mb", "disk_mb", "extra_hosts", "stop_signal"),
    *("writable", "schedules", "after", "start_check", "take_back"),
)
_OF_ROUTES = ("routes", "waf", "limits")
_OF_REPLICAS = (
    *("name", "kind", "hosts", "replicas", "singleton", "scaling", "memory_mb", "cpus", "port", "health", "metrics"),
    *("start_seconds", "hang_seconds", "drain_seconds", "confinement", "needs", "aliases", "calls", "egress"),
    "volumes",
)


def affected(before: Sequence[Entry], after: Sequence[Entry]) -> frozenset[str]:
    """Return the parts that must run when these entries replace others."""
    old, new = ({one["name"]: one for one in entries} for entries in (before, after))
    changes = (_of_service(old.get(name, {}), new.get(name, {})) for name in old | new)
    return frozenset(part for parts in changes for part in parts)


def _of_service(old: Entry, new: Entry) -> Iterator[str]:
    keys = {key for key in {*old, *new} if old.get(key) != new.get(key)}.difference(_INSIDE)
    kinds = {kind for entry in (old, new) for kind in entry.get("needs") or {}}
    if keys.difference(_OF_ROUTES, _OF_REPLICAS):
        yield from PARTS
    elif keys.intersection(_OF_REPLICAS):
        yield from _NETWORK
        # That part copies the inventory, without which a disaster recovery would lack the service.
        yield from ["backup"] * ("name" in keys)
        # The first service that may reach a store starts it.
        kinds |= {str(target).removesuffix("_proxy") for entry in (old, new) for target in entry.get("egress") or ()}
        for kind in kinds & KINDS.keys():
            yield from PARTS if (parts := KINDS[kind].applied_by) is None else parts
        if old.get("scaling") or new.get("scaling"):
            yield "autoscaler"
        if old.get("volumes") or new.get("volumes"):
            yield from ("podman", "buckets", "backup")
    elif keys:
        yield from _EDGE
        # A client's callbacks follow the routes.
        yield from ["logins"] * ("login" in kinds)
