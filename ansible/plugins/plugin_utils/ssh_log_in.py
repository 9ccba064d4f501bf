"""The ssh command with which an action on the controller logs in to a host, as Ansible's own connection would."""

from collections.abc import Mapping
from typing import Any

from ansible import context
from freehold.ansible_compat.internals import ssh_option
from freehold.connect import ssh

VARIABLES = (*ssh.VARIABLES, "ansible_host_key_checking", "ansible_ssh_host_key_checking")


def log_in(host: str, variables: Mapping[str, Any]) -> list[str]:
    """Return the log-in for a host, from its `VARIABLES` and from Ansible's configuration and command line."""
    found = {name: variables[name] for name in VARIABLES if name in variables}
    options = ("port", "private_key_file", "ssh_args", "ssh_common_args", "ssh_extra_args")
    configured = {f"ansible_{name}": ssh_option(name, found) for name in options}
    configured["ansible_user"] = context.CLIARGS.get("remote_user") or ssh_option("remote_user", found)
    words = ssh.log_in(host, {name: str((configured | found).get(name) or "") for name in ssh.VARIABLES})
    unchecked = [] if ssh_option("host_key_checking", found) else ["StrictHostKeyChecking=no"]
    return ssh.with_options(words, forced=unchecked)
