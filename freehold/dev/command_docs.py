"""The tables of the commands and of their make targets, made from the descriptions of the commands."""

import re
from collections.abc import Iterator
from pathlib import Path

import rich_click as click

from freehold import paths
from freehold.commands.command import PANELS, Command
from freehold.commands.lab import lab
from freehold.commands.options import INVENTORY
from freehold.commands.parameters import Described
from freehold.dev import testing
from freehold.dev.markdown import code, fill, head, row
from freehold.terminal.hints import MAKE

PAGE = paths.HOME / "docs/reference/commands.md"
MAKE_PAGE = paths.HOME / "docs/contributing/make.md"


def pages(program: click.Group) -> dict[Path, str]:
    """Return both pages, with tables that match the commands of the program."""
    commands = [one for one in program.commands.values() if isinstance(one, Command)]
    tables = {panel: _commands(commands, panel) for panel in PANELS}
    tables |= {"targets": _targets(commands), "lab": _lab(), "options": _options(commands)}
    return {path: fill(path, tables.__getitem__) for path in (PAGE, MAKE_PAGE)}


def _commands(commands: list[Command], panel: str) -> Iterator[str]:
    yield from head("command", "what it does")
    for command in commands:
        if command.panel == panel:
            yield row(code(f"freehold {command.name}"), str(command.help))


def _targets(commands: list[Command]) -> Iterator[str]:
    """Yield the rows that `make help` prints."""
    yield from head("target, with an example", "what it does", "more variables")
    for command in commands:
        if command.is_target:
            example = command.example(MAKE)
            variables = (one.typed(_example(one), make=True) for one in command.described if one is not INVENTORY)
            more = ", ".join(code(variable) for variable in variables if variable not in example)
            yield row(code(example), re.split(r"(?<=\.)\s", str(command.help))[0], more)
    for name, tier in (testing.TIERS | testing.SLOW).items():
        yield row(code(f"make test-{name}"), str(tier.__doc__).partition("\n")[0], "")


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


def _example(option: Described) -> str:
    return "1" if isinstance(option, click.Option) and option.is_flag else option.example


def _option(command: str, option: Described) -> str:
    typed = option.typed(_example(option), make=False) or option.metavar
    default = option.default if type(option.default) in (str, int, float) else ""
    return row(command, code(typed), code(default), str(option.help))
