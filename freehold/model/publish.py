"""The key `publish` of a service, and an entry of `topology_published`: a TCP port at the edge.

See docs/deploy/domains.md#tcp-ports.
"""

import ipaddress
from collections.abc import Iterable, Mapping
from typing import Annotated, Any, Self

from freehold.model import forms
from freehold.model.components import PORTS
from freehold.model.section import Place, Section, parse, plain

# The proxies that each app host has for its own containers.
_STORES = {"postgres": "postgres-read-write", "postgres_read": "postgres-read-only", "rabbitmq": "amqp"}
# Of programs on loopback that `topology_ports` does not list.
_OTHER_PORTS = ("53", "179", "5000-5001", "8404")
_NETWORKS = "a list of IPv4 networks such as [192.0.2.0/24], or [0.0.0.0/0] for everybody"


def _network(value: object) -> str:
    ipaddress.IPv4Network(text := str(value).strip(), strict=False)
    return text


class PublishedStore(Section, frozen=True):
    """A port at the edge. The stores have their own TLS, and do not know the PROXY protocol."""

    example = "{port: 8883, allow: [192.0.2.0/24]}"

    # Linux takes higher ports for outgoing connections.
    port: Annotated[int, forms.number(1, 32767).but(is_required=True)] = 0
    """Port at the edge, below 32768. It cannot be one that [the platform uses](../reference/network.md)."""
    allow: Annotated[tuple[str, ...], forms.some(forms.Form(_network, ""), _NETWORKS, low=1).but(is_required=True)] = ()
    """IPv4 networks that may connect. `0.0.0.0/0` is everybody."""
    connections: Annotated[int, forms.number(1, 10**6 - 1)] = 500
    """Open connections on each edge host. New ones wait."""
    idle_seconds: Annotated[int, forms.number(1, 2 * 10**6 - 1)] = 3600
    """The edge closes a connection without data after this time."""

    @classmethod
    def locate(cls, given: Mapping[str, Any], place: Place) -> Place:
        """Return a place whose keys messages name as "`port` in `publish` of broker"."""
        return place.called(str(place), "in")

    @classmethod
    def read(cls, given: object, place: Place) -> Self:
        """Return the section, or one with defaults if `given` is no mapping. `place` then has that problem."""
        return parse(cls, given, place) or cls()

    def for_roles(self, name: str, hosts: str, backend: str) -> dict[str, Any]:
        """Return an entry of `topology_tcp`. `backend` is that of the host proxies on `hosts`."""
        numbers = {key: str(getattr(self, key)) for key in ("port", "connections", "idle_seconds")}
        return plain(Publish()) | plain(self) | numbers | {"name": name, "hosts": hosts, "backend": backend}


class Publish(PublishedStore, frozen=True):
    """The port of a TCP service at the edge."""

    tls: Annotated[str, forms.choice("pass", "terminate").in_any_case()] = "pass"
    """`pass` forwards the bytes as they are, with or without TLS. With `terminate`, the edge uses the site's
    certificate, and the service gets plain TCP."""
    proxy_protocol: bool = False
    """Whether each connection starts with the client's address (PROXY protocol, version 2)."""


def read_stores(stores: Mapping[str, object]) -> tuple[list[dict[str, Any]], list[str]]:
    """Return the entries of `topology_tcp` for the valid part of `topology_published`, and a message for the rest."""
    entries, problems = [], []
    for store, given in stores.items():
        if store not in _STORES:
            problems.append(f"topology_published can have {', '.join(_STORES)} (it has {store})")
            continue
        published = PublishedStore.read(given, place := Place(f"topology_published.{store}"))
        # No entry of `services` can have this name.
        entries += [] if place.problems else [published.for_roles(f"platform_{store}", "app", _STORES[store])]
        problems += place.messages
    return entries, problems


def with_access(
    entries: list[dict[str, Any]], problems: list[str], access: Iterable[Mapping[str, Any]], ports: Mapping[str, int]
) -> dict[str, Any]:
    """Return `topology_tcp`: the `entries`, their rows for the `access` matrix, and all `problems`."""
    inner, clashes = int(ports.get("host_proxy_tcp", PORTS["host_proxy_tcp"])), []
    taken = [*_OTHER_PORTS, inner, *ports.values(), *(one for row in access for one in row["ports"])] if entries else []
    for entry in entries:
        if any(int(ends[0]) <= int(entry["port"]) <= int(ends[-1]) for ends in (str(one).split("-") for one in taken)):
            clashes.append(f"{entry['name']} needs another port than {entry['port']}, which is in use")
        taken.append(entry["port"])
    rows = [{"from": ["any"], "to": "edge", "ports": [int(one["port"])], "why": "published"} for one in entries]
    groups = sorted({one["hosts"] for one in entries})
    rows += [{"from": ["edge"], "to": group, "ports": [inner], "why": "published ports"} for group in groups]
    return {"entries": entries, "inner_port": inner, "access": rows, "problems": problems + clashes}
