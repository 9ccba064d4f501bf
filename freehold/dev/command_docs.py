"""The tables of docs/reference/commands.md, made from the descriptions of the commands."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import partial

import rich_click as click

from freehold import paths
from freehold.cli import DEVELOP, OPERATE, START, freehold
from freehold.commands import backup as backup_commands
from freehold.commands import maintenance as maintenance_commands
from freehold.commands.command import Command
from freehold.commands.lab import lab
from freehold.commands.options import INVENTORY
from freehold.commands.parameters import MAKE, Described
from freehold.dev import testing
from freehold.dev.markdown import code, fill, head, row

PAGE = paths.HOME / "docs/reference/commands.md"
PANELS = (START, OPERATE, maintenance_commands.PANEL, backup_commands.PANEL, DEVELOP)


def page() -> str:
    """Return the page with tables that match the commands."""
    return fill(PAGE, lambda name: TABLES[name]())


def _commands(panel: str) -> Iterator[str]:
    yield from head("command", "what it does", "with make")
    for command in freehold.commands.values():
        if isinstance(command, Command) and command.panel == panel:
            make = command.example(MAKE) if command.is_target else ""
            yield row(code(f"freehold {command.name}"), str(command.help), code(make))


def _tiers() -> Iterator[str]:
    yield from head("command", "what it does", "with make")
    for name, tier in (testing.TIERS | testing.SLOW).items():
        yield row(code(f"freehold test {name}"), str(tier.__doc__).partition("\n")[0], code(f"make test-{name}"))


def _lab() -> Iterator[str]:
    yield from head("command", "what it does")
    for command in lab.commands.values():
        if isinstance(command, Command):
            yield row(code(command.example(f"freehold {lab.name}")), str(command.help))


def _options() -> Iterator[str]:
    yield from head("command", "option, with an example", "with make", "default", "meaning")
    yield _option("all", INVENTORY)
    for command in freehold.commands.values():
        if isinstance(command, Command):
            yield from (_option(code(command.name), one) for one in command.described if one is not INVENTORY)


def _option(command: str, option: Described) -> str:
    is_flag = isinstance(option, click.Option) and option.is_flag
    value = "1" if is_flag else option.example
    typed, make = option.typed(value, make=False) or option.metavar, option.typed(value, make=True)
    default = option.default if isinstance(option.default, str | int | float) and not is_flag else ""
    return row(command, code(typed), code(make), code(default), str(option.help))


TABLES: dict[str, Callable[[], Iterator[str]]] = {
    **{panel: partial(_commands, panel) for panel in PANELS},
    "tiers": _tiers,
    "lab": _lab,
    "options": _options,
}
