"""The command `secrets`, for those of the platform and those of single services."""

from freehold import paths
from freehold.commands import application
from freehold.commands.command import START, Panel
from freehold.commands.options import DOWNTIME, INVENTORY
from freehold.commands.parameters import Argument, Number, OneOf, Option
from freehold.errors import WrongValueError
from freehold.terminal.progress import notes
lazy from freehold.operations.security import rotation
lazy from freehold.operations.services import service_secrets
lazy from freehold.running import revisions
lazy from freehold.state import secrets

COMMANDS = Panel(START)
ACTIONS = {
    "set": "Give a service a secret. Type the value when asked, or pipe it in.",
    "list": "List the secrets of services and their versions, without values.",
    "show": "Print a secret of a service. The hosts' logs record that.",
    "unset": "Take a secret from a service.",
    "rotate": "Give a secret of a service a random value. Without a service, replace the platform's passwords and keys "
    "while users work; run that again after an interruption.",
}


@COMMANDS.command(
    "secrets",
    params=[
        Argument(
            ["action"],
            type=OneOf("action", lambda: ACTIONS),
            default="",
            example="rotate",
            is_usual=False,
            help="One of set, list, show, unset and rotate.",
        ),
        application.Service(
            default="",
            example="shop",
            is_usual=False,
            help="Service that has the secret.",
        ),
        Argument(["name"], default="", example="STRIPE_KEY", is_usual=False, help="Name of the secret."),
        Option(
            ["--from-version", "version"],
            type=Number(1, whole=True),
            example="2",
            is_usual=False,
            help="Earlier version to show, or to set again.",
        ),
        Option(
            ["--later"],
            is_flag=True,
            is_usual=False,
            help="Only change the vault. The next converge or deploy delivers the secret.",
        ),
        Option(
            ["--confirm"],
            example="CODE",
            is_usual=False,
            help="Code of the new recovery sheet, which `rotate` writes first if the backups have off-site storage.",
        ),
        DOWNTIME,
        INVENTORY,
    ],
)
def _secrets(
    *,
    inventory: str,
    action: str,
    service: str,
    name: str,
    version: int | None,
    later: bool,
    confirm: str,
    downtime: bool,
) -> None:
    """Add missing secrets, or manage those of a service.

    Without an action and for an inventory with a vault, print new secrets for you to add.
    """
    if version and action not in ("set", "show"):
        raise WrongValueError("version", "works only with set and show")
    if action == "list":
        service_secrets.show_all(inventory, service)
    elif action == "rotate" and not (service or name or later):
        revisions.Revisions.of(inventory).require_current()
        rotation.rotate(inventory, confirm, downtime=downtime)
    elif action:
        if not (service and name):
            raise WrongValueError(
                "name" if service else "service", f"is missing: {action} needs a service and a secret"
            )
        if action != "show" and not later:
            # Before the vault changes, because Git cannot merge an encrypted file.
            revisions.Revisions.of(inventory).require_current()
        getattr(service_secrets.Named(inventory, service, name, version or 0, later), action)()
    elif file := secrets.file(inventory):
        made = secrets.generate(file)
        notes.print(f"{paths.short(file)}: {', '.join(made) + ' added' if made else 'complete'}")
    else:
        print(secrets.for_vault(inventory), end="")
