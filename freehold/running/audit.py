"""Record in the hosts' logs what a person was shown."""

import getpass
import os
import shlex

from freehold.connect import ssh
from freehold.inventory import resolved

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
    if all(ssh.ask(log_in, write).returncode for log_in in resolved.platform(inventory).log_ins().values()):
        raise ssh.no_answer("No host answers over SSH, so none can record this.")
