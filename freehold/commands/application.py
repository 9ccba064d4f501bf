"""Commands in the folder of an application: they use its inventory, and take the names of its Compose file."""

import os
import re
from pathlib import Path
from typing import Any

import rich_click as click

from freehold import paths
from freehold.commands.parameters import Argument
from freehold.controller import links
from freehold.controller.progress import notes
lazy from freehold.compose import record
lazy from freehold.compose.texts import short_name

LINK, INVENTORY = "freehold.link", "FREEHOLD_INVENTORY"


class Service(Argument):
    """The name of a service. In the folder of an application, it can also be the name in the Compose file."""

    def __init__(self, **attributes: Any) -> None:  # noqa: ANN401
        super().__init__(["service"], envvar="SERVICE", **attributes)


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
    link, inventory = context.meta.get(LINK), context.params.get("inventory")
    if not (link and inventory):
        return
    if notes.is_terminal:
        notes.print(f"Using {paths.inventory(inventory)}")
    if any(isinstance(one, Service) for one in context.command.params) and (given := context.params["service"]):
        # `logs` also takes web@1 for a replica, and web.report for a schedule.
        start, known = re.split("[@.]", given)[0], services(inventory)
        for name in (given, start):
            if (full := short_name(link.application, name)) in known and name and name not in known:
                context.params["service"] = full + given.removeprefix(name)
                return


def services(inventory: str) -> list[str]:
    """Return the services of the current folder's application, or none."""
    context = click.get_current_context(silent=True)
    if not (link := context and context.meta.get(LINK)):
        return []
    return [entry["name"] for entry in record.written(record.file_of(inventory)).get(link.application, [])]
