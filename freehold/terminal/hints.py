"""Commands that a message suggests."""

import os
import shlex

import click


def hint(command: str, /, *arguments: str, **options: str | bool) -> str:
    """Return a command to type next, such as `freehold logs keycloak`. The value of a flag is True.

    Empty options are left out, and so is the lab unless another inventory is the default.
    """
    context = click.get_current_context(silent=True)
    words = [command, *arguments]
    default = os.environ.get("FREEHOLD_INVENTORY") or "lab"
    for name, value in options.items():
        if value and not (name == "inventory" and value == default == "lab"):
            words += [f"--{name.replace('_', '-')}", *([] if value is True else [value])]
    return f"{context.find_root().info_name if context else 'freehold'} {shlex.join(words)}"
