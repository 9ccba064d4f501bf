"""Create, start or remove one host of the lab on this machine."""

from __future__ import annotations

from typing import Any

from ansible.errors import AnsibleActionFail

from ansible.plugins.action import ActionBase
from freehold.lab import HostSpec, Lab, LabError, Volume, lab_name

DOCUMENTATION = r"""
module: lab_host
short_description: Create or remove one host of the lab on this machine
description: Runs on the controller, once for each host. Ansible's forks start several hosts in parallel.
options:
  state:
    description: >-
      C(present) starts the host and waits until it is reachable over SSH. C(absent) removes it. C(image) creates an
      image from the host and removes it.
    choices: [present, absent, image]
    default: present
  name:
    description: The host's name.
    type: str
    required: true
  address:
    description: The host's address in the lab's network.
    type: str
  tier:
    description: The host's tier, kept as a label.
    type: str
  zone:
    description: The host's zone, kept as a label.
    type: str
  memory_mb:
    description: The host's memory in MiB.
    type: int
    default: 1024
  cpus:
    description: Number of CPU cores that the host may use.
    type: float
    default: 1.0
  image:
    description: >-
      C(base) starts the host from the base image. By default, it starts from the golden image, if there is one. With
      C(state=image), the name of the image to create.
    type: str
    default: ""
  volumes:
    description: Disks that can be kept without the host, each with C(name), C(size_mb) and C(paths).
    type: list
    elements: dict
    default: []
  keep_volumes:
    description: Keep the volumes of a host that is removed.
    type: bool
    default: false
"""


class ActionModule(ActionBase):
    """One call of the lab provider."""

    _requires_connection = False
    _supports_check_mode = True

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Return whether anything changed."""
        result: dict[str, Any] = super().run(tmp, task_vars)
        _, arguments = self.validate_argument_spec(
            {
                "state": {"choices": ["present", "absent", "image"], "default": "present"},
                "name": {"type": "str", "required": True},
                "address": {"type": "str"},
                "tier": {"type": "str", "default": ""},
                "zone": {"type": "str", "default": ""},
                "memory_mb": {"type": "int", "default": 1024},
                "cpus": {"type": "float", "default": 1.0},
                "image": {"type": "str", "default": ""},
                "volumes": {
                    "type": "list",
                    "elements": "dict",
                    "default": [],
                    "options": {
                        "name": {"type": "str", "required": True},
                        "size_mb": {"type": "int", "required": True},
                        "paths": {"type": "list", "elements": "str", "required": True},
                    },
                },
                "keep_volumes": {"type": "bool", "default": False},
            },
            required_if=[("state", "present", ["address"]), ("state", "image", ["image"])],
        )
        try:
            lab = Lab(str((task_vars or {}).get("lab_name") or lab_name()))
            result["changed"] = self._apply(lab, arguments)
        except LabError as error:
            raise AnsibleActionFail(str(error)) from error
        return result

    def _apply(self, lab: Lab, arguments: dict[str, Any]) -> bool:
        dry = bool(self._task.check_mode)
        name = arguments["name"]
        if arguments["state"] == "absent":
            return lab.down(name, keep_volumes=arguments["keep_volumes"], dry=dry)
        if arguments["state"] == "image":
            if not dry:
                lab.commit(name, arguments["image"])
            return True
        spec = HostSpec(
            name=name,
            address=arguments["address"],
            tier=arguments["tier"],
            zone=arguments["zone"],
            memory_mb=arguments["memory_mb"],
            cpus=arguments["cpus"],
            image=arguments["image"],
            volumes=tuple(Volume(v["name"], v["size_mb"], tuple(v["paths"])) for v in arguments["volumes"]),
        )
        return lab.up(spec, dry=dry)
