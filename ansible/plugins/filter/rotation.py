"""Users and passwords while `freehold secrets rotate` runs. `rotation` is the variable `topology_rotation`.

Secrets are found by their value, so that this also works in lists of users that an inventory has changed.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

SPARE = "_rotation"

Rotation = Mapping[str, Any]


def _changes(rotation: Rotation) -> list[Mapping[str, str]]:
    return list(rotation.get("secrets", {}).values())


def _with_spare(password: object, rotation: Rotation) -> Mapping[str, str] | None:
    return next((one for one in _changes(rotation) if one["way"] == "spare" and one["new"] == str(password)), None)


def valid_passwords(password: object, rotation: Rotation) -> list[str]:
    """Return a password, and the one that it replaces or that will replace it."""
    pairs = [(one["old"], one["new"]) for one in _changes(rotation)]
    return list(dict.fromkeys([str(password), *(one for pair in pairs if str(password) in pair for one in pair)]))


def with_spares(users: Iterable[Mapping[str, Any]], rotation: Rotation) -> list[dict[str, Any]]:
    """Return the users of a server that has one password per user, and a spare user for each password that changes."""
    found = []
    for user in users:
        if change := _with_spare(user.get("password"), rotation):
            found.append({**user, "password": change["old" if rotation["step"] == "accept" else "new"]})
            found.append({**user, "name": f"{user['name']}{SPARE}"})
        else:
            found.append(dict(user))
    return found


def login_name(name: str, password: object, rotation: Rotation) -> str:
    """Return the user that a client logs in as."""
    return f"{name}{SPARE}" if rotation.get("step") == "accept" and _with_spare(password, rotation) else name


def unused_spares(users: Iterable[Mapping[str, Any]]) -> list[str]:
    """Return the names that spares of these users would have, unless they are among them."""
    names = [user["name"] for user in users]
    return [f"{name}{SPARE}" for name in names if f"{name}{SPARE}" not in names]


def with_other_keys(service: Mapping[str, Any], others: Mapping[str, str]) -> dict[str, Any]:
    """Return a service that also gets the other keys for its keys. `others` has their names, or empty texts."""
    names = service["secrets"]
    if not isinstance(names, list):  # refused later, with a better message
        return dict(service)
    more = [other for key, other in others.items() if other and key in names]
    return {**service, "secrets": [*names, *(name for name in more if name not in names)]}


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Any]:
        """Return them by name."""
        return {one.__name__: one for one in (valid_passwords, with_spares, login_name, unused_spares, with_other_keys)}
