"""Whether the DNS name of a site leads to its edge hosts."""

import socket
from collections.abc import Mapping
from ipaddress import IPv4Network
from typing import Any
from urllib.parse import urlsplit

from freehold.connect.server_network import is_private

VARIABLES = ("topology_url", "topology_vip", "topology_bgp_address", "address", "ansible_host", "fleet_provider")


def doubt(edge: Mapping[str, Mapping[str, Any]]) -> str:
    """Return why the name may not lead to the edge, or nothing. `edge` has the VARIABLES of each edge host.

    This can only explain a failure: a load balancer or NAT may pass another address on to the edge.
    """
    first = next(iter(edge.values()))
    name = urlsplit(first["topology_url"]).hostname or ""
    found = _addresses(name)
    if not found:
        return f"This machine finds no IPv4 address for {name}."
    shared = [address for address in (first["topology_vip"], first["topology_bgp_address"]) if address]
    reached = [_ipv4_name(host) for host in edge.values()]
    own = {*shared, *(host["address"] for host in edge.values()), *(one for at in reached for one in _addresses(at))}
    # On AWS, users connect to an Elastic IP, which is not in the inventory.
    if found <= own or first["fleet_provider"] == "aws" or not all(shared or reached):
        return ""
    return f"{name} leads to {', '.join(sorted(found - own))}, but the edge is at {', '.join(shared or reached)}."


def _ipv4_name(host: Mapping[str, Any]) -> str:
    """Return how users reach a host over IPv4, or nothing if the inventory has only IPv6 and a private address."""
    if ":" not in (name := str(host["ansible_host"] or host["address"])):
        return name
    return "" if is_private(IPv4Network(host["address"])) else str(host["address"])


def _addresses(name: str) -> set[str]:
    try:
        return {str(found[4][0]) for found in socket.getaddrinfo(name, None, socket.AF_INET)}
    except OSError, UnicodeError:
        return set()
