"""The commands that work on hosts."""

from freehold.commands.command import OPERATE, Panel
from freehold.commands.options import INVENTORY
from freehold.commands.parameters import Argument
lazy from freehold.connect import playbooks
lazy from freehold.operations.platform import host_autoscaler
lazy from freehold.operations.services import remote

COMMANDS = Panel(OPERATE)


@COMMANDS.command(
    "ssh",
    params=[
        Argument(["host"], example="node1", help="Host to log in to."),
        Argument(["words"], nargs=-1, metavar="[COMMAND]...", help="Command to run there instead of a shell."),
        INVENTORY,
    ],
)
def _ssh(inventory: str, host: str, words: tuple[str, ...]) -> None:
    """Log in to a host, or run a command there.

    Put options of that command behind `--`. The exit status is the command's, or 255 if the host does not answer.
    """
    remote.log_in(inventory, host, words)


@COMMANDS.command("autoscale", params=[INVENTORY])
def _autoscale(inventory: str) -> None:
    """Add and remove app hosts and read replicas with the load, until you press Ctrl-C."""
    host_autoscaler.run(inventory, playbooks.state_folder(inventory))
