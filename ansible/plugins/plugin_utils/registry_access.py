"""How an action on the controller reaches the registries of hosts: by the same SSH login as Ansible."""

from collections import ChainMap
from collections.abc import Sequence
from contextlib import AbstractContextManager
from typing import Any

from ansible.template import Templar
from ansible_collections.freehold.platform.plugins.plugin_utils import ssh_log_in

from freehold.running import registries

# A playbook may have restarted a registry just now.
PATIENCE_SECONDS = 30


def _log_in(templar: Templar, task_vars: dict[str, Any], host: str) -> list[str]:
    own = task_vars["hostvars"].raw_get(host)
    # The host's variables may use those of roles, which `hostvars` lacks.
    evaluate = templar.copy_with_new_env(available_variables=ChainMap(own, task_vars)).template
    return ssh_log_in.log_in(host, {name: evaluate(own[name]) for name in ssh_log_in.VARIABLES if name in own})


def open_registries(
    templar: Templar, task_vars: dict[str, Any], hosts: Sequence[str], seconds: int = registries.SILENCE_SECONDS
) -> AbstractContextManager[registries.Registries]:
    """Return the way to the registries of some hosts."""
    return registries.opened({host: _log_in(templar, task_vars, host) for host in hosts}, PATIENCE_SECONDS, seconds)
