"""The key `needs` of a service (docs/reference/services.md). Each file in this folder is one kind, with its name."""

import importlib
import pkgutil
from collections.abc import Iterable, Mapping
from typing import Any

import msgspec

from freehold.model.external import Server
from freehold.model.forms import visible
from freehold.model.need import Need, OwnNeed
from freehold.model.schema import json_schema
from freehold.model.section import Place, parse, plain


def _find_kinds() -> dict[str, type[Need]]:
    """Return the need of each file. The file postgres.py has the class Postgres."""
    found: dict[str, type[Need]] = {
        file.name: getattr(importlib.import_module(f"{__name__}.{file.name}"), file.name.title().replace("_", ""))
        for file in pkgutil.iter_modules(__path__)
    }
    return dict(sorted(found.items(), key=lambda item: item[1].position))


KINDS = _find_kinds()
OWN_KINDS = {name: kind for name, kind in KINDS.items() if issubclass(kind, OwnNeed)}


def read_needs(given: object, place: Place) -> dict[str, Need]:
    """Return the needs of the service `place.owner` by their kinds, and add each mistake to the problems of `place`."""
    if not isinstance(given, Mapping):
        place.refuse("a mapping such as {postgres: {}}", given)
        return {}
    needs = {}
    for kind, options in given.items():
        if kind not in KINDS:
            place.report(f"{place} can have {', '.join(KINDS)} (it has {visible(kind)})")
        elif need := parse(KINDS[kind], {} if options is None else options, place.at(kind)):
            is_unnamed = isinstance(need, OwnNeed) and not need.name
            needs[str(kind)] = msgspec.structs.replace(need, name=place.owner) if is_unnamed else need
    return needs


def needs_schema() -> dict[str, Any]:
    """Return the JSON Schema of `needs`. A need without options can be null."""
    kinds = {name: json_schema(kind) | {"type": ["object", "null"]} for name, kind in KINDS.items()}
    return {"type": "object", "properties": kinds, "additionalProperties": False}


def plain_needs(needs: Mapping[str, Need], service: str) -> dict[str, dict[str, Any]]:
    """Return needs as `topology_services` has them: with `name`, `from` if external, and the options that are given."""
    return {
        kind: {"name": service} | plain(need, only_given=True) | ({"from": need.external} if need.external else {})
        for kind, need in needs.items()
    }


def with_egress(egress: Iterable[str], needs: Mapping[str, Need]) -> list[str]:
    """Return the `egress` of a service, followed by the targets that only its needs open."""
    given = list(egress)
    return given + [name for name in dict.fromkeys(need.egress() for need in needs.values()) if name not in given]


def own_needs(needs: Mapping[str, Need]) -> dict[str, OwnNeed]:
    """Return the needs that the platform provides."""
    return {kind: need for kind, need in needs.items() if isinstance(need, OwnNeed) and not need.external}


def servers(needs: Mapping[str, Need], external: object) -> dict[str, tuple[Server, list[str]]]:
    """Return the external server of each need, with its problems, as far as the variable `external` has them."""
    known = external if isinstance(external, Mapping) else {}
    return {
        kind: need.server.read(known[need.external], need.external, kind)
        for kind, need in needs.items()
        if need.external and isinstance(known.get(need.external), Mapping)
    }
