"""Create the lab's state folder, SSH key, network and base image on this machine."""

from __future__ import annotations

from typing import Any

from ansible.errors import AnsibleActionFail

from ansible.plugins.action import ActionBase
from freehold.lab import Lab, LabError, lab_name

DOCUMENTATION = r"""
module: lab_network
short_description: Create what all hosts of the lab share
description: Creates the state folder, the SSH key, a network with unused addresses, and the base image.
options: {}
"""


class ActionModule(ActionBase):
    """One call of the lab provider."""

    _requires_connection = False
    _supports_check_mode = True
    _VALID_ARGS = frozenset[str]()

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Return whether anything was created."""
        result: dict[str, Any] = super().run(tmp, task_vars)
        try:
            lab = Lab(str((task_vars or {}).get("lab_name") or lab_name()))
            result["changed"] = lab.prepare(dry=bool(self._task.check_mode))
        except LabError as error:
            raise AnsibleActionFail(str(error)) from error
        return result
