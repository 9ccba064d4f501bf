"""The commands that work on one service."""

from pathlib import Path

import rich_click as click
from click.core import ParameterSource

from freehold.commands import application
from freehold.commands.command import OPERATE, Panel
from freehold.commands.options import CONFIRM, INVENTORY, JSON, command_words
from freehold.commands.parameters import Argument, Option, Text
from freehold.errors import WrongValueError
from freehold.model import images
from freehold.model.forms import NAME_PATTERN
lazy from freehold.connect import playbooks
lazy from freehold.deploy import daily, from_compose, removal
lazy from freehold.operations.backup import restore
lazy from freehold.operations.services import buckets, databases, remote, service_removal
lazy from freehold.running import history, revisions

COMMANDS = Panel(OPERATE)
# The playbook checks the digest itself.
IMAGE = Text("image", r"[A-Za-z0-9][\w.:/-]*(@sha256:\w+)?", f"be {images.FORMS}")
DOMAIN = Text(
    "domain",
    r"(?=.{1,253}$)([A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?\.)+[A-Za-z][A-Za-z0-9-]{0,62}\.?",
    "be a host name such as shop.example.com, without https://",
)


@COMMANDS.command(
    "shell",
    params=[
        application.Service(example="hello", help="Service whose replica to enter."),
        command_words("ls /tmp", "Command to run there instead of a shell.", is_usual=False),
        Option(
            ["--host"],
            example="node1",
            is_usual=False,
            help="App host to use. The default is the first one with a replica.",
        ),
        INVENTORY,
    ],
)
def _shell(inventory: str, service: str, host: str, words: tuple[str, ...]) -> int:
    """Open a shell in a replica of a service, or run a command there.

    Put options of that command behind `--`. The exit status is the command's.
    """
    return remote.shell(inventory, service, host, words)


@COMMANDS.command(
    "run",
    params=[
        application.Service(example="shop", help="Service whose image and settings to use."),
        command_words("python manage.py migrate", "Command to run instead of a shell."),
        Option(["--schedule"], example="report", is_usual=False, help="Run this schedule of the service at once."),
        INVENTORY,
    ],
)
def _run(inventory: str, service: str, schedule: str, words: tuple[str, ...]) -> int:
    """Run a command in a new container of a service, as the owner of its database.

    Put options of that command behind `--`. The exit status is the command's.
    """
    if words and schedule:
        raise click.UsageError("Give a command or a schedule, not both.")
    return remote.run(inventory, service, words, schedule)


@COMMANDS.command(
    "deploy",
    params=[
        Argument(["service"], default="", example="hello", help="Service, or several that share the image."),
        Argument(
            ["image"],
            type=IMAGE,
            default="",
            example="hello",
            help="Name for the archive's image, REGISTRY/REPOSITORY:TAG, or REPOSITORY@sha256:DIGEST.",
        ),
        Option(
            ["--archive"],
            type=click.Path(resolve_path=True),
            example="hello.tar",
            help="OCI archive with the image. Not needed if a registry has the image.",
        ),
        Option(["--canary"], is_flag=True, help="Try the image on one host first."),
        Option(
            ["--compose"],
            type=click.Path(resolve_path=True, path_type=Path),
            multiple=True,
            default=["."],
            example="../shop",
            is_usual=False,
            help="Compose file to deploy instead of one service, or its folder. Repeat it to merge several files. "
            "The default is the current folder.",
        ),
        Option(
            ["--domain"],
            type=DOMAIN,
            default="",
            example="shop.example.com",
            is_usual=False,
            help="Host name for the web application of that file. Later deploys remember it.",
        ),
        Option(["--check"], is_flag=True, is_usual=False, help="Only print the plan for that file."),
        Option(["--yes"], is_flag=True, is_usual=False, help="Agree to that plan without a question."),
        INVENTORY,
    ],
)
def _deploy(
    *,
    inventory: str,
    service: str,
    image: str,
    archive: str | None,
    canary: bool,
    compose: tuple[Path, ...],
    domain: str,
    check: bool,
    yes: bool,
) -> int:
    """Deploy an image of a service, or a Compose file."""
    if not (service or image or archive or canary):
        return from_compose.run(inventory, compose, domain=domain.lower().rstrip("."), check=check, yes=yes)
    context = click.get_current_context()
    assert context is not None
    if not (service and image):
        missing = next(one for one in context.command.params if one.name == ("image" if service else "service"))
        raise click.MissingParameter(ctx=context, param=missing)
    if domain:
        raise WrongValueError("domain", "works only without a service and an image")
    if check or context.get_parameter_source("compose") == ParameterSource.COMMANDLINE:
        raise WrongValueError("check" if check else "compose", "works only without a service and an image")
    named = {"archive": archive} if archive else {}
    playbooks.play(inventory, "deploy", variables={"service": service, "image": image, "canary": canary, **named})
    return 0


_SERVICES = application.Service(
    default="", example="hello", help="Service, or a Compose project. In an application's folder, the default is that."
)


@COMMANDS.command("rollback", params=[_SERVICES, INVENTORY])
def _rollback(inventory: str, service: str) -> None:
    """Go back to the previous image. No migration runs."""
    daily.rollback(inventory, service or ",".join(application.services(inventory)))


@COMMANDS.command("restart", params=[_SERVICES, INVENTORY])
def _restart(inventory: str, service: str) -> None:
    """Replace the replicas of a service without a failed request."""
    daily.restart(inventory, service or ",".join(application.services(inventory)))


@COMMANDS.command("stop", params=[_SERVICES, INVENTORY])
def _stop(inventory: str, service: str) -> None:
    """Stop a service and its schedules, until it is started or deployed. Its data stays."""
    daily.stop(inventory, service or ",".join(application.services(inventory)))


@COMMANDS.command("start", params=[_SERVICES, INVENTORY])
def _start(inventory: str, service: str) -> None:
    """Start a service that was stopped."""
    daily.start(inventory, service or ",".join(application.services(inventory)))


@COMMANDS.command(
    "scale",
    params=[
        application.Service(example="orders-api", help="Service that has a scaling policy."),
        Argument(["replicas"], type=click.IntRange(0), example="4", help="On all hosts together."),
        INVENTORY,
    ],
)
def _scale(inventory: str, service: str, replicas: int) -> None:
    """Set the number of replicas of a service. Its autoscaler continues from there."""
    daily.scale(inventory, service, replicas)


@COMMANDS.command(
    "history",
    params=[
        application.Service(default="", example="orders-api", help="Only this service."),
        JSON,
        INVENTORY,
    ],
)
def _history(inventory: str, service: str, as_json: bool) -> None:
    """Show the deploys of services, and the command that restores the previous image."""
    history.show(inventory, service, as_json=as_json, default=application.services(inventory))


_DATABASE_USER = application.Service(example="shop", help="Service that needs postgres.")


@COMMANDS.command("psql", params=[_DATABASE_USER, INVENTORY])
def _psql(inventory: str, service: str) -> int:
    """Open psql in the database of a service, as its owner."""
    return databases.psql(inventory, service)


@COMMANDS.command(
    "import",
    params=[
        _DATABASE_USER,
        Argument(
            ["file"],
            type=click.Path(resolve_path=True, readable=False),
            example="dump.sql",
            help="SQL or pg_dump's custom format, also with gzip.",
        ),
        INVENTORY,
    ],
)
def _import(inventory: str, service: str, file: str) -> None:
    """Load a dump into the database of a service, in one transaction."""
    databases.load(inventory, service, Path(file))


@COMMANDS.command(
    "remove",
    params=[
        Argument(
            ["service"],
            type=Text("service", NAME_PATTERN, "be the name of a service, such as shop"),
            example="shop",
            help="Service that you have removed from the inventory, or a Compose project.",
        ),
        Option(["--project"], is_flag=True, help="The name is that of a Compose project. Remove all its services."),
        Option(["--delete-data"], is_flag=True, help="Also delete its data, after asking."),
        CONFIRM,
        INVENTORY,
    ],
)
def _remove(inventory: str, service: str, project: bool, delete_data: bool, confirm: str) -> None:
    """Stop a Compose project, or a service that is no longer in the inventory.

    Its data stays, unless you ask to delete it.
    """
    revisions.Revisions.of(inventory).require_current()
    remove = removal.remove if project else service_removal.remove
    remove(inventory, service, delete_data=delete_data, confirm=confirm)


@COMMANDS.command(
    "bucket",
    params=[
        Argument(["name"], example="pictures", help="Name of the bucket."),
        Option(
            ["--undelete"],
            example="2027-01-05 14:30",
            is_usual=False,
            help="Instead, bring back the objects that were deleted since this time. By default in your zone.",
        ),
        Option(["--prefix"], example="chairs/", is_usual=False, help="Only keys that start so."),
        INVENTORY,
    ],
)
def _bucket(inventory: str, name: str, undelete: str, prefix: str) -> None:
    """Print the address and key of a bucket, as variables for the `aws` command and for boto3."""
    if undelete:
        buckets.undelete(inventory, name, prefix, restore.moment(undelete, "undelete"))
    elif prefix:
        raise click.UsageError("--prefix needs --undelete.")
    else:
        buckets.show(inventory, name)
