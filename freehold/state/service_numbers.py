"""The numbers of services, which determine their networks and user IDs. Each is chosen once and never again."""

import json
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from freehold import files
from freehold.errors import UserError

FILE = "service-numbers.json"
# People count from 1, and numbers from before the record are unknown. So the lower half comes last.
CHOICES = (*range(101, 201), *range(100, 0, -1))


def numbered(services: Sequence[Any], folder: str) -> list[Any]:
    """Return the entries, each with a number: its own, the one in the state folder's record, or an unused one."""
    owners = _read(folder)
    recorded = {name: number for number, name in owners.items()}
    given = {str(one.get("number")) for one in services if isinstance(one, Mapping)}
    free = (number for number in CHOICES if number not in owners and str(number) not in given)

    def with_number(service: Mapping[str, Any]) -> dict[str, Any]:
        name = str(service.get("name"))
        number = recorded.get(name) or next(free, 0)
        if not number:
            raise UserError(f"services: all numbers have been used. Give {name} the `number` of a removed service.")
        return {**service, "number": number}

    # What is no mapping is refused later, with a better message.
    return [with_number(one) if isinstance(one, Mapping) and one.get("number") is None else one for one in services]


def record(services: Sequence[Mapping[str, Any]], folder: str) -> None:
    """Add the numbers of these entries to the record, unless the checks of the inventory will refuse them."""
    current = {int(one["number"]): str(one.get("name")) for one in services if one["number"] in CHOICES}
    if not folder or len(set(current.values())) != len(services):
        return
    known = _read(folder)
    owners = {number: "" if name in current.values() else name for number, name in known.items()} | current
    if owners != known:
        Path(folder).mkdir(mode=0o700, parents=True, exist_ok=True)
        files.replace(Path(folder, FILE), json.dumps(owners, indent=2, sort_keys=True) + "\n")


def names(folder: str) -> set[str]:
    """Return the names of all services in the record, also of removed ones."""
    return set(_read(folder).values()) - {""}


def _read(folder: str) -> dict[int, str]:
    """Return the service of each number that was ever used. It is empty if that service has another number now."""
    file = Path(folder, FILE)
    if not folder or not file.exists():
        return {}
    try:
        return {int(number): str(name) for number, name in json.loads(file.read_bytes()).items()}
    except (ValueError, AttributeError) as error:
        raise UserError(f"{file} is damaged: {error}. Restore it from another controller or a backup.") from error
