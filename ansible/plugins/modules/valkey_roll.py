#!/usr/bin/python
"""Restart a host's Valkey instances so that no shard is ever without a primary."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.valkey.spread import (
    LOGIN,
    Connection,
    Login,
    Move,
    ValkeyError,
    View,
    make,
    synced,
    wait_for,
)
from ansible_collections.freehold.platform.plugins.module_utils.hidden import hide_only_passwords

DOCUMENTATION = r"""
module: valkey_roll
short_description: Restart this host's Valkey instances one after the other
description:
  - For each instance, waits until its cluster is healthy. If the instance is a primary, its replica takes over. Then
    the module restarts the instance, and waits until it follows its primary again and the cluster is healthy.
  - Stops at the first instance that does not come back.
  - C(whole) only waits until each instance is in a healthy cluster. C(drained) also lets the replicas take over.
extends_documentation_fragment: [freehold.platform.valkey_login]
options:
  state:
    description: The operation.
    type: str
    choices: [restarted, whole, drained]
    default: restarted
  instances:
    description: Instances of this host, each with C(unit), C(address) and C(port).
    type: list
    elements: dict
    required: true
  zones:
    description: Zone of each host's address.
    type: dict
    required: true
  timeout:
    description: Maximum number of seconds for each step.
    type: int
    default: 60
"""

EXAMPLES = r"""
- name: Restart this host's instances one after the other, each as a replica
  valkey_roll:
    instances: "{{ __valkey_runtime }}"
    zones: {10.0.0.1: a, 10.0.0.2: b}
    user: admin
    password: "{{ valkey_admin_password }}"
    ca_file: "{{ topology_ca_file }}"
"""


class Roll:
    """The restart of one instance."""

    def __init__(self, module: AnsibleModule, instance: dict[str, Any], login: Login) -> None:
        self._module = module
        self._unit: str = instance["unit"]
        self._place: tuple[str, int] = (instance["address"], instance["port"])
        self._login = login

    def whole(self) -> None:
        """Return when the instance is a primary or follows one, in a healthy cluster."""
        self._until(self._back, "its cluster is not healthy, or it does not follow its primary")

    def drained(self) -> None:
        """Return when the instance is a replica."""
        self._until(self._healthy, "not stopped, because its cluster is not healthy")
        self._until(self._is_replica, "not stopped, because its replica does not take over")

    def restarted(self) -> None:
        """Restart the instance, and return when it is back."""
        self.drained()
        self._module.run_command(["systemctl", "restart", self._unit], check_rc=True)
        self._until(self._back, "restarted, but did not come back to its cluster")

    def _until(self, condition: Callable[[], bool], otherwise: str) -> None:
        if not wait_for(condition, self._module.params["timeout"], 0.5):
            self._module.fail_json(msg=f"{self._unit}: {otherwise}.")

    def _view(self, connection: Connection) -> View:
        return View(connection.nodes(), self._module.params["zones"])

    def _healthy(self) -> bool:
        with Connection(*self._place, self._login) as connection:
            return bool(self._view(connection).healthy())

    def _is_replica(self) -> bool:
        with Connection(*self._place, self._login) as connection:
            if connection.info("replication")["role"] == "slave":
                return True
            view = self._view(connection)
            replicas = view.replicas.get(connection.text("CLUSTER", "MYID"), [])
            return any(make(Move(replica), self._login) for replica in replicas)

    def _back(self) -> bool:
        with Connection(*self._place, self._login) as connection:
            # The instance was a replica when it stopped. valkey-spread may have made it a primary since.
            back = synced(connection) or connection.info("replication")["role"] == "master"
            return bool(back and self._view(connection).healthy())


STATES = {"restarted": Roll.restarted, "whole": Roll.whole, "drained": Roll.drained}


def main() -> None:
    """Run the module."""
    module = AnsibleModule(
        argument_spec={
            "state": {"type": "str", "choices": list(STATES), "default": "restarted"},
            "instances": {"type": "list", "elements": "dict", "required": True, "no_log": True},
            "zones": {"type": "dict", "required": True},
            **LOGIN,
            "timeout": {"type": "int", "default": 60},
        },
        supports_check_mode=True,
    )
    hide_only_passwords(module)
    login = Login.of(module.params)
    for instance in module.params["instances"]:
        if not module.check_mode:
            try:
                STATES[module.params["state"]](Roll(module, instance, login))
            except ValkeyError as error:
                module.fail_json(msg=f"{instance['unit']}: {error}")
    module.exit_json(changed=module.params["state"] != "whole")


if __name__ == "__main__":
    main()
