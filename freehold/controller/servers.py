"""Inspect existing servers for `freehold init --hosts`, and choose the network between them."""

from __future__ import annotations

import ipaddress
import json
from ipaddress import IPv4Network
from typing import Any

from freehold.controller import playbooks
from freehold.errors import NoAnswerError, UserError, WrongValueError

# Freehold's containers have these addresses on every app host.
CONTAINERS = IPv4Network("10.89.0.0/16")
PRIVATE = [IPv4Network(network) for network in ("10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10")]


def survey(hosts: list[str], user: str) -> list[dict[str, Any]]:
    """Return what each server reports.

    Raises:
        NoAnswerError: at least one does not answer, or its user cannot become root.
    """
    asked = {
        "access": [],
        "addresses": {},
        "tiers": [],
        "loopback_ports": [],
        "paths": ["/var/lib"],
        "ntp_servers": [],
        "suite": "trixie",
        "mark": "/etc/freehold/pki/ca.crt",
        "ssh_ports": [],
    }
    answers = playbooks.ask_servers(hosts, user, "freehold.platform.host_survey", json.dumps(asked))
    silent = {
        host: answer.get("survey", {}).get("why") or answer.get("msg", "")
        for host, answer in answers.items()
        if not answer.get("survey", {}).get("reached")
    }
    if silent:
        reasons = "".join(f"{host}: {' '.join(str(why).split())}\n" for host, why in silent.items())
        raise NoAnswerError(
            f"{reasons}`ssh {user}@{next(iter(silent))}` must work from here without a password and with a known host "
            "key. The user must be root or use sudo without a password."
        )
    return [answers[host] for host in hosts]


def choose(hosts: list[str], networks: list[list[str]]) -> list[str]:
    """Return by which addresses the servers reach each other: in a private network, if they share one.

    `networks` has for each server its addresses with the length of the network's prefix, such as 10.0.0.3/24.
    """
    found = [
        {interface.network: str(interface.ip) for interface in map(ipaddress.IPv4Interface, its)} for its in networks
    ]
    for network in sorted(set.intersection(*(set(its) for its in found)), key=lambda one: (not is_private(one), one)):
        addresses = [its[network] for its in found]
        # Bridges of containers have the same address on every server.
        if len({*addresses}) == len(hosts) and not network.overlaps(CONTAINERS):
            return addresses
    # Some providers route a private network, and each server has an address without neighbours.
    alone = [[ip for network, ip in its.items() if is_private(network) and network.prefixlen == 32] for its in found]
    if all(len(its) == 1 for its in alone):
        return [its[0] for its in alone]
    for host, its in zip(hosts, found, strict=True):
        if host not in its.values():
            raise UserError(
                f"The server at {host} has only the addresses {', '.join(its.values())}, and shares no network with "
                "the others. Connect the servers to a private network, or give addresses that they have themselves."
            )
    return hosts


def check_free_address(vip: str, addresses: list[str], networks: list[list[str]]) -> None:
    """Refuse a virtual IP that the servers cannot take over by themselves, next to these addresses of theirs."""
    if vip in addresses:
        raise WrongValueError("vip", f"must be an address that no server has (it is {vip})")
    for address, its in zip(addresses, networks, strict=True):
        network = next(one.network for one in map(ipaddress.IPv4Interface, its) if str(one.ip) == address)
        if ipaddress.IPv4Address(vip) not in network:
            raise WrongValueError(
                "vip",
                f"must be a free address in a network that the servers share (it is {vip}, but {address} is in "
                f"{network}). For a floating address of your provider, add --claim. Otherwise use --vip dns",
            )


def controller_networks(logins: list[dict[str, str]]) -> list[str]:
    """Return the networks from which this machine logs in, as the servers see them."""
    addresses = sorted({login["address"] for login in logins if login})
    if others := [address for address in addresses if ":" in address]:
        raise WrongValueError(
            "hosts",
            f"must be reached over IPv4 (this machine logged in from {others[0]}). Give the servers' IPv4 addresses, "
            "or set `AddressFamily inet` for them in your SSH configuration",
        )
    return [f"{address}/32" for address in addresses]


def is_private(network: IPv4Network) -> bool:
    """Return whether a network is for private use. Python also counts networks that documentation uses."""
    return any(network.subnet_of(one) for one in PRIVATE)
