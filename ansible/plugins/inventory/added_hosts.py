"""Hosts that ansible/scale.yml added to an inventory of existing servers, from its state folder."""

from pathlib import Path
from typing import Any

from ansible.plugins.inventory import BaseInventoryPlugin
from freehold.ansible_compat.deepcopy_patch import share_strings
from freehold.ansible_compat.masking import leave_harmless_values
from freehold.state.fleet import Fleet

DOCUMENTATION = r"""
name: added_hosts
short_description: Hosts that were added by scaling
description:
  - Adds the hosts that ansible/scale.yml created or added to their tier and to the group C(fleet_added). Hosts that are
    not configured yet are also in C(fleet_arriving). Hosts that are being removed are in C(fleet_leaving) instead of
    their tier.
options:
  plugin:
    description: The name of this plugin.
    required: true
    choices: [freehold.platform.added_hosts]
  folder:
    description: >-
      The inventory's state folder (C(topology_state_dir)), relative to the folder of this file. The default is the
      folder with the inventory's name in the project's C(.state).
    type: str
    default: ""
"""


class InventoryModule(BaseInventoryPlugin):
    """Add the hosts that scaling added. The other hosts are in hosts.yml next to this file."""

    NAME = "added_hosts"

    def parse(self, inventory: Any, loader: Any, path: str, cache: bool = True) -> None:  # noqa: ANN401
        """Read the added hosts."""
        super().parse(inventory, loader, path, cache)
        share_strings()
        leave_harmless_values()  # ansible-inventory loads no strategy
        self._read_config_data(path)
        here = Path(path).resolve().parent
        folder = self.get_option("folder") or f"../../.state/{here.name}"
        Fleet((here / folder).resolve()).into(self.inventory)
