"""Placeholders such as `{needs.postgres.password}` in settings, for programs with their own names for variables."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any
from urllib.parse import unquote, urlsplit

PLACEHOLDER = re.compile(r"\{needs\.(\w+)\.(\w+)\}")
URLS = {"postgres": "DATABASE_URL", "valkey": "REDIS_URL", "rabbitmq": "AMQP_URL"}


def _parts(url: str) -> dict[str, str]:
    found = urlsplit(url)
    return {
        "url": url,
        "host": found.hostname or "",
        "port": str(found.port),
        "user": unquote(found.username or "default"),  # as Valkey calls the user without a name
        "password": unquote(found.password or ""),
        "name": unquote(found.path.removeprefix("/")),
    }


def placeholder_problems(service: Mapping[str, Any]) -> list[str]:
    """Return a message for each placeholder that stands for nothing."""
    kinds = [kind for kind in URLS if kind in service["needs"]]
    return [
        f"the setting {name} of {service['name']} has {found[0]}. Write {{needs.KIND.PART}}, with one of its needs "
        f"({', '.join(kinds) or 'it has none'}) and one of {', '.join(_parts(''))}"
        for name, value in service["settings"].items()
        for found in PLACEHOLDER.finditer(value)
        if found[1] not in kinds or found[2] not in _parts("")
    ]


def filled_settings(service: Mapping[str, Any], variables: Mapping[str, str]) -> dict[str, str]:
    """Return the settings that have placeholders, with the values from the variables of the needs."""
    known = {kind: _parts(variables[name]) for kind, name in URLS.items() if name in variables}

    def value_of(found: re.Match[str]) -> str:
        return known.get(found[1], {}).get(found[2], found[0])

    return {
        name: PLACEHOLDER.sub(value_of, value.replace("{gateway}", service["gateway"]))
        for name, value in service["settings"].items()
        if PLACEHOLDER.search(value)
    }


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Any]:
        """Return them by name."""
        return {"placeholder_problems": placeholder_problems}
