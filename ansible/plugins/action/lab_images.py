"""Find out whether the golden image of the lab is missing."""

from __future__ import annotations

from typing import Any

from ansible.errors import AnsibleActionFail

from ansible.plugins.action import ActionBase
from freehold.lab import Lab, LabError, images, lab_name

DOCUMENTATION = r"""
module: lab_images
short_description: Check whether the golden image of the lab is missing
description:
  - The image's name contains a hash of everything that it is built from, so an existing image is up to date.
  - New hosts of the lab start from it.
options:
  roles:
    description: The roles whose C(install.yml) builds the image, in this order.
    type: list
    elements: str
    required: true
"""


class ActionModule(ActionBase):
    """Compare names with what the machine has."""

    _requires_connection = False
    _supports_check_mode = True
    _VALID_ARGS = frozenset({"roles"})

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Return the list `missing`, with the image's name and its roles if it has to be built."""
        result: dict[str, Any] = super().run(tmp, task_vars)
        _, arguments = self.validate_argument_spec({"roles": {"type": "list", "elements": "str", "required": True}})
        lab = Lab(str((task_vars or {}).get("lab_name") or lab_name()))
        try:
            image = images.golden_image_name(arguments["roles"])
            known = images.exists(image)
            if known:
                images.use(lab, image, dry=bool(self._task.check_mode))
        except LabError as error:
            raise AnsibleActionFail(str(error)) from error
        missing = [] if known else [{"tier": images.GOLDEN, "image": image, "roles": arguments["roles"]}]
        result.update(changed=False, missing=missing)
        return result
