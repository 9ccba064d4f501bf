"""The ssh command that logs in to a host as Ansible does."""

from __future__ import annotations

import shlex
from collections.abc import Mapping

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


def of(host: str, found: Mapping[str, str]) -> list[str]:
    """Return the command for a host with these `VARIABLES`, which may be empty. The last word is the address."""
    first, common, extra = (shlex.split(found[name]) for name in ARGUMENTS)
    options = [
        word
        for text, (older, name) in OPTIONS.items()
        if (value := found[older] or found[name])
        for word in ("-o", text.format(value))
    ]
    return ["ssh", *first, *options, *common, *extra, found[ADDRESS[0]] or found[ADDRESS[1]] or host]
