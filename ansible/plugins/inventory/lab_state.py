"""Variables of the lab that were chosen or generated when it was created, from `.state/<lab>/`.

Other inventories on this machine, such as Vagrant's, have a folder like this, too.
"""

import os
import shlex
from pathlib import Path
from typing import Any

from ansible.plugins.inventory import BaseInventoryPlugin
from freehold import paths
from freehold.ansible_compat.deepcopy_patch import share_strings
from freehold.lab import network, ssh
from freehold.lab.state import DOCUMENTATION_PREFIX
from freehold.state.fleet import Fleet
from freehold.state.state_folders import lab_of

DOCUMENTATION = r"""
name: lab_state
short_description: Variables of the lab from its state folder
description:
  - Gives all hosts the prefix of their addresses, the SSH key and pinned host keys, the state folder and the secrets.
  - Adds the hosts that ansible/scale.yml created or added, like the plugin added_hosts.
  - Before the lab exists, its addresses have a prefix that is reserved for documentation. So its inventory can already
    be read and checked.
options:
  plugin:
    description: The name of this plugin.
    required: true
    choices: [freehold.platform.lab_state]
  lab:
    description: Name of the state folder. The default is the lab in FREEHOLD_LAB, or that of this project.
    type: str
    default: ""
  inventory:
    description: >-
      Name of the folder that has this file. A copy of the folder has another name, so it gets a state folder of its
      own.
    type: str
    default: ""
"""


class InventoryModule(BaseInventoryPlugin):
    """Set variables of the group `all`, and add the hosts that scaling added. The others are in hosts.yml."""

    NAME = "lab_state"

    def parse(self, inventory: Any, loader: Any, path: str, cache: bool = True) -> None:  # noqa: ANN401
        """Read the state folder that is set in the file, or that of the lab in FREEHOLD_LAB or of this project."""
        super().parse(inventory, loader, path, cache)
        share_strings()
        self._read_config_data(path)
        folder = Path(path).resolve().parent
        # For tasks that work on the lab. Ansible may have been started in another folder than the project's.
        os.environ.setdefault(paths.VARIABLE, str(paths.project(folder)))
        lab = lab_of(folder, {name: self.get_option(name) for name in ("lab", "inventory")})
        variables: dict[str, Any] = {
            "lab_name": lab.name,
            "lab_prefix": lab.description().get("prefix", DOCUMENTATION_PREFIX),
            # The hosts have private IPv6 addresses, so nobody else gets in by these.
            "topology_ipv6": network.has_ipv6(),
            "topology_state_dir": str(lab.state),
            "ansible_ssh_private_key_file": str(lab.key),
            "ansible_ssh_common_args": shlex.join(ssh.arguments(lab)),
            # Ansible fills in its own %(...)s, ssh the rest.
            "ansible_control_path": ssh.control_path(lab.name).replace("%", "%%"),
        }
        secrets = lab.state / "secrets.yml"
        if secrets.exists():
            variables |= loader.load_from_file(str(secrets), trusted_as_template=False) or {}
        images = lab.state / "images.json"
        if images.exists():
            variables["topology_service_images"] = loader.load_from_file(str(images), trusted_as_template=False)
        for name, value in variables.items():
            self.inventory.set_variable("all", name, value)
        Fleet(lab.state).into(self.inventory)
