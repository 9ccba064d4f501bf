"""The commands about who may do what."""

from freehold.commands.command import OPERATE, Panel
from freehold.commands.options import INVENTORY, JSON
from freehold.commands.parameters import Argument
lazy from freehold.operations.security import access

COMMANDS = Panel(OPERATE)
_ONLY = Argument(["name"], default="", example="orders-api", help="Only this service, person or thing.")
_PERSON = Argument(["name"], example="ada", help="Name in topology_operators.")


@COMMANDS.command("access", params=[_ONLY, JSON, INVENTORY])
def _access(inventory: str, name: str, as_json: bool) -> None:
    """Show which service and which person may use what."""
    access.show(inventory, name, as_json=as_json)


@COMMANDS.command("invite", params=[_PERSON, INVENTORY])
def _invite(inventory: str, name: str) -> None:
    """Print a temporary password with which an operator opens the dashboards and the logs."""
    access.invite(inventory, name)
