"""A command of `freehold`: its example, and its line as the user would type it, with make or without."""

import os
from collections.abc import Callable
from typing import Any, Literal

import rich_click as click
from rich_click import RichCommand, RichGroup

from freehold import paths
from freehold.commands import application, project_defaults
from freehold.commands.parameters import Argument, Described, OneOf, Option, SomeOf
from freehold.errors import UserError, WrongValueError
from freehold.terminal.hints import MAKE
from freehold.terminal.progress import notes
lazy from freehold.inventory import inventory_files

# The headings of `--help`.
START, OPERATE, MAINTAIN, BACKUPS, DEVELOP = PANELS = ("Start", "Operate", "Maintain", "Backups", "Develop")


class Command(RichCommand):
    """A command whose parameters have examples.

    `is_target` is true if the Makefile has the command, too. `works_on` is what it works on: the user's project, the
    clone that contains the program, or neither.
    """

    def __init__(
        self,
        *arguments: Any,  # noqa: ANN401
        is_target: bool = True,
        works_on: Literal["project", "clone", ""] = "project",
        **attributes: Any,  # noqa: ANN401
    ) -> None:
        super().__init__(*arguments, **attributes)
        self.is_target, self.works_on = is_target, works_on

    @property
    def described(self) -> list[Described]:
        """Return the parameters that users see."""
        return [one for one in self.params if isinstance(one, Described) and not getattr(one, "hidden", False)]

    def typed(self, program: str, values: dict[str, str]) -> str:
        """Return the command's line with these values of its parameters. Empty and default values are left out."""
        words = [
            parameter.typed(value, make=program == MAKE)
            for parameter in self.described
            if (value := values.get(str(parameter.name))) and value != parameter.default
        ]
        return " ".join([program, str(self.name), *filter(None, words)])

    def example(self, program: str) -> str:
        """Return the command's line with an example of each parameter that only this command has."""
        own = [one for one in self.described if one.is_usual and one.name != "inventory"]
        if program == MAKE and any(isinstance(one, Argument) and one.example and not one.envvar for one in own):
            own = []  # they would do something else without that argument
        return self.typed(program, {str(one.name): one.example for one in own})

    def get_help(self, ctx: click.Context) -> str:
        """Return the help. Below the options it describes names that have a description, and has the example."""
        program = ctx.parent.command_path if ctx.parent else "freehold"
        names = [one.type.described() for one in self.described if isinstance(one.type, OneOf | SomeOf)]
        lines = [f"{name}: {text}" for described in names for name, text in described.items() if text]
        self.epilog = "\n\n".join([*lines, f"Example: {self.example(program)}"])
        return super().get_help(ctx)

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        """Also accept the beginning of an option's name, as the first release did."""
        if self.works_on == "project":
            application.enter(ctx)
            project_defaults.choose_inventory(ctx)
        try:
            return super().parse_args(ctx, list(args))
        except click.NoSuchOption as error:
            short = error.option_name
            names = [one.opts[0] for one in self.params if isinstance(one, Option) and one.opts[0].startswith(short)]
            if len(names) != 1 or not short.startswith("--"):
                raise
            notes.print(f"{short} is deprecated. Write {names[0]}.")
            place = next(place for place, word in enumerate(args) if word.partition("=")[0] == short)
            return self.parse_args(ctx, [*args[:place], names[0] + args[place][len(short) :], *args[place + 1 :]])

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
