"""What the modules share that let requests end before a host stops: HAProxy's socket, and the kernel's connections."""

from __future__ import annotations

import contextlib
import csv
import io
import socket
import subprocess
import time
from collections.abc import Callable, Iterator

TABLE = "freehold-drain"


def ask(path: str, command: str) -> str:
    """Return the answer of an HAProxy's runtime socket; raise OSError if there is none."""
    with socket.socket(socket.AF_UNIX) as line:
        line.settimeout(5)
        line.connect(path)
        line.sendall(f"{command}\n".encode())
        return b"".join(iter(lambda: line.recv(65536), b"")).decode().strip()


def tell(path: str, command: str) -> None:
    """Give an HAProxy a command; raise OSError if it refuses it."""
    if answer := ask(path, command):
        raise OSError(f"HAProxy refuses `{command}`: {answer}. Is the host configured by this version of Freehold?")


def statistics(path: str) -> list[dict[str, str]]:
    """Return a row for each frontend, backend and server of an HAProxy."""
    return list(csv.DictReader(io.StringIO(ask(path, "show stat").removeprefix("# "))))


def wait_for(holds: Callable[[], bool], seconds: float, pause: float = 0.2) -> bool:
    """Return whether a condition became true in time."""
    give_up = time.monotonic() + seconds
    while not holds():
        if time.monotonic() > give_up:
            return False
        time.sleep(pause)
    return True


def run(*command: str, data: str = "") -> str:
    """Return what a command printed; raise OSError if it fails."""
    done = subprocess.run(command, input=data, capture_output=True, text=True, check=False)
    if done.returncode:
        raise OSError(f"{' '.join(command)}: {done.stderr.strip()}")
    return done.stdout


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
    run("nft", "--file", "-", data=f"table inet {TABLE} {{\n{chain}\n}}\n")
    try:
        yield
    finally:
        allow_new_connections()


def allow_new_connections() -> None:
    """Remove that rule, if it exists."""
    run("nft", "--file", "-", data=f"table inet {TABLE}\ndelete table inet {TABLE}\n")
