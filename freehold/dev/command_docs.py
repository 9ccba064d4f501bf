"""The tables of the commands and of their make targets, made from the descriptions of the commands."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

import rich_click as click

from freehold import paths
from freehold.cli import DEVELOP, OPERATE, START, freehold
from freehold.commands import backup as backup_commands
from freehold.commands import maintenance as maintenance_commands
from freehold.commands.command import Command
from freehold.commands.lab import lab
from freehold.commands.options import INVENTORY
from freehold.commands.parameters import Described
from freehold.controller.hints import MAKE
from freehold.dev import testing
from freehold.dev.markdown import code, fill, head, row

PAGE = paths.HOME / "docs/reference/commands.md"
MAKE_PAGE = paths.HOME / "docs/contributing/make.md"
PANELS = (START, OPERATE, maintenance_commands.PANEL, backup_commands.PANEL, DEVELOP)


def page(path: Path = PAGE) -> str:
    """Return a page with tables that match the commands."""
    return fill(path, lambda name: TABLES[name]())


def _commands(panel: str) -> Iterator[str]:
    yield from head("command", "what it does")
    for command in freehold.commands.values():
        if isinstance(command, Command) and command.panel == panel:
            yield row(code(f"freehold {command.name}"), str(command.help))


def _targets() -> Iterator[str]:
    """Yield the rows that `make help` prints."""
    yield from head("target, with an example", "what it does", "more variables")
    for command in freehold.commands.values():
        if isinstance(command, Command) and command.is_target:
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


def _options() -> Iterator[str]:
    yield from head("command", "option, with an example", "default", "meaning")
    yield _option("all", INVENTORY)
    for command in freehold.commands.values():
        if isinstance(command, Command):
            yield from (_option(code(command.name), one) for one in command.described if one is not INVENTORY)


def _example(option: Described) -> str:
    return "1" if isinstance(option, click.Option) and option.is_flag else option.example


def _option(command: str, option: Described) -> str:
    typed = option.typed(_example(option), make=False) or option.metavar
    default = option.default if type(option.default) in (str, int, float) else ""
    return row(command, code(typed), code(default), str(option.help))


TABLES: dict[str, Callable[[], Iterator[str]]] = {
    **{panel: partial(_commands, panel) for panel in PANELS},
    "targets": _targets,
    "lab": _lab,
    "options": _options,
}
