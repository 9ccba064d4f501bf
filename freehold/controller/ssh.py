"""The SSH client of all commands. It logs in to a host as Ansible does.

A log-in is the ssh command for one host, as a list of words. The last word is the address.
"""

from __future__ import annotations

import shlex
import subprocess
from collections.abc import Mapping, Sequence

from freehold.errors import NoAnswerError

# What Ansible's variables for SSH become, in the order of its own command: ssh takes the first value of an option. Of
# two names the first counts.
OPTIONS = {
    "Port={}": ("ansible_ssh_port", "ansible_port"),
    'IdentityFile="{}"': ("ansible_ssh_private_key_file", "ansible_private_key_file"),
    "User={}": ("ansible_ssh_user", "ansible_user"),
}
ADDRESS = ("ansible_ssh_host", "ansible_host")
ARGUMENTS = ("ansible_ssh_args", "ansible_ssh_common_args", "ansible_ssh_extra_args")
VARIABLES = tuple(name for names in (*OPTIONS.values(), ADDRESS, ARGUMENTS) for name in names)
NOT_REACHED = 255  # the exit status of ssh if it cannot log in
CONNECT_TIMEOUT = "ConnectTimeout=10"


def log_in(host: str, found: Mapping[str, str]) -> list[str]:
    """Return the log-in for a host with these `VARIABLES`, which may be empty."""
    first, common, extra = (shlex.split(found[name]) for name in ARGUMENTS)
    options = [
        word
        for text, (older, name) in OPTIONS.items()
        if (value := found[older] or found[name])
        for word in ("-o", text.format(value))
    ]
    return ["ssh", *first, *options, *common, *extra, found[ADDRESS[0]] or found[ADDRESS[1]] or host]


def log_ins(variables: Mapping[str, Mapping[str, str]]) -> dict[str, list[str]]:
    """Return the log-in for each host, in the order of their names."""
    return {host: log_in(host, variables[host]) for host in sorted(variables)}


def with_options(log_in: Sequence[str], *, forced: Sequence[str] = (), defaults: Sequence[str] = ()) -> list[str]:
    """Return the log-in with more options. `forced` ones override those of the inventory, and `defaults` do not."""
    program, *own, address = log_in
    before, after = ([word for option in options for word in ("-o", option)] for options in (forced, defaults))
    return [program, *before, *own, *after, address]


def command(log_in: Sequence[str], remote: str, *flags: str) -> list[str]:
    """Return the command that runs a line of shell on the host. `flags` are for ssh, such as `-t`."""
    return [log_in[0], *flags, *log_in[1:], remote]


def ask(
    log_in: Sequence[str], remote: str, stdin: str = "", *, seconds: float | None = None
) -> subprocess.CompletedProcess[str]:
    """Run a line of shell on the host, and return its exit status and output.

    After `seconds`, the host counts as not reached. Without them, only the connection has a time limit.
    """
    words = command(log_in if seconds else with_options(log_in, forced=[CONNECT_TIMEOUT]), remote)
    try:
        return subprocess.run(
            words, input=stdin, capture_output=True, text=True, errors="replace", check=False, timeout=seconds
        )
    except subprocess.TimeoutExpired:
        return subprocess.CompletedProcess(words, NOT_REACHED, "", f"no answer within {seconds:g} s")


def attach(log_in: Sequence[str], remote: str, *, terminal: bool = False) -> int:
    """Run a line of shell on the host with the input and output of this process, and return its exit status."""
    return subprocess.run(command(log_in, remote, *["-t"] * terminal), check=False).returncode


def no_answer(problem: str = "No host answers over SSH.") -> NoAnswerError:
    """Return the error for hosts that cannot be reached, with the next step."""
    return NoAnswerError(f"{problem} `freehold status` shows the hosts.")
