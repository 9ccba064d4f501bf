"""Read the key `needs` of an entry of `services` (docs/reference/needs.md)."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any

from ansible.module_utils.parsing.convert_bool import boolean
from ansible_collections.freehold.platform.plugins.filter.task_options import QUEUE, with_task_queue

NAME = "[a-z][a-z0-9-]{0,39}"
DEAD = "-dead"
EGRESS = {
    "postgres": "postgres",
    "valkey": "valkey_proxy",
    "rabbitmq": "rabbitmq_proxy",
    "bucket": "storage",
    "login": "identity",
    "encryption": "encryption",
}
# With one of these options, a need has no server of its own to configure. It can then have only those next to it.
ONLY_WITH = {"from": ("owner",), "cluster": ("name", "evict")}


@dataclass(frozen=True)
class Option:
    """An option of a need. `read` raises ValueError or TypeError for a value that is not `right`."""

    read: Callable[[Any], Any]
    right: str


def _text(pattern: str) -> Callable[[Any], str]:
    def read(value: object) -> str:
        if isinstance(value, Mapping | list | bool) or not re.fullmatch(pattern, str(value)):
            raise ValueError(value)
        return str(value)

    return read


def _texts(pattern: str) -> Callable[[Any], list[str]]:
    def read(values: object) -> list[str]:
        if not isinstance(values, list):
            raise TypeError(values)
        return list(map(_text(pattern), values))

    return read


_NAME = Option(_text(NAME), "at most 40 lowercase letters, digits and hyphens, starting with a letter")
_FROM = Option(_text(r"[\w.-]{1,100}"), "the name of an entry of `external`")
_SWITCH = Option(boolean, "true or false")
OPTIONS = {
    "postgres": {
        "name": _NAME,
        "owner": _SWITCH,
        "connections": Option(lambda value: int(_text("[1-9][0-9]{0,3}")(value)), "a number from 1 to 9999"),
        "extensions": Option(_texts("[a-z][a-z0-9_-]{0,62}"), "a list of names such as [pg_trgm, vector]"),
        "from": _FROM,
    },
    "valkey": {
        "name": _NAME,
        "memory_mb": Option(
            lambda value: int(_text("1[6-9]|[2-9][0-9]|[1-9][0-9]{2,6}")(value)), "a number, 16 or more"
        ),
        "evict": _SWITCH,
        "cluster": _SWITCH,
    },
    "rabbitmq": {
        "name": _NAME,
        "queues": Option(
            _texts(QUEUE),
            f"a list of names of letters, digits and _.- that neither start with amq. nor end with {DEAD}",
        ),
    },
    "bucket": {
        "name": _NAME,
        "public": _SWITCH,
        "quota_mb": Option(lambda value: int(_text("[0-9]{1,12}")(value)), "a number, 0 or more"),
        "from": _FROM,
    },
    "login": {
        "name": _NAME,
        "callbacks": Option(
            _texts(r"(https://[^/*\s]+)?/[^*\s]*"), "a list of paths or of addresses with https://, without wildcards"
        ),
    },
    "mail": {"from": _FROM},
    "encryption": {"name": _NAME},
}


def _options(kind: str, given: Mapping[str, Any], place: str) -> tuple[dict[str, Any], list[str]]:
    options, problems = {}, []
    for key, value in given.items():
        if key not in OPTIONS[kind]:
            problems.append(f"`needs.{kind}` {place} can have {', '.join(OPTIONS[kind])} (it has {key})")
        elif value is not None:
            try:
                options[key] = OPTIONS[kind][key].read(value)
            except (TypeError, ValueError):
                problems.append(f"`needs.{kind}.{key}` {place} must be {OPTIONS[kind][key].right} (it is {value})")
    problems += [
        f"`needs.{kind}.{other}` {place} has no effect with `{key}`: remove one of them"
        for key, allowed in ONLY_WITH.items()
        for other in options
        if options.get(key) and other not in (key, *allowed)
    ]
    return options, problems


def read_needs(service: Mapping[str, Any]) -> tuple[dict[str, dict[str, Any]], list[str]]:
    """Return the valid needs of a service, each with its `name`, and a message for everything else."""
    given, place = with_task_queue(service), f"of {service.get('name')}"
    if not isinstance(given, Mapping):
        return {}, [f"`needs` {place} must be a mapping such as {{postgres: {{}}}} (it is {given})"]
    needs, problems = {}, []
    for kind, options in given.items():
        if kind not in OPTIONS:
            problems.append(f"`needs` {place} can have {', '.join(OPTIONS)} (it has {kind})")
        elif not isinstance(options, Mapping | None):
            problems.append(f"`needs.{kind}` {place} must be a mapping such as {{}} (it is {options})")
        else:
            valid, wrong = _options(kind, options or {}, place)
            needs[kind] = {"name": str(service.get("name"))} | ({"from": "mail"} if kind == "mail" else {}) | valid
            problems += wrong
    return needs, problems


def _egress(kind: str, need: Mapping[str, Any]) -> str:
    return "names" if "from" in need else "valkey" if need.get("cluster") else EGRESS[kind]


def with_needs(service: Mapping[str, Any]) -> dict[str, Any]:
    """Return a service whose needs have their names, and whose `egress` leads to them."""
    needs, egress = read_needs(service)[0], service["egress"]
    if isinstance(egress, list):  # otherwise refused later, with a better message
        more = dict.fromkeys(_egress(kind, need) for kind, need in needs.items())
        egress = [*egress, *(name for name in more if name not in egress)]
    return {**service, "needs": needs, "egress": egress}


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Any]:
        """Return them by name."""
        return {"with_needs": with_needs}
