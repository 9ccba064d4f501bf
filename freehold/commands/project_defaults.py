"""What commands find in a project, so that the user need not export it. Programs that follow inherit it."""

import os
import re
from contextlib import suppress

import rich_click as click

from freehold import paths
from freehold.commands.application import INVENTORY
from freehold.state.links import LAB


def choose_inventory(context: click.Context) -> None:
    """Make the only inventory of a project without a lab the default."""
    if os.environ.get(INVENTORY):
        return
    with suppress(OSError, paths.NoProjectError):
        names = [folder.name for folder in paths.inventory("").iterdir() if folder.is_dir()]
        # A folder without hosts has several inventories below it.
        if len(names) == 1 and names != [LAB] and (paths.inventory(names[0]) / "hosts.yml").is_file():
            os.environ[INVENTORY] = names[0]
            context.default_map = {"inventory": names[0]}


def find_vault_password(inventory: str) -> None:
    """Use the password that `freehold init` has stored, unless the user has told Ansible of any."""
    if any(re.match("ANSIBLE_(ASK_)?VAULT_", name) and value for name, value in os.environ.items()):
        return
    with suppress(OSError, paths.NoProjectError):
        settings = (paths.project() / "ansible.cfg").read_text(errors="replace")
        if (file := paths.vault_password(inventory)).is_file() and not re.search(r"(?m)^(ask_)?vault_", settings):
            os.environ[paths.PASSWORD_FILE] = str(file)
