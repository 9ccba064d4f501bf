#!/usr/bin/python3 -IS
"""Give a container the name server that it has under Docker. The runtime passes its state to this hook.

Some programs do not read /etc/hosts, such as nginx with `resolver`. dnsmasq runs in the container's namespaces for the
network and for processes, so it has the same firewall, and the kernel ends it with the container.
"""

from __future__ import annotations

import json
import re
import subprocess
import sys
from collections.abc import Mapping
from pathlib import Path

from ..waiting import wait_for

ADDRESS = "127.0.0.11"
# The same with port 53, in /proc/PID/net/udp.
SOCKET = " 0B00007F:0035 "
# Annotations: this, and a name, has the name's address.
NAME = "freehold.name."
# systemd-resolved lists its own servers in the first.
RESOLVERS = (Path("/run/systemd/resolve/resolv.conf"), Path("/etc/resolv.conf"))
# What Docker and Podman take if the host's servers are all on its loopback.
FALLBACK = ["8.8.8.8", "8.8.4.4"]


def upstream() -> list[str]:
    """Return the host's name servers that a container can reach."""
    text = next((file.read_text("utf-8", "replace") for file in RESOLVERS if file.exists()), "")
    return re.findall(r"(?m)^\s*nameserver\s+(?!127\.)([0-9.]+)(?!\S)", text) or FALLBACK


def command(process: int, annotations: Mapping[str, str]) -> list[str]:
    """Return the command that answers for the container of a process."""
    names = {key.removeprefix(NAME): address for key, address in annotations.items() if key.startswith(NAME)}
    return [
        *("/usr/bin/nsenter", f"--target={process}", "--net", "--pid", "/usr/sbin/dnsmasq", "--keep-in-foreground"),
        *("--conf-file=/dev/null", "--pid-file=", "--user=nobody", "--log-facility=/dev/null"),
        *("--bind-interfaces", f"--listen-address={ADDRESS}", "--no-hosts", "--no-resolv", "--domain-needed"),
        *(f"--server={server}" for server in upstream()),
        *(f"--host-record={name},{address}" for name, address in names.items()),
    ]


def main() -> None:
    """Start dnsmasq, and wait until it listens."""
    state = json.load(sys.stdin)
    # nsenter stays its parent. A program that waits for all its children would otherwise never end.
    server = subprocess.Popen(
        command(state["pid"], state["annotations"]),
        stdin=subprocess.DEVNULL,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.PIPE,
        start_new_session=True,
    )
    sockets = Path(f"/proc/{state['pid']}/net/udp")
    wait_for(lambda: server.poll() is not None or SOCKET in sockets.read_text("ascii"), 30, pause=0.005)
    if server.poll() is not None:
        sys.exit(f"The container's name server has ended: {server.communicate()[1].decode(errors='replace').strip()}")


if __name__ == "__main__":
    main()
