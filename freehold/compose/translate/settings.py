"""Give an entry the variables of its service, and report those whose values change."""

import re
from collections.abc import Mapping
from typing import Any

from freehold.compose.inventory import Inventory
from freehold.compose.read.service import Service
from freehold.model.files import VARIABLES
from freehold.model.service import SETTING

PLACEHOLDER = re.compile(r"\{(?:gateway|needs\.\w+\.\w+)\}")
COMMANDS = ("entrypoint", "command", "pre_deploy")
# Podman refuses a longer line in a file of variables.
MAX_LINE_BYTES = 65000


def split(service: Service, inventory: Inventory) -> dict[str, str]:
    """Return the settings of a service. A value that a setting cannot hold becomes an item of the entry's `files`."""
    settings = {}
    for name, value in service.environment.items():
        placeholders = set(PLACEHOLDER.findall(value))
        is_literal = name not in service.own_settings and any(
            one in service.of_compose.get(name, "") for one in placeholders
        )
        is_line = not re.search("[\r\n]", value) and len(f"{name}={value}".encode()) <= MAX_LINE_BYTES
        if not re.fullmatch(SETTING, name):
            service.problems.append("environment: write each variable as NAME=value, without a space in the name.")
        elif is_line and not is_literal:
            settings[name] = value
        elif placeholders and not is_literal:
            service.problems.append(f"x-freehold.settings: {name} has a placeholder, so it must be one line.")
        else:
            file = {"path": f"{VARIABLES}/{name}", "variable": name, "content": value}
            service.entry.setdefault("files", []).append(file)
    _report_changes(service, inventory)
    return settings


def variables(entry: Mapping[str, Any], secrets: Mapping[str, str] | None = None) -> dict[str, str]:
    """Return the variables of an entry. `secrets` has the values that its `files` name."""
    files = (one for one in entry.get("files", []) if one.get("variable"))
    of_files = {one["variable"]: one.get("content", (secrets or {}).get(one.get("secret"), "")) for one in files}
    return {**entry.get("settings", {}), **of_files}


def _report_changes(service: Service, inventory: Inventory) -> None:
    """Name the variables that get other values. Ask before one replaces what `freehold secrets set` may have given."""
    now, stored = service.environment, inventory.secrets.get(service.name, {})
    if replaced := sorted(name for name in now if stored.get(name, now[name]) != now[name]):
        service.questions.append(
            f"Give {service.key} the Compose file's {', '.join(replaced)}, instead of the other value in the vault? "
            "If you set that with `freehold secrets set`, copy it to .env first."
        )
    if not service.previous:
        return
    of_files = {one.get("secret") for one in service.previous.get("files", [])}
    from_file = set(inventory.secrets_from_files.get(service.name, ())) - of_files
    before = {name: value for name, value in stored.items() if name in now or name in from_file}
    before |= variables(service.previous, stored)
    changes = {
        "changed": [name for name in now if before.get(name, now[name]) != now[name]],
        "new": now.keys() - before.keys(),
        "removed": before.keys() - now.keys(),
    }
    service.notes += [
        f"Variables that are {kind}: {', '.join(sorted(names))}." for kind, names in changes.items() if names
    ]
