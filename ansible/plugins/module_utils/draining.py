"""What the modules share that let requests end before a host stops: the kernel's connections."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator

from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.processes import run

TABLE = "freehold-drain"


def clients(ports: list[int]) -> set[str]:
    """Return address and port of each client that has a connection to one of these ports."""
    wanted = " or ".join(f"sport = :{port}" for port in ports)
    listed = run("ss", "-Htn", "state", "established", "state", "syn-recv", f"( {wanted} )")
    return {line.split()[-1] for line in listed.splitlines()}


@contextlib.contextmanager
def no_new_connections(ports: list[int], verdict: str) -> Iterator[None]:
    """Answer the first packet of each new connection to these ports with a verdict of nftables."""
    rule = f"tcp dport {{ {', '.join(map(str, ports))} }} tcp flags & (syn | ack) == syn {verdict}"
    chain = f"chain input {{ type filter hook input priority -5; {rule}; }}"
    run("nft", "--file", "-", stdin=f"table inet {TABLE} {{\n{chain}\n}}\n")
    try:
        yield
    finally:
        allow_new_connections()


def allow_new_connections() -> None:
    """Remove that rule, if it exists."""
    run("nft", "--file", "-", stdin=f"table inet {TABLE}\ndelete table inet {TABLE}\n")
