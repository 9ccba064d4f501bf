"""Commands in the folder of an application: they use its inventory, and take the names of its Compose file."""

import os
import re
from pathlib import Path
from typing import Any

import rich_click as click

from freehold import paths
from freehold.commands.parameters import Argument, Option
from freehold.state import links
from freehold.terminal.progress import notes
lazy from freehold.compose.read import naming
lazy from freehold.compose.read.texts import short_name

LINK, CHOSEN, INVENTORY = "freehold.link", "freehold.chosen", "FREEHOLD_INVENTORY"


class Service(Argument):
    """The name of a service. In the folder of an application, it can also be the name in the Compose file."""

    def __init__(self, **attributes: Any) -> None:  # noqa: ANN401
        super().__init__(["service"], **attributes)


class ServiceOption(Option):
    """The same as an option."""

    def __init__(self, **attributes: Any) -> None:  # noqa: ANN401
        super().__init__(["--service"], **attributes)


def enter(context: click.Context) -> None:
    """Make the project and the inventory of the current folder's link the defaults, also for programs that follow."""
    try:
        link = None if context.resilient_parsing else links.find(Path.cwd())
    except OSError:  # with FREEHOLD_PROJECT, the user need not be allowed to read the current folder
        return
    if link:
        context.meta[LINK] = link
        os.environ[paths.VARIABLE] = link.project
        os.environ[INVENTORY] = os.environ.get(INVENTORY) or link.inventory
        context.default_map = {"inventory": os.environ[INVENTORY]}


def before(context: click.Context) -> None:
    """Show a person which inventory the link has chosen, and replace a short name of a service by the full one."""
    inventory = context.params.get("inventory")
    if not (context.meta.get(LINK) and inventory):
        return
    if notes.is_terminal:
        notes.print(f"Using {paths.inventory(inventory)}")
    takes_service = any(isinstance(one, Service | ServiceOption) for one in context.command.params)
    if takes_service and (given := context.params["service"]):
        # `logs` also takes web@1 for a replica, and web.report for a schedule.
        start, (project, known) = re.split("[@.]", given)[0], _project(context, inventory)
        for name in (given, start):
            if (full := short_name(project, name)) in known and name and name not in known:
                context.params["service"] = full + given.removeprefix(name)
                return


def services(inventory: str) -> list[str]:
    """Return the services of the current folder's application, or none."""
    context = click.get_current_context(silent=True)
    return _project(context, inventory)[1] if context and context.meta.get(LINK) else []


def _project(context: click.Context, inventory: str) -> tuple[str, list[str]]:
    """Return the Compose project of the linked folder and its services, and show it once."""
    if CHOSEN not in context.meta:
        context.meta[CHOSEN] = naming.deployed(Path(context.meta[LINK].folder), os.environ, inventory)
        notes.print(f"Compose project: {context.meta[CHOSEN][0]}")
    chosen: tuple[str, list[str]] = context.meta[CHOSEN]
    return chosen
