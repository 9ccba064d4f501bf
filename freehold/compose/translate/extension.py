"""`x-freehold` of a service: keys of its entry that the file sets itself."""

import re
from collections.abc import Sequence
from typing import Any

from freehold.compose.read.fields import NUMBER
from freehold.compose.read.project import Store
from freehold.compose.read.service import Service
from freehold.compose.translate.settings import COMMANDS

# Keys that replace those of the entry, and keys that are combined with what Compose has.
REPLACING = (
    *("kind", "number", "port", "health", "metrics", "routes", "hosts", "replicas", "scaling", "memory_mb", "cpus"),
    *("drain_seconds", "egress", "secrets", "pre_deploy_secrets", "aliases", "schedules", "waf", "limits", "publish"),
    *("hang_seconds", "confinement", "singleton", "start_seconds", "disk_mb", "take_back"),
)
COMBINED = ("name", "skip", "needs", "settings", "writable", "calls", "replace", *COMMANDS)
# Lists, for which a single name is enough.
NAMES = ("egress", "secrets", "pre_deploy_secrets")


def apply(service: Service) -> None:
    """Replace keys of the entry."""
    known = sorted((*REPLACING, *COMBINED))
    for key, value in service.extension.values.items():
        if key in REPLACING and value is not None:
            service.entry[key] = typed([value] if key in NAMES and isinstance(value, str) else value)
        elif key not in known:
            service.problems.append(f"x-freehold: it can have {', '.join(known)} (not {key}).")


def needs(service: Service, stores: Sequence[Store]) -> dict[str, Any]:
    """Return the needs for these stores, with the options of their `x-freehold`, and the service's own needs."""
    found = {}
    for store in stores:
        options = store.service.extension.values
        found[store.kind] = store.options | typed(
            {key: options[key] for key in options if key not in ("skip", "replace")}
        )
    given = service.extension.below("needs")
    return found | {kind: found.get(kind, {}) | typed(given.below(kind).values) for kind in given.values}


def typed(value: object) -> Any:  # noqa: ANN401
    """Return a value with numbers and truth values instead of their texts."""
    if isinstance(value, dict):
        return {key: item if key == "command" else typed(item) for key, item in value.items()}
    if isinstance(value, list):
        return [typed(item) for item in value]
    if not isinstance(value, str):
        return value
    if re.fullmatch(NUMBER, value):
        return int(value) if value.isdigit() else float(value)
    return {"true": True, "yes": True, "false": False, "no": False}.get(value.lower(), value)
