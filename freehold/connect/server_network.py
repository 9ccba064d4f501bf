"""Choose the network between existing servers, from what each of them reaches of the others."""

import itertools
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from ipaddress import IPv4Address, IPv4Interface, IPv4Network
from typing import Any

from freehold.errors import UserError, WrongValueError

# Freehold's containers have these addresses on every app host.
CONTAINERS = IPv4Network("10.89.0.0/16")
# Interfaces behind which only containers and virtual machines of the same server are.
LOCAL_BRIDGE = re.compile(r"docker\d+|br-[0-9a-f]{12}|(cni-)?podman\d+|cni\d+|(vir|lxc|lxd|incus)br\d+")
PRIVATE = [IPv4Network(network) for network in ("10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10")]

# What the module host_routes returns on one server.
Reached = Mapping[str, Mapping[str, Any]]


@dataclass(frozen=True)
class Server:
    """A server with the IPv4 addresses by which others might reach it, the best first."""

    host: str
    interfaces: tuple[IPv4Interface, ...]
    keys: frozenset[str]

    @classmethod
    def of(cls, host: str, survey: Mapping[str, Any], *, vip: str = "", is_alone: bool = False) -> Server:
        """Return a server from the result of the module host_survey."""
        found = {IPv4Interface(one["address"]): one for one in survey["interfaces"]}
        public = {one["name"] for address, one in found.items() if not is_private(address.network)}

        def rank(address: IPv4Interface) -> tuple[object, ...]:
            name, is_own = found[address]["name"], is_private(address.network)
            # Such an address may lead nowhere, as DigitalOcean's anchor address does. A single server cannot try it.
            is_doubtful = is_own and name in public
            return (
                not (vip and IPv4Address(vip) in address.network),
                # It is there for people, needs its vendor's service, and does not carry VRRP.
                name.startswith("tailscale"),
                is_doubtful and is_alone,
                not is_own,
                found[address]["is_tunnel"],
                is_doubtful,
                str(address.ip) != host,
                address,
            )

        usable = (one for one in found if one.ip not in CONTAINERS and not LOCAL_BRIDGE.fullmatch(found[one]["name"]))
        return cls(host, tuple(sorted(usable, key=rank)), frozenset(survey["host_keys"]))

    @property
    def addresses(self) -> list[str]:
        """Its addresses, the best first."""
        return [str(one.ip) for one in self.interfaces]


def choose(servers: Sequence[Server], reached: Sequence[Reached]) -> list[str]:
    """Return an address for each server, such that each reaches all others from its own.

    Raises:
        UserError: the servers have no such addresses.
    """

    def source(one: int, other: int, address: str) -> str:
        """Return from which address one server reaches another at this one. A stranger may have it, too."""
        found, keys = reached[one].get(address), servers[other].keys
        is_stranger = found and found["keys"] and keys and keys.isdisjoint(found["keys"])
        return str(found["source"]) if found and not is_stranger else ""

    def completed(chosen: list[str]) -> Iterator[list[str]]:
        if (new := len(chosen)) == len(servers):
            yield chosen
            return
        for own in servers[new].addresses:
            if all(source(old, new, own) == its and source(new, old, its) == own for old, its in enumerate(chosen)):
                yield from completed([*chosen, own])

    if found := next(completed([]), None):
        return found
    silent = [
        f"{servers[one].host} reaches {servers[other].host} at none of its addresses "
        f"({', '.join(servers[other].addresses)}).\n"
        for one, other in itertools.permutations(range(len(servers)), 2)
        if not any(source(one, other, address) for address in servers[other].addresses)
    ]
    raise UserError(
        f"{''.join(silent)}The servers share no IPv4 network. Connect them to a private network, or give each a public "
        "address on its own interface. A firewall between them must allow the ports in docs/reference/network.md."
    )


def check_free_address(vip: str, addresses: Sequence[str], servers: Sequence[Server]) -> None:
    """Refuse a virtual IP that the servers cannot take over by themselves, next to these addresses of theirs."""
    if vip in addresses:
        raise WrongValueError("vip", f"must be an address that no server has (it is {vip})")
    for address, server in zip(addresses, servers, strict=True):
        network = next(one.network for one in server.interfaces if str(one.ip) == address)
        if IPv4Address(vip) not in network:
            raise WrongValueError(
                "vip",
                f"must be a free address in a network that the servers share (it is {vip}, but {address} is in "
                f"{network}). For a floating address of your provider, add --claim. Otherwise use --vip dns",
            )


def is_private(network: IPv4Network) -> bool:
    """Return whether a network is for private use. Python also counts networks that documentation uses."""
    return any(network.subnet_of(one) for one in PRIVATE)
