"""Record in the hosts' logs what a person was shown."""

from __future__ import annotations

import getpass
import os
import shlex
import subprocess

from freehold.controller import playbooks
from freehold.errors import NoAnswerError

TAG = "freehold-audit"


def operator() -> str:
    """Return the name of the user on this machine."""
    return os.environ.get("SUDO_USER") or getpass.getuser()


def record(inventory: str, event: str) -> None:
    """Write a line into the journal of the first host that answers.

    Raises:
        NoAnswerError: no host has the line.
    """
    write = shlex.join(["sudo", "logger", "--tag", TAG, f"{TAG} {event} by={operator()}"])
    for ssh, *login in playbooks.log_ins(inventory, "all").values():
        command = [ssh, "-n", "-o", "ConnectTimeout=10", *login, write]
        if not subprocess.run(command, capture_output=True, check=False).returncode:
            return
    raise NoAnswerError("No host answers over SSH, so none can record this. `freehold status` shows the hosts.")
