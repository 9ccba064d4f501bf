"""The tables of the keys of a service, and the JSON Schema for editors, made from freehold/model."""

import json
import re
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

from freehold import paths
from freehold.dev import needs_docs
from freehold.dev.markdown import code, fill, head, row
from freehold.model.schema import json_schema
from freehold.model.service import Service

SCHEMA = paths.HOME / "docs/reference/services.schema.json"
# The comment before a table names `service`, the key of a service whose own keys it shows, or a table of needs_docs.
EDGE_PAGES = ("deploy/domains.md", "deploy/protection.md", "reference/edge.md")
PAGES = ("reference/services.md", *EDGE_PAGES, "deploy/jobs.md")
LINK = re.compile(r"\[([^\]]*)\]\([^)]*\)")
# Any value in an inventory can be a template.
TEMPLATE = {"type": "string", "pattern": r"\{[{%]"}


def files() -> dict[Path, str]:
    """Return the text of each page with such tables, and of the schema."""
    service, of_needs = json_schema(Service), needs_docs.tables()

    def table(name: str) -> list[str]:
        if name in of_needs:
            return list(of_needs[name])
        rows = _rows(service, nested=False) if name == "service" else _rows(service["properties"][name], nested=True)
        return [*head("key", "default", "meaning"), *rows]

    pages = [paths.HOME / "docs" / page for page in PAGES]
    return {page: fill(page, table) for page in pages} | {SCHEMA: _schema(service)}


def _rows(schema: Mapping[str, Any], above: str = "", *, nested: bool) -> Iterator[str]:
    section = schema.get("items", schema)
    for name, key in section["properties"].items():
        if nested and "properties" in key:
            yield from _rows(key, f"{above}{name}.", nested=True)
            continue
        default = "required" if name in section.get("required", ()) else _default(key)
        yield row(code(above + name), default, key["description"])
        if nested and "properties" in key.get("items", ()):
            yield from _rows(key, f"{above}{name}[].", nested=True)


def _default(key: Mapping[str, Any]) -> str:
    value = key.get("default")
    if value in (None, "", [], {}):
        return "none"
    return code(value if isinstance(value, str) else json.dumps(value))


def _schema(service: Mapping[str, Any]) -> str:
    """Return the schema of a file of variables, with one line for each key of a service."""
    keys = ",\n".join(
        f"  {json.dumps(name)}: {json.dumps(_lenient(key))}" for name, key in service["properties"].items()
    )
    schema = {
        "$schema": "http://json-schema.org/draft-07/schema#",
        "title": "Freehold's services. Generated from freehold/model by `freehold docs`",
        "properties": {"services": _lenient({"type": "array", "items": {"$ref": "#/definitions/service"}})},
        "definitions": {"template": TEMPLATE, "service": {**service, "properties": "KEYS"}},
    }
    return json.dumps(schema).replace('"KEYS"', f"{{\n{keys}\n}}") + "\n"


def _lenient(schema: Mapping[str, Any]) -> dict[str, Any]:
    """Return a schema that also accepts a template for each value. Its descriptions have no links."""
    strict = dict(schema)
    notes = {"description": LINK.sub(r"\1", strict.pop("description"))} if "description" in strict else {}
    notes |= {"default": strict.pop("default")} if "default" in strict else {}
    if "properties" in strict:
        strict["properties"] = {name: _lenient(key) for name, key in strict["properties"].items()}
    if "items" in strict:
        strict["items"] = _lenient(strict["items"])
    return notes | {"anyOf": [strict, {"$ref": "#/definitions/template"}]}
