"""The form in which the vault keeps the secrets of services: by service and name, the versions from old to new."""

import base64
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

VARIABLE = "service_secrets"
GIVEN, GENERATED, REMOVED = "given", "generated", "removed"


@dataclass(frozen=True)
class Secret:
    """One version of a secret. `state` is GIVEN, GENERATED or REMOVED."""

    version: int
    state: str
    at: str
    by: str
    value: str

    @property
    def is_variable(self) -> bool:
        """Whether a file of environment variables can hold it."""
        return not {"\n", "\r"} & set(self.value)

    def stored(self) -> dict[str, str]:
        """Return it for the vault. In base64, neither YAML nor Ansible's templates can change a value."""
        encoded = base64.b64encode(self.value.encode()).decode()
        return {"version": str(self.version), "state": self.state, "at": self.at, "by": self.by, "base64": encoded}


def versions(stored: Mapping[str, Any], service: str) -> dict[str, list[Secret]]:
    """Return all versions of a service's secrets, by name."""
    return {
        name: [
            Secret(int(one["version"]), one["state"], one["at"], one["by"], base64.b64decode(one["base64"]).decode())
            for one in entries
        ]
        for name, entries in stored.get(service, {}).items()
    }


def current(stored: Mapping[str, Any], service: str) -> dict[str, Secret]:
    """Return the secrets that a service gets, by name."""
    return {name: found[-1] for name, found in versions(stored, service).items() if found[-1].state != REMOVED}
