"""Copy images from OCI archives or other registries to the platform's registries that lack them."""

from __future__ import annotations

from contextlib import ExitStack
from typing import Any

from ansible_collections.freehold.platform.plugins.plugin_utils.controller_action import ControllerAction
from ansible_collections.freehold.platform.plugins.plugin_utils.registry_access import authority, open_registry

from freehold.controller import registries
from freehold.errors import NoAnswerError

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


class ActionModule(ControllerAction):
    """Asks each registry for each image, and pushes what it lacks."""

    documentation = DOCUMENTATION

    def apply(self, arguments: dict[str, Any], task_vars: dict[str, Any]) -> dict[str, Any]:
        """Return `pushed`."""
        pushed = list(arguments["images"])
        # With --check, a new environment has neither a CA nor a registry.
        is_new = self._task.check_mode and not (authority(self._templar, task_vars) / "ca.key").exists()
        try:
            if pushed and not is_new:
                pushed = self._push(arguments, task_vars)
        except NoAnswerError:
            if not self._task.check_mode:
                raise
        return {"changed": bool(pushed), "pushed": pushed}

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
