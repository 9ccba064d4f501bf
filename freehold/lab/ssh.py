"""SSH to the hosts of a lab: its key, their pinned keys, and the connections that Ansible keeps."""

import contextlib
import socket
import time
from collections.abc import Callable
from pathlib import Path

from freehold import files
from freehold.lab.debian import USER
from freehold.lab.machine import LabError, run
from freehold.lab.state import LabState

START_SECONDS = 300  # patience: it costs nothing where a host comes up
# The default exchange of OpenSSH 9, against quantum computers, takes a third of a second of CPU time for each login.
# Connections to a lab never leave this machine.
KEY_EXCHANGE = "KexAlgorithms=^curve25519-sha256"


def create_key(lab: LabState) -> bool:
    """Create the lab's key unless it exists; return whether it was created."""
    if lab.key.exists():
        return False
    lab.key.parent.mkdir(exist_ok=True, mode=0o700)
    comment = f"freehold lab {lab.name}"
    run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", comment, "-f", str(lab.key), root=False)
    lab.known_hosts.touch(mode=0o600)
    return True


def arguments(lab: LabState) -> list[str]:
    """Return the arguments that every ssh to a host of the lab needs, besides the key."""
    known = f'UserKnownHostsFile="{lab.known_hosts}"'
    return ["-F", "none", "-o", known, "-o", "StrictHostKeyChecking=yes", "-o", KEY_EXCHANGE]


def run_on(lab: LabState, address: str, *command: str, login_seconds: int = 5) -> str:
    """Return what a command printed on a host."""
    options = ("-o", "BatchMode=yes", "-o", f"ConnectTimeout={login_seconds}", "-i", str(lab.key))
    return run("ssh", *arguments(lab), *options, f"{USER}@{address}", *command, root=False)


def wait(lab: LabState, name: str, address: str, root: Path) -> None:
    """Wait until the host takes the lab's key over SSH, and pin its host key, which is read from its root folder."""
    end = time.monotonic() + START_SECONDS
    # ssh-keygen creates the file before it writes the key, so it may still be empty.
    public = str(root / "etc/ssh/ssh_host_ed25519_key.pub")
    key = _retry(end, lambda: run("grep", "^ssh-ed25519 .", public), f"{name}: no SSH host key")
    pin(lab, address, key.strip())
    _retry(end, lambda: _banner(address), f"{name} ({address}): no response on port 22")
    _retry(end, lambda: run_on(lab, address, "true"), f"{name} ({address}): no SSH login")


def is_pinned(lab: LabState, address: str) -> bool:
    """Return whether the lab has a host key for this address."""
    return any(line.startswith(f"{address} ") for line in lab.known_hosts.read_text(encoding="utf-8").splitlines())


def pin(lab: LabState, address: str, key: str | None) -> None:
    """Replace the host key of an address, or forget it."""
    with lab.lock("known_hosts"):
        lines = lab.known_hosts.read_text(encoding="utf-8").splitlines()
        kept = [line for line in lines if line.split(" ", 1)[0] != address]
        if key:
            kept.append(f"{address} {' '.join(key.split()[:2])}")
        if kept != lines:
            files.replace(lab.known_hosts, "".join(f"{line}\n" for line in kept), 0o600)
            hang_up(lab, address)


def hang_up(lab: LabState, address: str) -> None:
    """End Ansible's kept connection to a host that is gone."""
    master = control_path(lab.name).replace("%h", address)
    if Path(master).is_socket():
        with contextlib.suppress(LabError):
            run("ssh", "-F", "none", "-o", f"ControlPath={master}", "-O", "exit", address, root=False)


def control_path(lab: str) -> str:
    """Return the path of the sockets of kept SSH connections; %h is the host's address."""
    return str(Path.home() / ".ansible" / "cp" / f"{lab}-%h")


def _banner(address: str) -> None:
    try:
        with socket.create_connection((address, 22), timeout=2) as connection:
            if not connection.recv(4).startswith(b"SSH"):
                raise LabError("no SSH server")
    except OSError as error:
        raise LabError(str(error)) from error


def _retry[T](end: float, attempt: Callable[[], T], failure: str) -> T:
    """Repeat an attempt until it succeeds, and return its result; raise LabError with the last failure at `end`."""
    while True:
        try:
            return attempt()
        except LabError as error:
            if time.monotonic() > end:
                raise LabError(f"{failure} after {START_SECONDS} s: {error}") from error
        time.sleep(0.1)
