"""Turn one application of a Compose file into an entry of `services`, without its image."""

from __future__ import annotations

import math
import re
from collections.abc import Mapping, Sequence
from typing import Any

from freehold.compose import connections, ports, settings, volumes
from freehold.compose.fields import NUMBER, Fields
from freehold.compose.service import Service
from freehold.compose.stores import Store
from freehold.model.services import MAX_REPLICAS
from freehold.model.volumes import GROUP

# Compose has no timeout, and the edge's default of 2 s would cut off slow pages.
ROUTE = {"path": "/", "timeout_ms": 30_000}
# Keys of `x-freehold` that replace those of the entry, and keys that are combined with what Compose has.
REPLACING = (
    *("kind", "number", "port", "health", "metrics", "routes", "hosts", "replicas", "scaling", "memory_mb", "cpus"),
    *("drain_seconds", "egress", "secrets", "pre_deploy_secrets", "aliases", "schedules", "waf", "limits", "publish"),
    "hang_seconds",
)
# Lists, for which a single name is enough.
NAMES = ("egress", "secrets", "pre_deploy_secrets")
COMBINED = ("name", "skip", "needs", "settings", "writable", *settings.COMMANDS)


def fill(service: Service, stores: Sequence[Store], groups: Mapping[str, int]) -> None:
    """Complete the entry of a service that uses these stores. `groups` has the number of hosts of each group."""
    entry, extension = service.entry, service.extension
    entry |= {
        "name": service.name,
        "deploy_on_change": True,
        "egress": ["names", "internet"],
        **ports.web_keys(service),
    }
    folders = volumes.folders(service)
    group = extension.text("hosts") or (GROUP if folders.volumes else "app")
    if folders.volumes:
        volumes.check_host(service, group, groups)
    elif not groups.get(group):
        raise extension.wrong("hosts", f"a group of the inventory with hosts (it is {group})")
    entry["replicas"] = _replicas(service, 1 if folders.volumes else groups[group])
    limits = service.fields.below("deploy").below("resources").below("limits")
    optional = {
        **{key: service.words(key) for key in settings.COMMANDS},
        "memory_mb": limits.mebibytes("memory") or service.fields.mebibytes("mem_limit"),
        "cpus": limits.number("cpus") or service.fields.number("cpus"),
        "writable": folders.writable,
        "volumes": folders.volumes,
        "needs": _needs(service, stores),
        "aliases": {store.kind: store.service.hosts for store in stores if store.kind != "rabbitmq"},
        "settings": settings.split(service),
    }
    entry |= {key: value for key, value in optional.items() if value}
    if service.fields.text("stop_grace_period"):
        entry["drain_seconds"] = max(1, service.fields.seconds("stop_grace_period"))
    if service.holder("entrypoint").values.get("entrypoint") in ("", [], [""]):
        entry["entrypoint"] = ["env"]  # an empty list would keep that of the image
    for key, value in extension.values.items():
        if key in REPLACING and value is not None:
            entry[key] = _typed([value] if key in NAMES and isinstance(value, str) else value)
        elif key not in (*REPLACING, *COMBINED):
            service.problems.append(f"x-freehold: it can have {', '.join(sorted(REPLACING + COMBINED))} (not {key}).")
    entry["routes"] = [ROUTE | route.values for route in Fields(entry, extension.place).each("routes")]
    ports.check_host_names(service)


def _typed(value: object) -> Any:  # noqa: ANN401
    """Return a value with numbers and truth values instead of their texts."""
    if isinstance(value, dict):
        return {key: item if key == "command" else _typed(item) for key, item in value.items()}
    if isinstance(value, list):
        return [_typed(item) for item in value]
    if not isinstance(value, str):
        return value
    if re.fullmatch(NUMBER, value):
        return int(value) if value.isdigit() else float(value)
    return {"true": True, "yes": True, "false": False, "no": False}.get(value.lower(), value)


def _needs(service: Service, stores: Sequence[Store]) -> dict[str, Any]:
    needs: dict[str, Any] = {}
    for store in stores:
        if store.kind in needs:
            both = " and ".join(one.service.key for one in stores if one.kind == store.kind)
            service.problems.append(f"It uses {both}, but a service gets one store of each kind. Use one for both.")
            continue
        options = {
            key: value for key, value in store.service.extension.values.items() if key not in ("skip", "replace")
        }
        needs[store.kind] = store.options | _typed(options)
        connections.connect(service, store)
    connections.check_outside(service)
    given = service.extension.below("needs")
    return needs | {kind: needs.get(kind, {}) | _typed(given.below(kind).values) for kind in given.values}


def _replicas(service: Service, hosts: int) -> int:
    """Return the replicas on each host. Compose counts all of them."""
    whole = ("[0-9]{1,6}", "a whole number")
    wanted = int(service.fields.below("deploy").text("replicas", *whole) or service.fields.text("scale", *whole) or 1)
    each = math.ceil(wanted / hosts)
    if service.extension.values.keys() & {"replicas", "scaling"}:
        return 1
    if each > MAX_REPLICAS:
        service.problems.append(f"deploy.replicas must be at most {MAX_REPLICAS * hosts} (it is {wanted}).")
    elif each * hosts > wanted == 1 and re.search(r"\b(beat|crond?|scheduler)\b", " ".join(service.words("command"))):
        service.problems.append(
            f"command: a scheduler would start each job on {hosts} hosts. Set `x-freehold: {{hosts: GROUP}}` to a "
            "group with one app host, or `x-freehold: {replicas: 1}` if it takes a lock."
        )
    elif each * hosts != wanted:
        service.notes.append(
            f"It runs {each * hosts} times instead of {wanted}, because all hosts run the same number."
        )
    return each
