"""Read what the edge publishes on TCP ports: services with `kind: tcp`, and stores (docs/how-to/tcp.md)."""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

DEFAULTS = {"port": "", "allow": [], "connections": 500, "idle_seconds": 3600}
# The stores have their own TLS, and do not know the PROXY protocol.
FOR_SERVICES = {"tls": "pass", "proxy_protocol": False}
# Linux takes higher ports for outgoing connections.
NUMBERS = {"port": range(1, 32768), "connections": range(1, 10**6), "idle_seconds": range(1, 2 * 10**6)}
WORDS = {"tls": ("pass", "terminate"), "proxy_protocol": ("true", "false", "yes", "no")}
# The proxies that each app host has for its own containers.
STORES = {"postgres": "postgres-read-write", "postgres_read": "postgres-read-only", "rabbitmq": "amqp"}
# Of programs on loopback that `topology_ports` does not list.
OTHER_PORTS = ("53", "179", "5000-5001", "8404")


def _is_network(text: str) -> bool:
    try:
        ipaddress.IPv4Network(text, strict=False)
    except ValueError:
        return False
    return True


def _problems(entry: Mapping[str, Any]) -> Iterator[tuple[str, str]]:
    """Yield each wrong key, with what it must be."""
    for key, allowed in NUMBERS.items():
        if not re.fullmatch("[0-9]{1,9}", entry[key]) or int(entry[key]) not in allowed:
            yield key, f"from {allowed[0]} to {allowed[-1]}"
    for key, words in WORDS.items():
        if entry[key] not in words:
            yield key, " or ".join(words[:2])
    if not entry["allow"] or not all(map(_is_network, entry["allow"])):
        yield "allow", "a list of IPv4 networks such as [192.0.2.0/24], or [0.0.0.0/0] for everybody"


def _read(place: str, given: object, defaults: Mapping[str, Any]) -> tuple[dict[str, Any], list[str]]:
    if not isinstance(given, Mapping):
        return {}, [f"{place} must be a mapping such as {{port: 8883, allow: [192.0.2.0/24]}} (it is {given})"]
    merged = {**FOR_SERVICES, **defaults, **{key: value for key, value in given.items() if value is not None}}
    entry: dict[str, Any] = {key: str(merged[key]).strip().lower() for key in DEFAULTS | FOR_SERVICES}
    allow = merged["allow"]
    entry["allow"] = [str(one).strip() for one in (allow if isinstance(allow, list) else [allow])]
    problems = [f"{place} can have {', '.join(defaults)} (it has {key})" for key in given if key not in defaults]
    problems += [
        f"`{key}` in {place} must be {right} (it is {merged[key] or 'missing'})" for key, right in _problems(entry)
    ]
    return entry | {"proxy_protocol": entry["proxy_protocol"] in {"true", "yes"}}, problems


def _services(services: Iterable[Mapping[str, Any]]) -> Iterator[tuple[dict[str, Any], list[str]]]:
    for service in services:
        name = service.get("name")
        if service.get("kind") == "tcp":
            entry, problems = _read(f"`publish` of {name}", service.get("publish"), DEFAULTS | FOR_SERVICES)
            for_http = [key for key in ("routes", "health", "metrics") if service.get(key)]
            problems += [f"`{key}` of {name} needs HTTP: remove it, or `kind: tcp`" for key in for_http]
            yield entry | {"name": name, "hosts": service.get("hosts", "app"), "backend": f"service-{name}"}, problems
        elif service.get("publish"):
            yield {}, [f"`publish` of {name} needs `kind: tcp`"]


def _stores(stores: Mapping[str, Any]) -> Iterator[tuple[dict[str, Any], list[str]]]:
    for store, given in stores.items():
        if store in STORES:
            entry, problems = _read(f"topology_published.{store}", given, DEFAULTS)
            # No entry of `services` can have this name.
            yield entry | {"name": f"platform_{store}", "hosts": "app", "backend": STORES[store]}, problems
        else:
            yield {}, [f"topology_published can have {', '.join(STORES)} (it has {store})"]


def _is_in(port: str, ranges: Iterable[object]) -> bool:
    return any(int(ends[0]) <= int(port) <= int(ends[-1]) for ends in (str(one).split("-") for one in ranges))


def edge_tcp(
    services: Iterable[Mapping[str, Any]],
    stores: Mapping[str, Any],
    access: Iterable[Mapping[str, Any]],
    ports: Mapping[str, int],
) -> dict[str, Any]:
    """Return the published `entries` with all keys, their rows for the `access` matrix, and all `problems`."""
    read = [*_services(services), *_stores(stores)]
    entries, problems = [one for one, wrong in read if not wrong], [text for _, wrong in read for text in wrong]
    inner = int(ports.get("host_proxy_tcp", 8444))
    taken = [*OTHER_PORTS, inner, *ports.values(), *(port for row in access for port in row["ports"])] if read else []
    for entry in entries:
        if _is_in(entry["port"], taken):
            problems.append(f"{entry['name']} needs another port than {entry['port']}, which is in use")
        taken.append(entry["port"])
    rows = [{"from": ["any"], "to": "edge", "ports": [int(one["port"])], "why": "published"} for one in entries]
    groups = sorted({one["hosts"] for one in entries})
    rows += [{"from": ["edge"], "to": group, "ports": [inner], "why": "published ports"} for group in groups]
    return {"entries": entries, "inner_port": inner, "access": rows, "problems": problems}


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Any]:
        """Return them by name."""
        return {"edge_tcp": edge_tcp}
