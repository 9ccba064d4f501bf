"""The commands for planned work on a running platform."""

from freehold.commands.command import MAINTAIN, Panel
from freehold.commands.options import DOWNTIME, INVENTORY
from freehold.commands.parameters import Argument, Number, Option
from freehold.terminal.hints import hint
lazy from freehold.connect import playbooks
lazy from freehold.operations.platform import update
lazy from freehold.operations.platform.broken import Broken
lazy from freehold.operations.security import authority

COMMANDS = Panel(MAINTAIN)


@COMMANDS.command(
    "update",
    params=[
        Option(["--check"], is_flag=True, help="Only show what waits."),
        Option(["--security"], is_flag=True, help="Install only security updates."),
        Option(
            ["--minutes"],
            type=Number(0),
            default=0,
            example="60",
            is_usual=False,
            help="Start no further host after this many minutes.",
        ),
        Option(["--restart"], is_flag=True, help="Restart the platform on every host in any case."),
        Option(["--reboot"], is_flag=True, help="Reboot every host in any case."),
        DOWNTIME,
        INVENTORY,
    ],
)
def _update(
    *, inventory: str, check: bool, security: bool, minutes: float, restart: bool, reboot: bool, downtime: bool
) -> None:
    """Install updates and reboot where needed, one host at a time, while users work.

    It stops at the first failure. Run it again to continue.
    """
    request = "reboot" if reboot else "restart" if restart else ""
    update.update(inventory, update.Wishes(security, request, minutes, downtime), check=check)


@COMMANDS.command(
    "drain",
    params=[Argument(["host"], example="node1", help="Host to stop."), DOWNTIME, INVENTORY],
)
def _drain(inventory: str, host: str, downtime: bool) -> None:
    """Give a host's work to the others and stop its services, so that you can repair or replace it."""
    with (broken := Broken()).noted() as noted:
        playbooks.play(inventory, "update", variables={"drain": host, "downtime": downtime, **noted})
    print(f"{host} has no work. To bring it back, run: {hint('resume', inventory=inventory)}")
    broken.report()


@COMMANDS.command("resume", params=[INVENTORY])
def _resume(inventory: str) -> None:
    """Bring a drained host back, and wait until it is in all its clusters."""
    with (broken := Broken()).noted() as noted:
        playbooks.play(inventory, "update", variables={"drain": "", **noted})
    broken.report()


@COMMANDS.command(
    "replace-ca",
    params=[
        Option(["--pause"], is_flag=True, help="Stop when both authorities are trusted."),
        DOWNTIME,
        INVENTORY,
    ],
)
def _replace_ca(inventory: str, pause: bool, downtime: bool) -> None:
    """Replace the internal certificate authority and all its certificates, while users work.

    After an interruption, run it again: it continues where it stopped.
    """
    authority.replace(inventory, pause=pause, downtime=downtime)


@COMMANDS.command(
    "upgrade-postgres",
    params=[
        Option(["--check"], is_flag=True, help="Only install the packages and try it on the schemas."),
        Option(
            ["--abandon"],
            example="production",
            is_usual=False,
            help="Return to the data from before the upgrade, and lose later changes. Takes the environment's name.",
        ),
        INVENTORY,
    ],
)
def _upgrade_postgres(inventory: str, check: bool, abandon: str) -> None:
    """Convert the databases to the inventory's major version of PostgreSQL, a newer or an older one.

    PostgreSQL stops meanwhile. After an interruption, run it again.
    """
    playbooks.play(inventory, "upgrade_postgres", variables={"trial": check, "abandon": abandon.strip()})
    print("No check has failed." if check else "The databases have the version in topology_postgres_version.")
