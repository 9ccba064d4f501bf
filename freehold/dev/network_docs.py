"""The tables of docs/reference/network.md, made from the access matrix, from which the firewalls are generated too."""

from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any

import yaml

from freehold import paths
from freehold.dev.markdown import fill, head, row
from freehold.model import components
from freehold.model.components import PORTS
from freehold.state import specs

PAGE = paths.HOME / "docs/reference/network.md"
EXAMPLE = paths.SOURCES / "inventories" / "example" / "hosts.yml"
SOURCES = {"any": "everybody", "controller": "controller"}


def page() -> str:
    """Return the page with tables that match the access matrix."""
    topology = specs.read(paths.ROLES / "topology").defaults
    optional = [
        {**line, "why": f"{line['why']}, with `{line['with']}`"} if "with" in line else line
        for line in components.optional_access(PORTS)
    ]
    access = components.access(PORTS, PORTS["ssh"]) + optional
    tables: dict[str, Callable[..., Iterator[str]]] = {"servers": _servers, "connections": _connections}
    return fill(PAGE, lambda name: tables[name](access, topology["topology_tiers"]))


def _servers(access: list[dict[str, Any]], tiers: list[str]) -> Iterator[str]:
    """Yield what to open if every server is in every tier."""
    yield from head("from", "to", "open")
    for text, target, sources in (
        ("everybody", "servers of the group `edge`", {"any"}),
        ("controller", "all servers", {"controller"}),
        ("all servers", "all servers", set(tiers)),
    ):
        yield row(
            text, target, _ports(line for line in access if sources & set(line["from"]) and not _is_for_users(line))
        )


def _is_for_users(line: Mapping[str, Any]) -> bool:
    """Return whether a row opens an optional port to everybody. Nobody should open that without need."""
    return "with" in line and "any" in line["from"]


def _connections(access: list[dict[str, Any]], tiers: list[str]) -> Iterator[str]:
    """Yield each row of the access matrix, by the tiers that it leads to."""
    groups = yaml.safe_load(EXAMPLE.read_text(encoding="utf-8"))["all"]["children"]
    yield from head("to", "from", "open", "for")

    def reached(line: Mapping[str, Any]) -> list[str]:
        group = line["to"]
        return [] if group == "all" else [group] if group in tiers else list(groups[group]["children"])

    for line in sorted(access, key=lambda line: ([tiers.index(tier) for tier in reached(line)], line["to"])):
        target = ", ".join(reached(line)) or "all"
        target += "" if line["to"] in {target, *tiers} else f" (`{line['to']}`)"
        yield row(target, ", ".join(SOURCES.get(name, name) for name in line["from"]), _ports([line]), line["why"])


def _ports(access: Iterable[Mapping[str, Any]]) -> str:
    """Return the protocols and ports of rows."""
    found: dict[str, set[str]] = {}
    for line in access:
        found.setdefault(line.get("protocol", "tcp").upper(), set()).update(map(str, line["ports"]))
    return "; ".join(
        f"{protocol} {', '.join(sorted(ports, key=lambda port: int(port.partition('-')[0])))}".strip()
        for protocol, ports in sorted(found.items())
    )
