"""The commands for developing Freehold. They exist only in a clone."""

import os
import subprocess
import sys

import rich_click as click

from freehold import paths
from freehold.commands.command import DEVELOP, Panel
from freehold.commands.options import INVENTORY
from freehold.commands.parameters import Argument, Number, OneOf, Option, SomeOf
from freehold.dev import drills, suites
lazy from dashboards import making
lazy from freehold.dev import docs, full, testing

COMMANDS = Panel(DEVELOP)


def _roles() -> list[str]:
    return sorted(path.parts[-4] for path in paths.ROLES.glob("*/molecule/default/verify.yml"))


def _tiers() -> dict[str, str]:
    return {name: str(tier.__doc__).partition("\n")[0] for name, tier in testing.TIERS.items()}


def _suites() -> dict[str, str]:
    """Return the names of suites and topics. The help names each topic with its suite."""
    described = {name: f"{suite.subject} ({', '.join(suite.topics)})." for name, suite in suites.SUITES.items()}
    return described | {topic: "" for topic in suites.SUITE_OF if topic not in described}


@COMMANDS.command(
    "test",
    works_on="clone",
    params=[
        Argument(
            ["tiers"],
            nargs=-1,
            type=OneOf("tier", _tiers),
            example="roles",
            help="Tiers to run. The default is all.",
        ),
        Option(["--role"], type=OneOf("name", _roles), default="", example="etcd", help="Only this role."),
    ],
)
def _test(tiers: tuple[str, ...], role: str) -> int:
    """Run the tests for every change, in four tiers."""
    return 0 if testing.run(tiers or testing.TIERS, role) else 1


@COMMANDS.command(
    "bench",
    works_on="clone",
    params=[
        Option(["--quick"], is_flag=True, help="Measure one rate, with one reference."),
        Option(
            ["--rate"],
            type=Number(1, 2000, whole=True),
            help="Measure only this rate, in requests a second. Default: search the highest, or 50 in a quick run.",
        ),
        Option(
            ["--runs"],
            type=Number(1, 20, whole=True),
            default=1,
            help="Repeat the load at the goal's rate, or at the given one, and count the runs that pass.",
        ),
        Option(["--publish"], is_flag=True, help="Write the result and its chart into the README."),
        Option(["--deploys"], is_flag=True, help="Measure deploys and daily commands instead."),
        INVENTORY,
    ],
)
def _bench(*, inventory: str, quick: bool, rate: int | None, runs: int, publish: bool, deploys: bool) -> int:
    """Find the highest rate with fast responses, and show the effect of overload and the CPU time per request.

    The requests include orders, so use it on a lab.
    """
    flags = [flag for flag, is_set in (("--quick", quick), ("--publish", publish)) if is_set]
    words = ["tests.load.deploys"] if deploys else ["tests.load.bench", f"--rate={rate or 0}", f"--runs={runs}", *flags]
    command = [sys.executable, "-m", *words]
    return subprocess.call(command, cwd=paths.HOME, env={**os.environ, "FREEHOLD_INVENTORY": inventory})


@COMMANDS.command(
    "drill",
    works_on="clone",
    params=[
        Argument(["name"], type=OneOf("drill", drills.described), example="update", help="Drill to run."),
        INVENTORY,
    ],
)
def _drill(inventory: str, name: str) -> int:
    """Do planned work on a running lab during 100 requests a second, and fail if one of them does.

    It also fails if their 99th percentile reaches 250 ms. A slow machine gets fewer requests. The results are in
    build/drills.json.
    """
    return drills.run(inventory, name)


@COMMANDS.command(
    "test-full",
    works_on="clone",
    params=[
        Option(
            ["--part", "names"],
            type=SomeOf("suites", _suites),
            default="",
            example="deploys,aws",
            help="Suites or topics. The default is all suites but those marked By name.",
        ),
    ],
)
def _test_full(names: list[str]) -> int:
    """Run the longer tests, suite by suite."""
    return 0 if full.run(names or suites.FULL) else 1


@COMMANDS.command("docs", works_on="clone")
def _docs() -> None:
    """Write the READMEs of the roles from their argument specs, and the reference of commands."""
    context = click.get_current_context()
    program = context and context.find_root().command
    assert isinstance(program, click.Group)
    for path in docs.write(program):
        print(paths.short(path))


@COMMANDS.command("dashboards", works_on="clone")
def _dashboards() -> None:
    """Build the dashboards, and the rules, alerts and table of the service levels."""
    for path in making.write():
        print(paths.short(path))
