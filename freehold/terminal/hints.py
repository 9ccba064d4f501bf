"""Commands that a message suggests, written the way the user typed the current one: with make or without."""

import os
import shlex

import click

# The name of this program when the Makefile runs it.
MAKE = "make"
# These have no `--name` on the command line. tests/unit/commands/test_cli.py compares each hint with its command.
ARGUMENTS = frozenset({"action", "host", "image", "secret", "service"})
# Except with these commands.
OPTIONS = frozenset({("restore", "service")})


def hint(command: str, /, **values: str | bool) -> str:
    """Return a command to type next, such as `freehold logs keycloak`. The value of a flag is True.

    Empty values are left out, and so is the lab unless another inventory is the default.
    """
    context = click.get_current_context(silent=True)
    program = MAKE if context is None else str(context.find_root().info_name)
    words = [program, command]
    default = os.environ.get("FREEHOLD_INVENTORY") or "lab"
    for name, value in values.items():
        if not value or (name == "inventory" and value == default == "lab"):
            continue
        option = f"--{name.replace('_', '-')}"
        if program == MAKE:
            words.append(f"{name.upper()}={'1' if value is True else shlex.quote(value)}")
        elif value is True:
            words.append(option)
        else:
            is_argument = name in ARGUMENTS and (command, name) not in OPTIONS
            words.append(value if is_argument else f"{option} {shlex.quote(value)}")
    return " ".join(words)
