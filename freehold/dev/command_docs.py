"""The tables of the commands, made from their descriptions."""

from collections.abc import Iterator
from pathlib import Path

import rich_click as click

from freehold import paths
from freehold.commands.command import PANELS, Command
from freehold.commands.lab import lab
from freehold.commands.options import INVENTORY
from freehold.commands.parameters import Described
from freehold.dev.markdown import code, fill, head, row

PAGE = paths.HOME / "docs/reference/commands.md"


def pages(program: click.Group) -> dict[Path, str]:
    """Return the page, with tables that match the commands of the program."""
    commands = [one for one in program.commands.values() if isinstance(one, Command)]
    tables = {panel: _commands(commands, panel) for panel in PANELS}
    tables |= {"lab": _lab(), "options": _options(commands)}
    return {PAGE: fill(PAGE, tables.__getitem__)}


def _commands(commands: list[Command], panel: str) -> Iterator[str]:
    yield from head("command", "what it does")
    for command in commands:
        if command.panel == panel:
            yield row(code(f"freehold {command.name}"), str(command.help))


def _lab() -> Iterator[str]:
    yield from head("command", "what it does")
    for command in lab.commands.values():
        if isinstance(command, Command):
            yield row(code(command.example(f"freehold {lab.name}")), str(command.help))


def _options(commands: list[Command]) -> Iterator[str]:
    yield from head("command", "option, with an example", "default", "meaning")
    yield _option("all", INVENTORY)
    for command in commands:
        yield from (_option(code(command.name), one) for one in command.described if one is not INVENTORY)


def _option(command: str, option: Described) -> str:
    typed = option.typed() or option.metavar
    default = option.default if type(option.default) in (str, int, float) else ""
    return row(command, code(typed), code(default), str(option.help))
