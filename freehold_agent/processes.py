"""Run other programs, and end this one in order."""

from __future__ import annotations

import os
import signal
import socket
import subprocess
import sys
from typing import Any


class FailedError(OSError):
    """A failure, with a message for the operator."""


def ending(status: int) -> str:
    """Return how a program has ended, from the return code of subprocess."""
    if status >= 0:
        return f"failed with status {status}"
    cause = ", as when the memory runs out" if status == -signal.SIGKILL else f" ({signal.strsignal(-status)})"
    return f"was killed by signal {-status}{cause}"


def run(*command: str, stdin: str = "", check: bool = True, **options: Any) -> str:  # noqa: ANN401
    """Return what a command printed; raise FailedError if it fails. `options` are those of subprocess.run."""
    try:
        done = subprocess.run(command, input=stdin, capture_output=True, errors="replace", check=False, **options)
    except subprocess.TimeoutExpired as error:
        raise FailedError(str(error)) from error
    if check and done.returncode:
        said = (done.stderr or done.stdout).strip()[-2000:]
        raise FailedError(f"{' '.join(command):.120} {ending(done.returncode)}: {said}".rstrip(": "))
    return str(done.stdout).strip()


def succeeds(*command: str, cwd: str | None = None) -> bool:
    """Return whether a command ends with status 0."""
    return subprocess.run(command, input=b"", capture_output=True, check=False, cwd=cwd).returncode == 0


def notify_systemd(message: str) -> None:
    """Send a message such as READY=1 to systemd, if that has started this program and expects one."""
    if "NOTIFY_SOCKET" in os.environ:
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
            systemd.sendto(message.encode(), os.environ["NOTIFY_SOCKET"])


def exit_on(*numbers: signal.Signals) -> None:
    """Let these signals raise SystemExit, so that the program cleans up."""
    for number in numbers:
        signal.signal(number, lambda received, _: sys.exit(128 + received))
