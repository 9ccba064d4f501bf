"""Read the key `schedules` of an entry of `services` (docs/how-to/commands-and-schedules.md)."""

from __future__ import annotations

import hashlib
import re
import zoneinfo
from collections.abc import Iterator, Mapping
from functools import cache
from typing import Any

from ansible_collections.freehold.platform.plugins.filter.cron import calendar_events

from freehold.model.forms import NAME_PATTERN as NAME

DEFAULTS = {"timezone": "UTC", "timeout_seconds": 3600, "retries": 0}
LIMITS = {"timeout_seconds": range(1, 7 * 86400 + 1), "retries": range(11)}
MAX_SCHEDULES = 50
UNITS = "/etc/systemd/system"


@cache
def _zones() -> dict[str, str]:
    return {name.lower(): name for name in zoneinfo.available_timezones() - {"localtime"}}


def _read(entry: Mapping[str, Any], given: object) -> dict[str, Any]:
    """Return a schedule with all keys and the name of its timer, or raise ValueError."""
    service = entry["name"]
    if not isinstance(given, Mapping) or not re.fullmatch(NAME, str(given.get("name"))):
        raise ValueError(f"each of `schedules` of {service} needs a `name` like daily-report (it is {given})")
    one: dict[str, Any] = DEFAULTS | {key: value for key, value in given.items() if value is not None}
    place = f"of the schedule {one['name']} of {service}"
    if not isinstance(one.get("command"), list) or not (one["command"] or entry.get("task")):
        raise ValueError(f"`command` {place} must be a list such as [python, report.py] (it is {one.get('command')})")
    for key, allowed in LIMITS.items():
        if not re.fullmatch("[0-9]{1,9}", str(one[key])) or int(one[key]) not in allowed:
            raise ValueError(f"`{key}` {place} must be from {allowed[0]} to {allowed[-1]} (it is {one[key]})")
    zone = str(one["timezone"]).strip().lower()
    if not (zone := "UTC" if zone == "utc" else _zones().get(zone, "")):
        raise ValueError(f"`timezone` {place} must be a name such as Europe/Paris (it is {one['timezone']})")
    try:
        events = [f"{event} {zone}" for event in calendar_events(str(one.get("cron")))]
    except ValueError as error:
        raise ValueError(f"`cron` {place} is {one.get('cron')}, but {error}") from None
    unit = f"svc-{service}.{one['name']}"
    return {
        "name": one["name"],
        "command": list(map(str, one["command"])),
        **{key: int(one[key]) for key in LIMITS},
        "events": events,
        "unit": f"{unit}.service",
        # A timer that got another time would at once make up for the last such time. A new timer does not.
        "timer": f"{unit}.{hashlib.sha256(str(events).encode()).hexdigest()[:8]}.timer",
    }


def read_schedules(service: Mapping[str, Any]) -> list[dict[str, Any]]:
    """Return the schedules of a service that has no `schedule_problems`."""
    return [_read(service, one) for one in service["schedules"]]


def schedule_problems(service: Mapping[str, Any]) -> list[str]:
    """Return a message for each wrong schedule."""
    if not isinstance(service["schedules"], list) or len(service["schedules"]) > MAX_SCHEDULES:
        return [f"`schedules` of {service['name']} must be a list of at most {MAX_SCHEDULES}"]
    problems, names = [], set()
    for given in service["schedules"]:
        try:
            name = _read(service, given)["name"]
        except ValueError as error:
            problems.append(str(error))
        else:
            problems += [f"{service['name']} has two schedules with the name {name}"] * (name in names)
            names.add(name)
    return problems


def schedule_files(service: Mapping[str, Any]) -> Iterator[dict[str, Any]]:
    """Yield the units of a service's schedules, for config_files."""
    for one in read_schedules(service):
        variables = {"owner": service["name"], "schedule": one}
        yield {"src": "schedule.service.j2", "dest": f"{UNITS}/{one['unit']}", "vars": variables}
        yield {"src": "schedule.timer.j2", "dest": f"{UNITS}/{one['timer']}", "vars": variables}


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Any]:
        """Return them by name."""
        return {one.__name__: one for one in (read_schedules, schedule_problems)}
