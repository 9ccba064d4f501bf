#!/usr/bin/python3 -I
"""Save the state of an HAProxy's servers for a reload. Without it, each server is up until its first check.

The arguments are the socket, the new configuration, and the file to write.
"""

from __future__ import annotations

import sys
from pathlib import Path

from ..haproxy import Haproxy

# The format of `show servers state`, and its columns.
VERSION = "1"
PROXY, SERVER, PORT = 1, 3, 18


def ports(config: str) -> dict[tuple[str, str], str]:
    """Return the port of each server by its proxy and name, except for those that follow the state of another."""
    found, proxy = {}, ""
    for line in config.splitlines():
        match line.split():
            case ["backend" | "listen" | "peers", name]:
                proxy = name
            case ["server", name, address, *options] if "track" not in options:
                found[proxy, name] = address.rpartition(":")[2] if ":" in address else "0"
    return found


def kept(state: str, config: str) -> str:
    """Return the state file. HAProxy prefers a saved port to that of its configuration, so each gets the new one."""
    wanted, rows = ports(config), [line.split() for line in state.splitlines()[2:]]
    found = [[*row[:PORT], port, *row[PORT + 1 :]] for row in rows if (port := wanted.get((row[PROXY], row[SERVER])))]
    return "".join(f"{line}\n" for line in (VERSION, *map(" ".join, found)))


if __name__ == "__main__":
    socket, config_file, state_file = sys.argv[1:]
    saved = kept(Haproxy(socket).ask("show servers state"), Path(config_file).read_text("utf-8"))
    Path(state_file).write_text(saved, "utf-8")
