"""How an action on the controller reaches the registry of a host: by the same SSH login as Ansible."""

from __future__ import annotations

import sys
from collections import ChainMap
from contextlib import AbstractContextManager
from pathlib import Path
from typing import Any

from ansible.plugins.loader import connection_loader
from ansible.template import Templar

from ansible import constants

sys.path.insert(0, str(Path(__file__).resolve().parents[3]))
from freehold.controller import registries, ssh_command

# Ansible's configuration, environment and command line can also set these, by the names of the plugin's options.
OPTIONS = {
    "ansible_port": "port",
    "ansible_private_key_file": "private_key_file",
    "ansible_user": "remote_user",
    "ansible_ssh_args": "ssh_args",
    "ansible_ssh_common_args": "ssh_common_args",
    "ansible_ssh_extra_args": "ssh_extra_args",
}


def _configured(option: str) -> Any:  # noqa: ANN401
    plugin = connection_loader.get("ssh", class_only=True)
    return constants.config.get_config_value(option, plugin_type="connection", plugin_name=plugin._load_name)


def _log_in(templar: Templar, task_vars: dict[str, Any], host: str) -> list[str]:
    own = task_vars["hostvars"].raw_get(host)
    # The host's variables may use those of roles, which `hostvars` lacks.
    evaluate = templar.copy_with_new_env(available_variables=ChainMap(own, task_vars)).template
    found = {
        name: str((evaluate(own[name]) if name in own else name in OPTIONS and _configured(OPTIONS[name])) or "")
        for name in ssh_command.VARIABLES
    }
    if not _configured("host_key_checking"):
        found["ansible_ssh_extra_args"] += " -o StrictHostKeyChecking=no"
    return ssh_command.of(host, found)


def authority(templar: Templar, task_vars: dict[str, Any]) -> Path:
    """Return the folder of the CA. The task needs the variables of the role topology."""
    return Path(templar.template(task_vars["topology_state_dir"]), "pki")


def open_registry(
    templar: Templar, task_vars: dict[str, Any], host: str
) -> AbstractContextManager[registries.Registry]:
    """Return the way to the registry of a host."""
    address, port = task_vars["hostvars"][host]["address"], templar.template(task_vars["topology_ports"])["registry"]
    log_in = _log_in(templar, task_vars, host)
    return registries.opened(host, log_in, str(address), int(port), str(authority(templar, task_vars)))
