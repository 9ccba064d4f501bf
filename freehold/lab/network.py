"""The network of a lab: its addresses, and the firewall to networks around this machine."""

import contextlib
import hashlib
import ipaddress
import json
import os
import sys
from collections.abc import Iterator
from pathlib import Path

from freehold.lab import debian, firewall, layouts
from freehold.lab.machine import LabError, run
from freehold.lab.podman import podman
from freehold.lab.state import LabState

# Inside of its hosts, services have the networks 10.89.NUMBER.0/24.
SERVICES_PREFIX = "10.89."


def create(lab: LabState) -> bool:
    """Create the network in free addresses unless it exists; return whether it was created."""
    networks = json.loads(podman("network", "ls", "--format", "json") or "[]")
    mine = next((n for n in networks if n["name"] == lab.network), None)
    known = lab.description().get("prefix")
    if mine:
        prefix = mine["subnets"][0]["subnet"].rpartition(".")[0]
        if prefix != known:
            lab.describe(name=lab.name, prefix=prefix, layout=layouts.of(lab.description()))
        return False
    for prefix in [known] if known else free_prefixes(lab.name):
        subnet, gateway = f"{prefix}.0/24", f"{prefix}.1"
        label = f"freehold.lab={lab.name}"
        try:
            podman(
                *("network", "create", "--subnet", subnet, "--gateway", gateway, "--disable-dns"),
                *("--label", label, lab.network),
            )
        except LabError as error:
            # Another lab has taken the prefix since the list was read.
            if known or "subnet" not in str(error):
                raise
            continue
        lab.describe(name=lab.name, prefix=prefix, layout=layouts.of(lab.description()))
        return True
    raise LabError("No /24 network in 10.0.0.0/8 is free on this machine.")


def free_prefixes(lab_name: str) -> Iterator[str]:
    """Yield prefixes that no route, address or podman network of this machine touches, the lab's own first."""
    networks = json.loads(podman("network", "ls", "--format", "json") or "[]")
    taken = [net["subnet"] for network in networks for net in network.get("subnets") or []]
    taken += [r["dst"] for r in json.loads(run("ip", "-j", "-4", "route", "show", "table", "all", root=False))]
    taken += [
        f"{info['local']}/{info['prefixlen']}"
        for link in json.loads(run("ip", "-j", "-4", "address", root=False))
        for info in link.get("addr_info", [])
    ]
    used = [ipaddress.ip_network(t, strict=False) for t in taken if t != "default" and ":" not in t]
    first = int.from_bytes(hashlib.sha256(lab_name.encode()).digest()[:2])
    for step in range(65536):
        high, low = divmod((first + step) % 65536, 256)
        network = ipaddress.ip_network(f"10.{high}.{low}.0/24")
        free = not any(network.overlaps(other) for other in used if other.version == 4)
        if free and not str(network).startswith(SERVICES_PREFIX):
            yield f"10.{high}.{low}"


def protect_neighbours(lab: LabState) -> None:
    """Block private networks around this machine for the hosts; print a warning if nftables is missing.

    FREEHOLD_LAB_REACHES has addresses there that the lab may reach. They are kept until it has others.
    """
    others = os.environ.get("FREEHOLD_LAB_REACHES", lab.description().get("reaches", ""))
    lab.describe(reaches=others)
    network = json.loads(podman("network", "inspect", lab.network))[0]
    sources = [source.split()[1] for source in debian.apt_sources()]
    text = firewall.rules(
        lab.network,
        network["network_interface"],
        f"{lab.prefix}.0/24",
        firewall.reachable(sources, others.split()),
    )
    try:
        run("nft", "--file", "-", data=text)
    except LabError as error:
        print(f"Hosts of the lab {lab.name} can reach private networks around this machine: {error}", file=sys.stderr)


def rejected(lab: LabState) -> dict[str, int]:
    """Return how many packets the hosts sent to private addresses outside of the lab, by "SENDER to RECEIVER"."""
    return firewall.rejected(run("nft", "--json", "list", "set", "inet", lab.network, "rejected"))


def remove(lab: LabState) -> None:
    """Remove the network, a private one that a test has added, and the firewall, where they exist."""
    networks = podman("network", "ls", "--quiet", "--filter", f"name=^{lab.network}(-private)?$").split()
    if networks:
        podman("network", "rm", *networks)
    with contextlib.suppress(LabError):  # the machine has no nftables, or was started anew
        run("nft", "delete", "table", "inet", lab.network)


def has_ipv6() -> bool:
    """Return whether the kernel of this machine, and so of the hosts, has IPv6."""
    return Path("/proc/net/if_inet6").exists()


def ipv6_address(address: str) -> str:
    """Return the private IPv6 address that belongs to an address of a lab, such as fd46:1:2::17 for 10.1.2.17.

    Only this machine and the hosts reach it. Podman's own IPv6 would make this machine a router, which then loses the
    route that it has learnt from its network.
    """
    _, high, low, host = address.split(".")
    return str(ipaddress.IPv6Address(f"fd46:{high}:{low}::{host}"))


def add_ipv6(address: str, interface: str) -> list[str]:
    """Return the command that gives an interface its `ipv6_address`. It fails where IPv6 is disabled."""
    return ["ip", "-6", "address", "replace", f"{ipv6_address(address)}/64", "dev", interface, "nodad"]


def keep_gateway(lab: LabState) -> None:
    """Give the lab's bridge its IPv6 address, and a MAC address that stays.

    Otherwise it has the MAC address of one host's link. When this host loses power, the others cannot reach this
    machine until their ARP entries expire, for up to half a minute.
    """
    for link in json.loads(run("ip", "-j", "-4", "address", "show", "to", f"{lab.prefix}.1", root=False)):
        if name := link.get("ifname"):
            run("ip", "link", "set", name, "address", Path("/sys/class/net", name, "address").read_text().strip())
            with contextlib.suppress(LabError):
                run(*add_ipv6(f"{lab.prefix}.1", name))
