"""What an entry of `services` names: secrets, stores, servers and targets."""

from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple

from freehold.model.needs import KINDS

# The keys whose values are names, with the kind of each.
KEYS = {
    "name": "service",
    "secrets": "secret",
    "pre_deploy_secrets": "secret",
    "egress": "egress",
    "needs.postgres.extensions": "extension",
}


class Use(NamedTuple):
    """`kind` is a key of a grant, and `key` that of the entry."""

    kind: str
    name: str
    key: str


def texts(value: object, key: str) -> list[str]:
    """Return the values of a key such as routes.host, from all items of each list on the way."""
    if isinstance(value, list):
        return [text for item in value for text in texts(item, key)]
    if not key:
        return [] if value is None else [str(value)]
    first, _, rest = key.partition(".")
    return texts(value.get(first), rest) if isinstance(value, Mapping) else []


def of_need(service: str, kind: str, need: Mapping[str, Any]) -> tuple[str, str]:
    """Return the kind and the name of what a need leads to, with the defaults of the roles."""
    if need.get("from") is not None:
        return "external", str(need["from"])
    if kind in KINDS and (usual := KINDS[kind]().external):
        return "external", usual
    return kind, service if need.get("name") is None else str(need["name"])


def of(entry: Mapping[str, Any]) -> Iterator[Use]:
    """Yield all that an entry names."""
    for key, kind in KEYS.items():
        yield from (Use(kind, name, key) for name in texts(entry, key))
    for kind, need in entry.get("needs", {}).items():
        yield Use(*of_need(entry["name"], kind, need), f"needs.{kind}")
    calls = entry.get("calls") or []
    for name in dict.fromkeys(calls.values() if isinstance(calls, Mapping) else calls):
        yield Use("calls", name, "calls")
    for item in texts(entry, "volumes"):
        yield Use("volume", item.partition(":")[0].strip(), "volumes")
