"""A provider like Hetzner Cloud. A gateway routes between the private addresses, and an API moves a floating one."""

import shlex
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from tempfile import TemporaryDirectory
from typing import Any

from freehold.lab import cgroups, machine
from freehold.lab.hosts import HostSpec
from tests.integration.servers.provider import Profile, Provider
from tests.support import hetzner, namespaces

GATEWAY, MTU = 254, 1450
# Each way between two servers.
DELAY_MS, JITTER_MS, LOSS_PERCENT = 5, 2, 0.5
PROFILE = Profile(
    mtu=MTU,
    boot=f"""
        ip -4 address flush dev eth1
        ip address add {{private}}.{{number}}/32 dev eth1
        ip route add {{private}}.{GATEWAY} dev eth1
        ip route add {{private}}.0/24 via {{private}}.{GATEWAY}
    """,
    dropped=tuple(
        f'{kind} {{private}}.0/24 iifname != "gw-*" oifname != "gw-*"' for kind in ("arp saddr ip", "ip saddr")
    ),
)
# The router is behind a wire that is slow on the way to it. The kernel here may lack netem.
ROUTER = """
    for tap in near far; do ip tuntap add $tap mode tap; ip link set $tap mtu {mtu} up; done
    ip link add switch up type bridge
    for port in eth0 near; do ip link set $port mtu {mtu} up master switch; done
    ip address add {address}/24 dev far
    cd /proc/sys/net/ipv4
    echo 1 | tee ip_forward conf/all/arp_ignore
    echo 0 | tee conf/all/send_redirects conf/far/send_redirects
"""
# With sockets: in pipes, these programs lose the borders between frames under load.
WIRE = f"""
    for tap in near far; do vde_plug tap://$tap hub://$PWD/$tap & done
    until test -e near/ctl -a -e far/ctl; do sleep 0.1; done
    exec wirefilter -v $PWD/near:$PWD/far -d LR{DELAY_MS}+{JITTER_MS} -l LR{LOSS_PERCENT}
"""
# So that no program of a server looks for the real API, or for the metadata address.
KNOW_API = """
    set -e
    printf '%s\\n' HCLOUD_ENDPOINT={api} HCLOUD_METADATA={api}/metadata > /etc/hcloud
    echo 'Defaults env_file=/etc/hcloud' > /etc/sudoers.d/hcloud
    mkdir -p /etc/systemd/system/claim-address.service.d
    printf '%s\\n' [Service] EnvironmentFile=/etc/hcloud > /etc/systemd/system/claim-address.service.d/hcloud.conf
"""


@contextmanager
def gateway(provider: Provider) -> Iterator[None]:
    """Connect the private addresses of servers that run, with delay, jitter and loss."""
    with namespaces.machines() as made, TemporaryDirectory() as folder:
        name = made.name("gateway")
        port = f"gw-{name.split('-')[1]}"
        link = f"link add {port} mtu {MTU} up master {provider.bridge()} type veth peer name eth0 netns {name}"
        machine.run("ip", *link.split())
        made.run("gateway", ROUTER.format(mtu=MTU, address=f"{provider.private}.{GATEWAY}"))
        # The namespace of processes ends all parts of the wire together.
        alone = ("unshare", "--pid", "--kill-child")
        # `ip netns exec` would keep a copy of all mounts, and so the disk of a server without power.
        command = ["nsenter", f"--net=/run/netns/{name}", *alone, "sh", "-ec", WIRE]
        # A router has a CPU of its own.
        with subprocess.Popen(command, stdin=subprocess.PIPE, cwd=folder, preexec_fn=cgroups.go_first) as wire:  # noqa: PLW1509
            try:
                yield
            finally:
                wire.kill()


@contextmanager
def floating_ip(provider: Provider, servers: list[HostSpec]) -> Iterator[dict[str, Any]]:
    """Yield a floating IP as the API has it. It leads nowhere until it is assigned to a `server`, counted from 1."""
    address = f"{provider.public}.30".replace("198.18.", "198.19.", 1)
    floating = {"id": 1, "ip": address, "server": None}
    numbers = {server.address: number for number, server in enumerate(servers, 1)}

    def route(ip: str, number: int) -> None:
        machine.run("ip", "route", "replace", ip, "via", servers[number - 1].address)

    with ExitStack() as stack:
        machine.run("ip", "route", "replace", "unreachable", address, "metric", "1000")
        stack.callback(machine.run, "ip", "route", "flush", "exact", f"{address}/32")
        api = stack.enter_context(hetzner.serving(f"{provider.public}.1", {1: floating}, numbers, route))
        for server in servers:
            provider.lab.ssh(server.address, f"sudo sh -c {shlex.quote(KNOW_API.format(api=api))}")
            assert provider.lab.ssh(server.address, "sudo printenv HCLOUD_METADATA").startswith(api)
        yield floating
