"""The hosts of a lab in one of its layouts: an inventory in YAML that counts only if the lab has this layout."""

import os
from pathlib import Path
from typing import Any

from ansible.plugins.inventory.yaml import InventoryModule as YamlInventory

from ansible.plugins.inventory import BaseFileInventoryPlugin
from freehold import paths
from freehold.lab import layouts
from freehold.state import state_folders

DOCUMENTATION = r"""
name: lab_hosts
short_description: The hosts of a lab in one of its layouts
description:
  - The file is an inventory in YAML with the two options below in addition.
  - If the lab has another layout, the file adds nothing.
options:
  plugin:
    description: The name of this plugin.
    required: true
    choices: [freehold.platform.lab_hosts]
  layout:
    description: The layout that these hosts belong to.
    type: str
    required: true
"""


class InventoryModule(YamlInventory):
    """Add the groups of the file."""

    NAME = "lab_hosts"

    def verify_file(self, path: str) -> bool:
        """Return whether the file may belong to this plugin."""
        return path.endswith((".yml", ".yaml"))

    def parse(self, inventory: Any, loader: Any, path: str, cache: bool = True) -> None:  # noqa: ANN401
        """Read the file if the lab has its layout. state.yml next to it says which lab that is."""
        BaseFileInventoryPlugin.parse(self, inventory, loader, path, cache)
        folder = Path(path).resolve().parent
        # For tasks that work on the lab. Ansible may have been started in another folder than the project's.
        os.environ.setdefault(paths.VARIABLE, str(paths.project(folder)))
        groups = dict(self._read_config_data(path))
        del groups["plugin"]
        if groups.pop("layout") == layouts.of(state_folders.lab_in(folder).description()):
            for name, group in groups.items():
                self._parse_group(name, group)
