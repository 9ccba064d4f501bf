"""The command that creates a project."""

import os
import shlex
from contextlib import ExitStack, chdir
from pathlib import Path

import rich_click as click

from freehold import paths
from freehold.commands.command import START, Panel
from freehold.commands.options import ADDRESSES, USER
from freehold.commands.parameters import Argument, Option, Text
from freehold.terminal.hints import hint
lazy from freehold.operations.init import new_inventory, project, questions

COMMANDS = Panel(START)


@COMMANDS.command(
    "init",
    works_on="",
    params=[
        Argument(["name"], type=click.Path(path_type=Path), required=False, example="shop", help="Folder to create."),
        Option(
            ["--hosts"],
            type=ADDRESSES,
            example="203.0.113.17,203.0.113.18,203.0.113.19",
            help="Addresses of your servers. Freehold writes an inventory for them.",
        ),
        Option(
            ["--inventory"],
            type=Text("name", r"[A-Za-z0-9][A-Za-z0-9_-]*", "contain only letters, digits, hyphens and underscores"),
            default="production",
            show_default=True,
            example="production",
            help="Name of this inventory.",
        ),
        USER,
        Option(["--domain"], default=None, example="shop.example.com", help="Name of your site, or none."),
        Option(
            ["--vip"],
            default=None,
            example="203.0.113.20",
            help="Address that moves between the servers, or dns to use a DNS record for each of them.",
        ),
        Option(["--claim"], example="hetzner", help="Program that moves a floating address."),
        Option(
            ["--alerts"],
            default=None,
            example="ops@example.com",
            help="Who gets alerts: an email address, a webhook, or none.",
        ),
        Option(["--mail-server"], example="mail.example.com:587", help="Mail server for alerts."),
        Option(["--mail-user"], example="freehold", help="User of the mail server."),
        Option(
            ["--offsite"],
            default=None,
            example="https://s3.example.com/backups/shop",
            help="Off-site storage for backups: an S3 address, a YAML file with backup_offsite, or none.",
        ),
        Option(["--offsite-region"], example="eu-central-1", help="Region of this S3 storage."),
        Option(["--sample-shop"], is_flag=True, help="Also install the sample shop, for which anybody can sign up."),
    ],
)
def _init(name: Path | None, *, sample_shop: bool, **given: str | None) -> None:
    """Create a project: a folder with inventories and settings, in which all other commands work.

    With `--hosts`, also write an inventory for your servers, in the new project or in that of the current folder. With
    the package, an empty folder becomes a project for these servers alone. It asks for missing values.
    """
    if name is None and not given["hosts"]:
        raise click.UsageError("Give the name of a new folder, or --hosts.")
    if sample_shop and not given["hosts"]:
        raise click.UsageError("--sample-shop needs --hosts. A lab always starts with the shop.")
    is_here = name is None and project.is_wanted_here()
    wishes = questions.ask(given, sample_shop=sample_shop) if given["hosts"] else None
    is_new = name is not None and not (wishes and paths.is_project(name))
    with ExitStack() as stack:
        # Other commands would take a project without its inventory for a finished one.
        if is_here or is_new:
            stack.enter_context(project.undone_on_error((name or Path()).resolve()))
            project.create(name or Path.cwd(), str(given["inventory"]) if is_here else "")
        if wishes:
            if name:
                os.environ[paths.VARIABLE] = str(name.resolve())
                stack.enter_context(chdir(name))
            new_inventory.create(wishes)
    if is_new and wishes:
        print(f"\nCreated {name}. Run these commands there: cd {shlex.quote(str(name))}")
    elif is_new:
        print(f"Created {name}. To build a lab on this machine, run: cd {shlex.quote(str(name))} && {hint('up')}")
