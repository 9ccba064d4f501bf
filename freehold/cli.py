"""The command line: the one place that describes each command and option.

`--help`, completion, errors, `make` and docs/reference/commands.md take their texts from here. A command
imports what it runs only then, so that `--help` and completion are fast.
"""

from __future__ import annotations

import os
import shlex
import signal
import sys
from pathlib import Path

import rich_click as click
from click.shell_completion import get_completion_class

from freehold import __version__, paths
from freehold.commands import access as access_commands
from freehold.commands import backup as backup_commands
from freehold.commands import edge as edge_commands
from freehold.commands import maintenance as maintenance_commands
from freehold.commands import secrets as secrets_command
from freehold.commands import service as service_commands
from freehold.commands.command import Command, Commands
from freehold.commands.lab import lab
from freehold.commands.options import ADDRESSES, ANY_INVENTORY, HOST_NAME, INVENTORY, JSON, MAX_LOG_LINES, SINCE, USER
from freehold.commands.parameters import Argument, CommandLine, Number, OneOf, Option, SomeOf, Text
from freehold.controller.hints import MAKE, hint
from freehold.controller.progress import ENDED_STATUS, end_commands, notes
from freehold.errors import MISUSED, UserError

START, OPERATE, DEVELOP = "Start", "Operate", "Develop"
SHELLS = ("bash", "fish", "zsh")
COMPLETION = "_FREEHOLD_COMPLETE"  # the variable by which a shell asks for completions
INTERRUPTED = 130


def _roles() -> list[str]:
    return sorted(path.parts[-4] for path in paths.ROLES.glob("*/molecule/default/verify.yml"))


def _layouts() -> dict[str, str]:
    from freehold.lab import layouts

    return layouts.LAYOUTS


def _tiers() -> dict[str, str]:
    from freehold.dev import testing

    return {name: str(tier.__doc__).partition("\n")[0] for name, tier in (testing.TIERS | testing.SLOW).items()}


def _parts() -> dict[str, str]:
    from freehold.dev import suites

    return {name: part.text for name, part in suites.PARTS.items()}


def _drills() -> dict[str, str]:
    from freehold.dev import drills

    return drills.described()


SERVICE_NAME = Text("name", r"[A-Za-z0-9@._-]*", "contain only letters, digits and @ . _ -")


@click.group(cls=Commands, epilog="`COMMAND --help` shows the options of a command and an example.")
@click.version_option(__version__, message="freehold %(version)s")
def freehold() -> None:
    """Build and operate a highly available platform for web services on your own servers."""


@freehold.command(
    "init",
    panel=START,
    is_target=False,
    works_on="",
    params=[
        Argument(["name"], type=click.Path(path_type=Path), required=False, example="shop", help="Folder to create."),
        Option(
            ["--hosts"],
            type=ADDRESSES,
            default="",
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
        Option(["--domain"], example="shop.example.com", help="Name of your site, or none."),
        Option(
            ["--vip"],
            example="203.0.113.20",
            help="Address that moves between the servers, or dns to use a DNS record for each of them.",
        ),
        Option(["--claim"], default="", example="hetzner", help="Program that moves a floating address."),
        Option(["--alerts"], example="ops@example.com", help="Who gets alerts: an email address, a webhook, or none."),
        Option(["--mail-server"], default="", example="mail.example.com:587", help="Mail server for alerts."),
        Option(["--mail-user"], default="", example="freehold", help="User of the mail server."),
        Option(["--empty"], is_flag=True, help="Leave out the sample shop, Valkey and RabbitMQ."),
    ],
)
def _init(name: Path | None, *, empty: bool, **given: str | None) -> None:
    """Create a project: a folder with inventories and settings, in which all other commands work.

    With `--hosts`, also write an inventory for your servers, in the new project or in that of the current folder. It
    asks for missing values.
    """
    from freehold.operations.init import new_inventory, project, questions

    if name is None and not given["hosts"]:
        raise click.UsageError("Give the name of a new folder, or --hosts.")
    if empty and not given["hosts"]:
        raise click.UsageError("--empty needs --hosts. For a lab, set `sample_shop_enabled: false` in its inventory.")
    wishes = questions.ask(given, sample_shop=not empty) if given["hosts"] else None
    # After an error, the same command continues in the project that it created.
    if name and not (wishes and paths.is_project(name)):
        project.create(name)
        print(f"Created {name}. To build a lab on this machine, run: cd {shlex.quote(str(name))} && {hint('up')}")
    if wishes:
        if name:
            os.chdir(name)
            os.environ[paths.VARIABLE] = str(Path.cwd())
        new_inventory.create(wishes)


@freehold.command(
    "up",
    panel=START,
    params=[
        Option(
            ["--layout"],
            envvar="LAYOUT",
            type=OneOf("layout", _layouts),
            default="",
            example="nine",
            help="Hosts of a new lab. The default is three.",
        ),
        INVENTORY,
    ],
)
def _up(inventory: str, layout: str) -> None:
    """Build the whole system, test it, and print how to use it.

    After an interruption, run it again: it continues where it stopped.
    """
    from freehold.lab import layouts
    from freehold.operations.platform import up

    if layout:
        os.environ[layouts.VARIABLE] = layout
    up.up(inventory)


@freehold.command("prepare", panel=START, params=[INVENTORY])
def _prepare(inventory: str) -> None:
    """Create the secrets of a lab, build the service image and download the programs that hosts get.

    Also checks the inventory. Connects to no host.
    """
    from freehold.operations.platform import up

    up.prepare(inventory)


freehold.add_command(secrets_command.COMMAND)


@freehold.command("validate", panel=START, params=[INVENTORY])
def _validate(inventory: str) -> None:
    """Check an inventory without connecting to a host."""
    from freehold.operations.platform import converge

    converge.validate(inventory)


@freehold.command("preflight", panel=START, params=[INVENTORY])
def _preflight(inventory: str) -> None:
    """Check whether the hosts fit the inventory, without changing them."""
    from freehold.controller import playbooks

    playbooks.play(inventory, "preflight")


@freehold.command("converge", panel=START, params=[INVENTORY])
def _converge(inventory: str) -> None:
    """Apply the inventory to all hosts.

    Runs the playbooks validate.yml and site.yml, and deploy.yml for each service whose tag you have changed.
    """
    from freehold.operations.platform import converge

    converge.converge(inventory)


@freehold.command("down", panel=START, params=[INVENTORY])
def _down(inventory: str) -> None:
    """Remove the lab with its data.

    Hosts of other inventories are not removed.
    """
    from freehold.operations.platform import removal

    removal.remove_lab(inventory)


@freehold.command("clean", panel=START, params=[INVENTORY])
def _clean(inventory: str) -> None:
    """Remove the lab and the caches, unless another lab uses them."""
    from freehold.operations.platform import removal

    removal.remove_lab(inventory)
    removal.remove_caches()


@freehold.command(
    "status",
    panel=OPERATE,
    params=[
        Argument(
            ["service"],
            envvar="SERVICE",
            type=SERVICE_NAME,
            default="",
            example="shop",
            is_usual=False,
            help="Show only this service: its image, its replicas and what it needs.",
        ),
        Option(["--go-live", "checklist"], envvar="GO_LIVE", is_flag=True, help="Check whether it is ready for users."),
        JSON,
        INVENTORY,
    ],
)
def _status(inventory: str, service: str, checklist: bool, as_json: bool) -> int:
    """Show hosts, versions, leaders, alerts and waiting updates.

    The exit status is 1 if something is wrong, and 3 if no host answers.
    """
    from freehold.operations.monitoring import go_live, service_status, status

    if checklist and service:
        raise click.UsageError("--go-live checks the whole platform. Leave out the service.")
    if checklist:
        return go_live.show(inventory, as_json=as_json)
    if service:
        return service_status.show(inventory, service, as_json=as_json)
    return status.show(inventory, as_json=as_json)


@freehold.command(
    "logs",
    panel=OPERATE,
    params=[
        Argument(
            ["service"],
            envvar="SERVICE",
            type=SERVICE_NAME,
            default="",
            example="orders-api",
            help="Only lines of this service or systemd unit.",
        ),
        SINCE,
        Option(["--text"], envvar="TEXT", default="", example="timeout", help="Only lines that contain this text."),
        Option(["--host"], envvar="HOST", type=HOST_NAME, default="", example="node1", help="Only lines of this host."),
        Option(
            ["--lines"],
            envvar="LINES",
            type=Number(1, MAX_LOG_LINES, whole=True),
            default=100,
            show_default=True,
            example="500",
            help=f"Number of lines, the newest ones. At most {MAX_LOG_LINES}.",
        ),
        INVENTORY,
    ],
)
def _logs(*, inventory: str, service: str, host: str, since: str, text: str, lines: int) -> None:
    """Show logs of all hosts.

    Give at least a service, a host or a text.
    """
    from freehold.operations.monitoring import logs

    if not (service or host or text):
        raise click.UsageError("Give a service, a host or a text.")
    logs.show(inventory, logs.Wanted(service, host, since, text, lines))


@freehold.command(
    "ssh",
    panel=OPERATE,
    params=[
        Argument(["host"], envvar="HOST", example="node1", help="Host to log in to."),
        Argument(["words"], nargs=-1, metavar="[COMMAND]...", help="Command to run there instead of a shell."),
        INVENTORY,
    ],
)
def _ssh(inventory: str, host: str, words: tuple[str, ...]) -> None:
    """Log in to a host, or run a command there.

    Put options of that command behind `--`. The exit status is the command's, or 255 if the host does not answer.
    """
    from freehold.operations.services import remote

    remote.log_in(inventory, host, words)


for _added in (*service_commands.COMMANDS, *access_commands.COMMANDS, *edge_commands.COMMANDS):
    freehold.add_command(_added)


@freehold.command("autoscale", panel=OPERATE, params=[INVENTORY])
def _autoscale(inventory: str) -> None:
    """Add and remove app hosts and read replicas with the load, until you press Ctrl-C."""
    from freehold.controller import playbooks
    from freehold.operations.platform import host_autoscaler

    host_autoscaler.follow(inventory, playbooks.state_folder(inventory))


@freehold.command(
    "orders",
    panel=OPERATE,
    params=[
        Argument(
            ["words"],
            envvar="RUN",
            type=CommandLine(),
            nargs=-1,
            metavar="[COMMAND]...",
            example="dead-letters list",
            help="Command of the service. The default, check, looks for lost and duplicate orders.",
        ),
        Option(
            ["--host"],
            envvar="HOST",
            default="",
            example="node1",
            help="App host to use. The default is the first one that answers.",
        ),
        INVENTORY,
    ],
)
def _orders(inventory: str, host: str, words: tuple[str, ...]) -> int:
    """Run a command of the order service, the sample shop, in one of its containers.

    Put options of that command behind `--`. The exit status is the command's.
    """
    from freehold.operations.services import remote

    return remote.orders(inventory, host, words or ("check",))


@freehold.command("token", panel=OPERATE, params=[INVENTORY])
def _token(inventory: str) -> None:
    """Print an access token that can place orders for five minutes."""
    from freehold.sample import token

    print(token.access_token(inventory))


@freehold.command(
    "bucket",
    panel=OPERATE,
    params=[Argument(["name"], envvar="BUCKET", example="pictures", help="Name of the bucket."), INVENTORY],
)
def _bucket(inventory: str, name: str) -> None:
    """Print the address and key of a bucket, as variables for the `aws` command and for boto3."""
    from freehold.operations.services import buckets

    buckets.show(inventory, name)


@freehold.command(
    "cost",
    panel=OPERATE,
    params=[
        Option(
            ["--requests"],
            envvar="RATE",
            type=Number(0, above=True),
            default=500,
            show_default=True,
            example="500",
            help="Requests per second, on average.",
        ),
        Option(
            ["--orders"],
            envvar="ORDERS",
            type=Number(0, 1),
            default=0.1,
            show_default=True,
            example="0.1",
            help="Share of the requests that are orders, from 0 to 1.",
        ),
        Option(
            ["--answer-kb"],
            envvar="ANSWER_KB",
            type=Number(0),
            default=1,
            show_default=True,
            example="1",
            help="Size of a response in KB.",
        ),
        INVENTORY,
    ],
)
def _cost(inventory: str, requests: float, orders: float, answer_kb: float) -> None:
    """Compare monthly costs: the inventory on EC2, and managed services of AWS. Uses the prices of its region."""
    from freehold.cost import comparison

    comparison.show(inventory, comparison.Load(requests, orders, answer_kb))


@freehold.command(
    "prices",
    panel=OPERATE,
    works_on="",
    params=[
        # Without a default, the command also works outside a project.
        Option(
            ["--inventory"],
            envvar="INVENTORY",
            type=INVENTORY.type,
            example="production",
            help="Inventory whose `fleet_aws_region` to download. Without one, the region is us-east-1.",
        ),
    ],
)
def _prices(inventory: str | None) -> int:
    """Download the prices of an inventory's region from the AWS price list. They are stored in the cache folder."""
    from freehold.cost import prices

    region = prices.region_of(inventory) if inventory else prices.DEFAULT_REGION
    return 0 if prices.refresh(region) else 1


@freehold.command(
    "completion",
    panel=OPERATE,
    is_target=False,
    works_on="",
    params=[Argument(["shell"], type=OneOf("shell", lambda: SHELLS), example="bash", help="Your shell.")],
)
def _completion(shell: str) -> None:
    """Print the code that makes a shell complete commands, options and names."""
    source = get_completion_class(shell)
    assert source is not None
    print(source(freehold, {}, "freehold", COMPLETION).source())


for _added in (*maintenance_commands.COMMANDS, *backup_commands.COMMANDS):
    freehold.add_command(_added)


@freehold.command(
    "test",
    panel=DEVELOP,
    works_on="clone",
    params=[
        Argument(
            ["tiers"],
            nargs=-1,
            type=OneOf("tier", _tiers),
            example="roles",
            help="Tiers to run. The default is all but vm.",
        ),
        Option(
            ["--role"], envvar="ROLE", type=OneOf("name", _roles), default="", example="etcd", help="Only this role."
        ),
        ANY_INVENTORY,
    ],
)
def _test(tiers: tuple[str, ...], role: str) -> int:
    """Run the tests for every change, in four tiers."""
    from freehold.dev import testing

    return 0 if testing.run(tiers or testing.TIERS, role) else 1


@freehold.command(
    "bench",
    panel=DEVELOP,
    works_on="clone",
    params=[
        Option(["--quick"], envvar="QUICK", is_flag=True, help="Measure one rate, with one reference."),
        Option(
            ["--rate"],
            envvar="RATE",
            type=Number(1, 2000, whole=True),
            help="Measure only this rate, in requests a second. Default: search the highest, or 50 in a quick run.",
        ),
        Option(
            ["--runs"],
            envvar="RUNS",
            type=Number(1, 20, whole=True),
            default=1,
            help="Repeat the load at the goal's rate, or at the given one, and count the runs that pass.",
        ),
        Option(["--publish"], envvar="PUBLISH", is_flag=True, help="Write the result and its chart into the README."),
        INVENTORY,
    ],
)
def _bench(inventory: str, quick: bool, rate: int | None, runs: int, publish: bool) -> int:
    """Find the highest rate with fast responses, and show the effect of overload and the CPU time per request.

    The requests include orders, so use it on a lab.
    """
    from freehold.dev import testing

    flags = [flag for flag, is_set in (("--quick", quick), ("--publish", publish)) if is_set]
    return testing.bench(inventory, f"--rate={rate or 0}", f"--runs={runs}", *flags)


@freehold.command(
    "drill",
    panel=DEVELOP,
    works_on="clone",
    params=[
        Argument(["name"], envvar="NAME", type=OneOf("drill", _drills), example="update", help="Drill to run."),
        INVENTORY,
    ],
)
def _drill(inventory: str, name: str) -> int:
    """Do planned work on a running lab during 100 requests a second, and fail if one of them does.

    It also fails if their 99th percentile reaches 250 ms. A slow machine gets fewer requests. The results are in
    build/drills.json.
    """
    from freehold.dev import drills

    return drills.run(inventory, name)


@freehold.command(
    "test-full",
    panel=DEVELOP,
    works_on="clone",
    params=[
        Option(
            ["--part"],
            envvar="PART",
            type=SomeOf("parts", _parts),
            default="",
            example="hosts,stores",
            help="Only these parts.",
        ),
        ANY_INVENTORY,
    ],
)
def _test_full(part: list[str]) -> int:
    """Run the longer tests, part by part."""
    from freehold.dev import suites

    return 0 if suites.run(part or suites.PARTS) else 1


@freehold.command("docs", panel=DEVELOP, works_on="clone", params=[ANY_INVENTORY])
def _docs() -> None:
    """Write the READMEs of the roles from their argument specs, and the reference of commands."""
    from freehold.dev import docs

    for path in docs.write():
        print(paths.short(path))


@freehold.command("dashboards", panel=DEVELOP, works_on="clone", params=[ANY_INVENTORY])
def _dashboards() -> None:
    """Build the dashboards, and the rules, alerts and table of the service levels."""
    from dashboards import making

    for path in making.write():
        print(paths.short(path))


freehold.add_command(lab)
if not paths.IN_CHECKOUT:
    for _command in list(freehold.commands.values()):
        if isinstance(_command, Command) and _command.works_on == "clone":
            del freehold.commands[str(_command.name)]


def _end(*_: object) -> None:
    """End with what is under way, which is cleaned up then as well."""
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


def run(command: click.Command, program: str | None = None) -> int:
    """Run a command with the arguments of this process and return the exit status."""
    signal.signal(signal.SIGTERM, _end)
    os.environ["PATH"] = f"{Path(sys.executable).parent}:{os.environ.get('PATH', '')}:/usr/sbin:/sbin"
    try:
        return command.main(prog_name=program, complete_var=COMPLETION, standalone_mode=False) or 0
    except click.ClickException as error:
        notes.print(_describe(error), markup=False)
        return MISUSED
    except UserError as error:
        notes.print(str(error), markup=False)
        return error.status
    except click.Abort:
        notes.print("Interrupted. Run the same command again to continue.")
        return INTERRUPTED


def main() -> int:
    """Run `freehold` and return the exit status."""
    return run(freehold, MAKE if os.environ.pop("FREEHOLD_MAKE", "") else None)


if __name__ == "__main__":
    sys.exit(main())
