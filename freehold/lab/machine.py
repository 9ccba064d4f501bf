"""Commands on this machine, as root where they need it."""

import os
import shlex
import subprocess
from collections.abc import Mapping

from freehold.errors import UserError

# Before a command that must not wait for the hosts on a busy machine.
URGENT = ("nice", "-n", "-20")


class LabError(UserError):
    """The lab cannot do what was requested; the message tells the user why."""


def run(*command: str, data: str | None = None, env: Mapping[str, str] | None = None, root: bool = True) -> str:
    """Return the output of a command, or raise LabError with it. `root` runs the command with sudo if needed."""
    full = list(command)
    if env:
        full = ["env", *(f"{key}={value}" for key, value in env.items()), *full]
    if root and os.geteuid() != 0:
        full = ["sudo", *full]
    try:
        result = subprocess.run(full, input=data, capture_output=True, text=True, check=False)
    except FileNotFoundError as error:
        raise LabError(f"{full[0]} is not installed on this machine.") from error
    if result.returncode:
        raise LabError(f"{shlex.join(command)}: {result.stderr.strip() or result.stdout.strip()}")
    return result.stdout
