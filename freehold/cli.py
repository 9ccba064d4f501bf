"""The program `freehold`: it collects the commands, runs one, and reports its errors."""

import os
import shlex
import shutil
import signal
import sys
from pathlib import Path

import rich_click as click
from click.shell_completion import get_completion_class

from freehold import __version__, paths
from freehold.commands import (
    access,
    backup,
    ci,
    cost,
    edge,
    hosts,
    maintenance,
    monitoring,
    platform,
    project,
    sample,
    service,
)
from freehold.commands.command import OPERATE, Command, Commands
from freehold.commands.lab import lab
from freehold.commands.parameters import Argument, OneOf
from freehold.errors import INTERRUPTED, MISUSED, UserError
from freehold.terminal.progress import ENDED_STATUS, end_commands, notes

SHELLS = ("bash", "fish", "zsh")
COMPLETION = "_FREEHOLD_COMPLETE"  # the variable by which a shell asks for completions


@click.group(cls=Commands, epilog="`COMMAND --help` shows the options of a command and an example.")
@click.version_option(__version__, message="freehold %(version)s")
def freehold() -> None:
    """Build and operate a highly available platform for web services on your own servers."""


for _file in (project, platform, monitoring, hosts, service, ci, access, edge, sample, cost, maintenance, backup):
    freehold.commands.update({str(one.name): one for one in _file.COMMANDS})
if paths.IN_CHECKOUT:
    from freehold.dev import commands as dev_commands

    freehold.commands.update({str(one.name): one for one in dev_commands.COMMANDS})
freehold.add_command(lab)


@freehold.command(
    "completion",
    panel=OPERATE,
    works_on="",
    params=[Argument(["shell"], type=OneOf("shell", lambda: SHELLS), example="bash", help="Your shell.")],
)
def _completion(shell: str) -> None:
    """Print the code that makes a shell complete commands, options and names."""
    source = get_completion_class(shell)
    assert source is not None
    print(source(freehold, {}, "freehold", COMPLETION).source())


def _end(*_: object) -> None:
    """Terminate the running commands and exit, so that `finally` blocks clean up."""
    end_commands()
    sys.exit(ENDED_STATUS)


def _describe(error: click.ClickException) -> str:
    """Return what is wrong with what the user typed, and an example of what is right."""
    text = error.format_message()
    if type(error) is click.BadParameter and error.param:
        text = f"{error.param.get_error_hint(error.ctx)} {error.message}"
    context = error.ctx if isinstance(error, click.UsageError) else None
    if context is None:
        return text
    program = context.parent.command_path if context.parent else ""
    if isinstance(context.command, Command):
        return f"{text}\nExample: {context.command.example(program)}"
    return f"{text}\nAll commands: {context.command_path} --help"


def _program() -> str:
    """Return the word with which the user's shell starts this program. A clone's `.venv` need not be in PATH."""
    own, found = Path(sys.executable).with_name("freehold"), shutil.which("freehold")
    return "freehold" if not own.exists() or (found and own.samefile(found)) else shlex.quote(str(own))


def main() -> int:
    """Run `freehold` with the arguments of this process and return the exit status."""
    signal.signal(signal.SIGTERM, _end)
    program = _program()
    os.environ["PATH"] = f"{Path(sys.executable).parent}:{os.environ.get('PATH', '')}:/usr/sbin:/sbin"
    try:
        return freehold.main(prog_name=program, complete_var=COMPLETION, standalone_mode=False) or 0
    except click.ClickException as error:
        notes.print(_describe(error))
        return MISUSED
    except UserError as error:
        notes.print(str(error))
        return error.status
    except click.Abort:
        notes.print("Interrupted. Run the same command again to continue.")
        return INTERRUPTED


if __name__ == "__main__":
    sys.exit(main())
