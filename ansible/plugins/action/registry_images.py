"""Copy images from OCI archives or other registries to the platform's registries that lack them."""

from __future__ import annotations

from contextlib import ExitStack
from typing import Any

from ansible.errors import AnsibleActionFail
from ansible_collections.freehold.platform.plugins.plugin_utils.registry_access import authority, open_registry

from ansible.plugins.action import ActionBase
from freehold.controller import registries
from freehold.errors import NoAnswerError, UserError

DOCUMENTATION = r"""
module: registry_images
short_description: Copy images from OCI archives or other registries to the platform's registries that lack them
description:
  - Runs on the controller, and reaches each registry through SSH. Images are pushed unchanged, with the same digest.
  - A registry only lets clients push whose certificate has the unit C(controller). The action creates such a
    certificate, valid for an hour, and deletes it afterwards.
  - Returns C(pushed), the images that a registry lacked.
options:
  hosts: {description: Hosts with a registry., type: list, elements: str, required: true}
  images:
    description: The source of each image, by REPOSITORY@DIGEST. It is an archive, or starts with C(docker://).
    type: dict
    required: true
  timeout: {description: Maximum number of seconds for one download or push., type: int, default: 300}
"""


class ActionModule(ActionBase):
    """Asks each registry for each image, and pushes what it lacks."""

    _requires_connection = False

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Return `pushed`."""
        result: dict[str, Any] = super().run(tmp, task_vars)
        _, arguments = self.validate_argument_spec(
            {
                "hosts": {"type": "list", "elements": "str", "required": True},
                "images": {"type": "dict", "required": True},
                "timeout": {"type": "int", "default": 300},
            }
        )
        pushed, variables = list(arguments["images"]), task_vars or {}
        # With --check, a new environment has neither a CA nor a registry.
        is_new = self._task.check_mode and not (authority(self._templar, variables) / "ca.key").exists()
        try:
            if pushed and not is_new:
                pushed = self._push(arguments, variables)
        except UserError as error:
            if not (self._task.check_mode and isinstance(error, NoAnswerError)):
                raise AnsibleActionFail(str(error)) from None
        return result | {"changed": bool(pushed), "pushed": pushed}

    def _push(self, arguments: dict[str, Any], task_vars: dict[str, Any]) -> list[str]:
        pushed = []
        with ExitStack() as stack:
            opened = [stack.enter_context(open_registry(self._templar, task_vars, host)) for host in arguments["hosts"]]
            for image, source in arguments["images"].items():
                if lacking := [registry for registry in opened if not registry.holds(image)]:
                    pushed.append(image)
                    if not self._task.check_mode:
                        registries.push(image, str(source), lacking, arguments["timeout"])
        return pushed
