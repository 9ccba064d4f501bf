"""How an action on the controller reaches the registry of a host: by the same SSH login as Ansible."""

from __future__ import annotations

from collections import ChainMap
from contextlib import AbstractContextManager
from pathlib import Path
from typing import Any

from ansible.template import Templar
from ansible_collections.freehold.platform.plugins.plugin_utils import ssh_log_in

from freehold.controller import registries


def _log_in(templar: Templar, task_vars: dict[str, Any], host: str) -> list[str]:
    own = task_vars["hostvars"].raw_get(host)
    # The host's variables may use those of roles, which `hostvars` lacks.
    evaluate = templar.copy_with_new_env(available_variables=ChainMap(own, task_vars)).template
    return ssh_log_in.log_in(host, {name: evaluate(own[name]) for name in ssh_log_in.VARIABLES if name in own})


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
