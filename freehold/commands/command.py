"""A command of `freehold`: its example, its help, and the folder that it works in."""

import os
from collections.abc import Callable
from typing import Any, Literal

import rich_click as click
from rich_click import RichCommand, RichGroup

from freehold import paths
from freehold.commands import application, project_defaults
from freehold.commands.parameters import Described, OneOf, SomeOf
from freehold.errors import UserError, WrongValueError
lazy from freehold.inventory import inventory_files
lazy from freehold.upgrade import removed_names

# The headings of `--help`.
START, OPERATE, MAINTAIN, BACKUPS, DEVELOP = PANELS = ("Start", "Operate", "Maintain", "Backups", "Develop")


class Command(RichCommand):
    """A command whose parameters have examples.

    `works_on` is what it works on: the user's project, the clone that contains the program, or neither.
    """

    def __init__(
        self,
        *arguments: Any,  # noqa: ANN401
        works_on: Literal["project", "clone", ""] = "project",
        **attributes: Any,  # noqa: ANN401
    ) -> None:
        super().__init__(*arguments, **attributes)
        self.works_on = works_on

    @property
    def described(self) -> list[Described]:
        """Return the parameters that users see."""
        return [one for one in self.params if isinstance(one, Described) and not getattr(one, "hidden", False)]

    def example(self, program: str) -> str:
        """Return the command's line with an example of each usual parameter that differs from its default."""
        own = [one for one in self.described if one.is_usual and one.name != "inventory"]
        return " ".join(
            [program, str(self.name), *(one.typed() for one in own if one.example not in ("", one.default))]
        )

    def get_help(self, ctx: click.Context) -> str:
        """Return the help. Below the options it describes names that have a description, and has the example."""
        program = ctx.parent.command_path if ctx.parent else "freehold"
        names = [one.type.described() for one in self.described if isinstance(one.type, OneOf | SomeOf)]
        lines = [f"{name}: {text}" for described in names for name, text in described.items() if text]
        self.epilog = "\n\n".join([*lines, f"Example: {self.example(program)}"])
        return super().get_help(ctx)

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        """Choose the project and its default inventory first."""
        if self.works_on == "project":
            application.enter(ctx)
            project_defaults.choose_inventory(ctx)
        return super().parse_args(ctx, args)

    def invoke(self, ctx: click.Context) -> Any:  # noqa: ANN401
        """Run the command in the folder that it works on. A wrong value is reported with the name of its parameter."""
        if inventory := ctx.params.get("inventory"):
            project_defaults.find_vault_password(inventory)
        try:
            application.before(ctx)
            if self.works_on:
                os.chdir(paths.project() if self.works_on == "project" else paths.HOME)
            return super().invoke(ctx)
        except WrongValueError as error:
            parameter = next(one for one in self.params if one.name == error.parameter)
            raise click.BadParameter(str(error), ctx, parameter) from None
        except Exception as error:
            # Of the many readers of an inventory, few name the place of an error.
            folder = inventory and self.works_on == "project" and paths.inventory(inventory)
            if folder and (found := inventory_files.yaml_error(folder, decrypt="YAML" in str(error))):
                raise UserError(found) from None
            if folder and (steps := list(removed_names.plugin_problems(folder))):
                raise UserError("\n".join(steps)) from None
            raise


class Panel(list[Command]):
    """The commands of one file, which `--help` lists under one heading."""

    def __init__(self, heading: str) -> None:
        super().__init__()
        self.heading = heading

    def command(self, name: str, **attributes: object) -> Callable[[Callable[..., object]], None]:
        """Return a decorator that adds a function as a command."""
        return lambda function: self.append(click.command(name, Command, panel=self.heading, **attributes)(function))


class Commands(RichGroup):
    """Commands, listed in the order in which they are described."""

    command_class = Command

    def __init__(self, *arguments: Any, **attributes: Any) -> None:  # noqa: ANN401
        super().__init__(*arguments, **attributes)
        self.context_settings = {
            "help_option_names": ["-h", "--help"],
            "rich_help_config": {"theme": "default-slim"},
        }

    def list_commands(self, ctx: click.Context) -> list[str]:
        """Return the names of the commands."""
        return list(self.commands)
