"""Read the key `limits` of the entries of `services` (docs/how-to/limits.md)."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

MAX_LIMITS = 8
DEFAULTS = {"max": "", "seconds": 60, "by": "client", "count": "requests", "path": "/", "method": "", "statuses": []}
CHOICES = {"by": ("client", "token", "all"), "count": ("requests", "errors", "failed_logins", "connections")}
NUMBERS = {"max": range(1, 10**9), "seconds": range(1, 86401)}
STATUSES = {"errors": ["400:499"], "failed_logins": ["401", "403"]}
TEXTS = {
    "path": ("/[A-Za-z0-9._~/-]*", "a path such as /login"),
    "method": ("[A-Za-z]*", "an HTTP method such as POST"),
}


def _problems(limit: Mapping[str, Any]) -> list[tuple[str, str]]:
    """Return each wrong key, with what it must be."""
    found = [(key, f"one of {', '.join(names)}") for key, names in CHOICES.items() if limit[key] not in names]
    found += [(key, right) for key, (pattern, right) in TEXTS.items() if not re.fullmatch(pattern, limit[key])]
    for key, allowed in NUMBERS.items():
        if not re.fullmatch("[0-9]{1,9}", limit[key]) or int(limit[key]) not in allowed:
            found.append((key, f"from {allowed[0]} to {allowed[-1]}"))
    if limit["statuses"] and limit["count"] not in STATUSES:
        found.append(("statuses", f"left out with `count: {limit['count']}`"))
    elif len(limit["statuses"]) > 20 or not all(re.fullmatch("[2-5][0-9]{2}", one) for one in limit["statuses"]):
        found.append(("statuses", "a list of at most 20 HTTP statuses such as [401, 403]"))
    return found


def _read(service: str, number: int, given: object) -> tuple[dict[str, Any], list[str]]:
    place = f"limit {number} of {service}"
    if not isinstance(given, Mapping):
        return {}, [f"{place} must be a mapping such as {{max: 100, seconds: 60}} (it is {given})"]
    merged = DEFAULTS | {key: value for key, value in given.items() if value is not None}
    limit: dict[str, Any] = {key: str(merged[key]).strip().lower() for key in DEFAULTS}
    statuses = merged["statuses"]
    limit["statuses"] = [str(one).strip() for one in (statuses if isinstance(statuses, list) else [statuses])]
    problems = [f"{place} can have {', '.join(DEFAULTS)} (it has {key})" for key in given if key not in DEFAULTS]
    problems += [
        f"`{key}` of {place} must be {right} (it is {merged[key] or 'missing'})" for key, right in _problems(limit)
    ]
    is_concurrent = limit["count"] == "connections"
    return limit | {
        "service": service,
        "name": f"{service}-{number}",
        "number": number,
        "path": re.sub("/+", "/", limit["path"] + "/"),
        "method": limit["method"].upper(),
        "statuses": limit["statuses"] or STATUSES.get(limit["count"], []),
        "seconds": "1" if is_concurrent else limit["seconds"],
        # A client is not to blame for what others send, or for a service that answers slowly.
        "is_offence": limit["by"] != "all" and not is_concurrent,
    }, problems


def edge_limits(services: list[Mapping[str, Any]]) -> dict[str, list[Any]]:
    """Return the `limits` of all services with all keys, and a message for each mistake in `problems`."""
    limits, problems = [], []
    for service in services:
        name, given = str(service.get("name")), service.get("limits") or []
        given = given if isinstance(given, list) else [given]
        if len(given) > MAX_LIMITS:
            problems.append(f"{name} can have at most {MAX_LIMITS} `limits` (it has {len(given)})")
        elif given and not service.get("routes"):
            problems.append(f"`limits` of {name} have no effect without `routes`: remove them")
        for number, one in enumerate(given[:MAX_LIMITS], 1):
            limit, wrong = _read(name, number, one)
            limits += [] if wrong else [limit]
            problems += wrong
    return {"limits": limits, "problems": problems}


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Any]:
        """Return them by name."""
        return {"edge_limits": edge_limits}
