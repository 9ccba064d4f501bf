"""The commands that build, check and remove the platform."""

import os

from freehold.commands import secrets
from freehold.commands.command import START, Panel
from freehold.commands.options import INVENTORY
from freehold.commands.parameters import OneOf, Option
lazy from freehold.connect import playbooks
lazy from freehold.lab import layouts
lazy from freehold.operations.backup import safeguards
lazy from freehold.operations.platform import converge, removal, up

COMMANDS = Panel(START)


def _layouts() -> dict[str, str]:
    return layouts.LAYOUTS


@COMMANDS.command(
    "up",
    params=[
        Option(
            ["--layout"],
            type=OneOf("layout", _layouts),
            example="nine",
            help="Hosts of a new lab. The default is three.",
        ),
        INVENTORY,
    ],
)
def _up(inventory: str, layout: str) -> None:
    """Build the whole system, test it, and print how to use it.

    After an interruption, run it again: it continues where it stopped.
    """
    if layout:
        os.environ[layouts.VARIABLE] = layout
    with safeguards.demanded(inventory):
        up.up(inventory)


@COMMANDS.command("prepare", params=[INVENTORY])
def _prepare(inventory: str) -> None:
    """Create the secrets of a lab, build the service image and download the programs that hosts get.

    Also checks the inventory. Connects to no host.
    """
    up.prepare(inventory)


COMMANDS += secrets.COMMANDS


@COMMANDS.command("validate", params=[INVENTORY])
def _validate(inventory: str) -> None:
    """Check an inventory without connecting to a host."""
    converge.validate(inventory)


@COMMANDS.command("preflight", params=[INVENTORY])
def _preflight(inventory: str) -> None:
    """Check whether the hosts fit the inventory, without changing them."""
    playbooks.play(inventory, "preflight")


@COMMANDS.command(
    "converge",
    params=[
        Option(
            ["--overwrite"],
            is_flag=True,
            is_usual=False,
            help="Apply an inventory that is behind the hosts, and undo what others have applied.",
        ),
        INVENTORY,
    ],
)
def _converge(inventory: str, overwrite: bool) -> None:
    """Apply the inventory to all hosts.

    Runs the playbooks validate.yml and site.yml, and deploy.yml for each service whose tag you have changed.
    """
    converge.converge(inventory, overwrite=overwrite)


@COMMANDS.command("down", params=[INVENTORY])
def _down(inventory: str) -> None:
    """Remove the lab with its data.

    Hosts of other inventories are not removed.
    """
    removal.remove_lab(inventory)


@COMMANDS.command("clean", params=[INVENTORY])
def _clean(inventory: str) -> None:
    """Remove the lab and the caches, unless another lab uses them."""
    removal.remove_lab(inventory)
    removal.remove_caches()
