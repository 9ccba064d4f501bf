"""The tables of needs and of external servers in the reference of services, made from freehold/model/needs."""

import json
from collections import defaultdict
from collections.abc import Iterator, Mapping

from freehold.dev.markdown import code, head, row
from freehold.model.external import Server
from freehold.model.need import Consumer, OwnNeed, Platform
from freehold.model.needs import KINDS
from freehold.model.schema import json_schema
from freehold.model.section import Section, keys


def tables() -> dict[str, Iterator[str]]:
    """Return the lines of each table, by its name."""
    servers = {name: kind.server for name, kind in KINDS.items() if hasattr(kind, "server")}
    return {
        "needs": _overview(),
        "options": _keys(KINDS, "option", common=OwnNeed),
        "servers": _keys(servers, "key", common=Server),
    }


def _overview() -> Iterator[str]:
    yield from head("need", "what the service gets", "environment variables")
    platform = Platform("secret", {}, "", defaultdict(int), "", "", defaultdict(str), [], {})
    for name, kind in KINDS.items():
        if isinstance(need := kind(), OwnNeed):
            variables = need.variables(Consumer(""), platform, one_off=False)
        else:
            variables = need.server.read({}, "", name)[0].variables(need, one_off=False)
        yield row(code(name), json_schema(kind)["description"], ", ".join(map(code, variables)))


def _keys(sections: Mapping[str, type[Section]], title: str, common: type[Section]) -> Iterator[str]:
    """Yield the keys of each kind. The page itself describes those that the kinds have in common."""
    yield from head("need", title, "default", "meaning")
    for name, section in sections.items():
        schema = json_schema(section)
        for key, about in schema["properties"].items():
            if key not in keys(common):
                value = about.get("default", "")
                default = code(value if isinstance(value, str) else json.dumps(value) if value != [] else "")
                default = "required" if key in schema.get("required", ()) else default
                yield row(code(name), code(key), default, about.get("description", ""))
