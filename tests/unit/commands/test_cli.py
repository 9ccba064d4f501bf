"""The command line: what it accepts, and how it names things to its users."""

import ast
import json
import os
import re
import shlex
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
import rich_click as click

from freehold import cli
from freehold.commands.command import Command
from freehold.commands.lab import lab
from freehold.errors import FAILED, WrongValueError
from freehold.model.components import PORTS
from freehold.running import etcd_keys, history
from freehold.terminal.hints import MAKE, hint
from freehold.terminal.progress import CommandError, Phase
from freehold_agent.etcd import encode
from freehold_agent.services.record import PREFIX
from tests import ROOT

COMMANDS = [command for command in cli.freehold.commands.values() if isinstance(command, Command)]
LOGS = {"follow": False, "inventory": "lab", "service": "", "host": "", "since": "1d", "text": "", "lines": 100}
COST = {"inventory": "lab", "requests": 500, "orders": 0.1, "answer_kb": 1}
# Lines that the first release accepts, with what they mean to it.
FIRST_RELEASE: dict[str, dict[str, Any]] = {
    "up": {"inventory": "lab", "layout": ""},
    "validate --inventory example": {"inventory": "example"},
    "validate --inv=example": {"inventory": "example"},
    "validate --inventory example/": {"inventory": "example"},
    "validate --inventory lab/group_vars": {"inventory": "lab/group_vars"},
    "ssh --inventory lab data1": {"inventory": "lab", "host": "data1", "words": ()},
    "orders 'dead-letters list' --host app1": {"inventory": "lab", "host": "app1", "words": ("dead-letters list",)},
    "history --inventory lab": {"inventory": "lab", "service": "", "as_json": False},
    "logs --lines 7 --host '' --since 1m --text '' etcd": LOGS | {"service": "etcd", "lines": 7, "since": "1m"},
    "logs --te 'a  \"b\"' --li=5": LOGS | {"text": 'a  "b"', "lines": 5},
    "cost --requests 1e3 --orders .5 --answer-kb 0": COST | {"requests": 1000, "orders": 0.5, "answer_kb": 0},
    "cost --req 9": COST | {"requests": 9},
    "prices --inventory lab": {"inventory": "lab"},
    "test --role '' lint app": {"tiers": ("lint", "app"), "role": ""},
    "test roles --role etcd": {"tiers": ("roles",), "role": "etcd"},
}


def parsed(group: click.Group, line: str, program: str = "freehold") -> dict[str, Any]:
    """Return what a line means to its command, without running it."""
    name, *words = shlex.split(line)
    with group.make_context(program, [name, *words]) as context:
        command = group.commands[name]
        return command.make_context(name, words, parent=context).params


def refusal(line: str, **variables: str) -> str:
    """Return what a command that does not run prints to the user's terminal."""
    command = [sys.executable, "-m", "freehold", *shlex.split(line)]
    environment = {**os.environ, "TERM": "xterm-256color", "COLORTERM": "truecolor", **variables}
    done = subprocess.run(command, capture_output=True, text=True, check=False, cwd=ROOT, env=environment)
    assert (done.returncode, done.stdout) == (2, "")
    return done.stderr


@pytest.mark.parametrize("line", FIRST_RELEASE)
def test_lines_of_the_first_release_mean_the_same(line: str) -> None:
    """Also those with the beginning of an option's name."""
    assert parsed(cli.freehold, line) == FIRST_RELEASE[line]


@pytest.mark.parametrize(
    ("line", "meaning"),
    [
        ("power-cut data1 data2", {"hosts": ("data1", "data2")}),
        ("cut-off data1", {"host": "data1"}),
        ("ssh data1 ls --all /", {"host": "data1", "words": ("ls", "--all", "/")}),
    ],
)
def test_the_lab_has_its_own_program(line: str, meaning: dict[str, Any]) -> None:
    """`python -m freehold.lab` and `freehold lab` are the same."""
    assert parsed(lab, line) == meaning


def test_the_lab_s_program_lists_its_commands() -> None:
    """It is a module of its own."""
    command = [sys.executable, "-m", "freehold.lab", "--help"]
    shown = subprocess.run(command, capture_output=True, text=True, check=True, cwd=ROOT).stdout
    assert [name for name in lab.commands if f"\n  {name} " not in shown] == []


@pytest.mark.parametrize("command", COMMANDS, ids=lambda command: str(command.name))
def test_examples_are_right(command: Command) -> None:
    """In errors, `--help` and the documentation."""
    parsed(cli.freehold, command.example("").strip())
    for parameter in command.described:
        assert parameter.help, parameter.name


@pytest.mark.parametrize(
    ("line", "variable", "value", "wrong"),
    [
        ("logs etcd --since 5x", "SINCE", "5x", "must be a number with s, m, h or d, such as 15m (it is 5x)"),
        ("logs etcd --lines 0", "LINES", "0", "must be a whole number from 1 to 20000 (it is 0)"),
        ("cost --requests nan", "RATE", "nan", "must be a number above 0 (it is nan)"),
        ("cost --orders 2", "ORDERS", "2", "must be a number from 0 to 1 (it is 2)"),
        ("down --inventory example", "INVENTORY", "example", "must be lab (it is example)"),
    ],
)
def test_errors_name_what_the_user_typed(line: str, variable: str, value: str, wrong: str) -> None:
    """An option, or a variable of make. The example is written the same way."""
    option = line.split()[-2]
    shown = refusal(line)
    assert shown.startswith(f"{option} {wrong}")
    assert "\nExample: python -m freehold " in shown
    shown = refusal(line.partition(" ")[0], FREEHOLD_MAKE="1", SERVICE="etcd", **{variable: value})
    assert shown.startswith(f"{variable} {wrong}")
    assert "\nExample: make " in shown
    assert "\x1b" not in shown


def test_an_empty_inventory_is_refused() -> None:
    """A script with an unset variable would otherwise work on the hosts of all inventories."""
    assert "--inventory must be one of " in refusal("converge --inventory ''")


def test_only_make_reads_its_variables() -> None:
    """Others may have a variable HOST or ROLE for something else."""
    assert refusal("ssh", HOST="a/b").startswith("Missing argument HOST.")


def test_a_variable_chooses_the_default_inventory() -> None:
    """The option still wins."""
    assert "(it is first)" in refusal("validate", FREEHOLD_INVENTORY="first")
    assert "(it is second)" in refusal("validate --inventory second", FREEHOLD_INVENTORY="first")


def test_make_runs_every_command() -> None:
    """The Makefile lists them, but describes none."""
    make = ["make", "--silent", "--eval=show: ; echo $(COMMANDS)", "show"]
    listed = subprocess.run(make, capture_output=True, text=True, check=True, cwd=ROOT).stdout.split()
    assert sorted(listed) == sorted(str(command.name) for command in COMMANDS if command.is_target)
    shown = subprocess.run(["make"], capture_output=True, text=True, check=True, cwd=ROOT).stdout
    assert [name for name in listed if not re.search(rf"^  make {name} +[A-Z]", shown, re.MULTILINE)] == []


def test_hints_are_typed_like_the_current_command() -> None:
    """With make or without; the default inventory is left out."""
    values = {"service": "keycloak", "inventory": "example"}
    for program, line in (
        (MAKE, "make logs SERVICE=keycloak INVENTORY=example"),
        ("freehold", "freehold logs keycloak --inventory example"),
    ):
        with click.Context(cli.freehold, info_name=program):
            assert hint("logs", **values) == line
            assert hint("status", inventory="lab") == f"{program} status"


@pytest.mark.parametrize(("program", "flag"), [(MAKE, "CANARY=1"), ("freehold", "--canary")])
def test_a_hint_with_a_flag(program: str, flag: str) -> None:
    """Only make gives a flag a value."""
    with click.Context(cli.freehold, info_name=program):
        assert hint("deploy", canary=True) == f"{program} deploy {flag}"


def hints() -> list[tuple[str, dict[str, Any]]]:
    """Return the command and the values of each hint in the source, with a placeholder for each text."""
    nodes = [node for file in ROOT.glob("freehold/**/*.py") for node in ast.walk(ast.parse(file.read_text()))]
    calls = [node for node in nodes if isinstance(node, ast.Call) and ast.unparse(node.func) == "hint"]
    return [
        (name.value, {str(one.arg): ast.unparse(one.value) == "True" or f"a {one.arg}" for one in call.keywords})
        for call in calls
        for name in ast.walk(call.args[0])
        if isinstance(name, ast.Constant) and isinstance(name.value, str)
    ]


@pytest.mark.parametrize("program", [MAKE, "freehold"])
def test_each_hint_matches_its_command(program: str) -> None:
    """Operations cannot import the commands, so they write hints by a rule."""
    assert len(hints()) > 20
    for name, values in hints():
        command = next(one for one in COMMANDS if one.name == name)
        names = {str(one.envvar).lower(): str(one.name) for one in command.described}
        given = {names[key]: "1" if value is True else value for key, value in values.items()}
        with click.Context(cli.freehold, info_name=program):
            assert hint(name, **values) == command.typed(program, given)


def test_a_shell_completes_names(tmp_path: Path) -> None:
    """With the code that `freehold completion bash` prints."""
    program = tmp_path / "freehold"
    program.write_text(f'#!/bin/sh\nexec {sys.executable} -m freehold "$@"\n', encoding="utf-8")
    program.chmod(0o755)
    pressed = f"""
        eval "$({program} completion bash)"
        COMP_WORDS=(freehold validate --inventory ex) COMP_CWORD=3
        _freehold_completion {program}
        echo "${{COMPREPLY[@]}}"
    """
    done = subprocess.run(["bash", "-c", pressed], capture_output=True, text=True, check=True, cwd=ROOT)
    assert done.stdout == "example\n"


RECORD: dict[str, Any] = {
    "images": {"shop": "shop@sha256:b", "mails": ""},
    "histories": {
        "shop": [
            {"at": "2026-05-01T10:00:00Z", "by": "ann", "before": "shop@sha256:a", "image": "shop@sha256:c"},
            {"at": "2026-05-02T10:00:00Z", "by": "", "before": "shop@sha256:c", "image": "shop@sha256:b"},
        ],
        "mails": [],
    },
}


@pytest.mark.parametrize("status", [0, etcd_keys.NO_LOGIN])
def test_history_is_read_by_people_and_programs(
    status: int, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """From the keys that etcdctl lists. Only hosts without a password for etcd need the playbook."""
    keys = {f"{name}/image": image for name, image in RECORD["images"].items()} | {"shop/declared": "shop:1"}
    keys |= {f"shop/history/{one['at']}": json.dumps(one) for one in RECORD["histories"]["shop"]}
    pairs = [{"key": encode(f"{PREFIX}{key}")} | ({"value": encode(one)} if one else {}) for key, one in keys.items()]
    listed = subprocess.CompletedProcess([], status, json.dumps({"kvs": pairs}))
    monkeypatch.setattr("freehold.inventory.resolved.platform", lambda _: SimpleNamespace(ports=PORTS, log_ins=str))
    monkeypatch.setattr("freehold.connect.ssh.ask_any", lambda *_: {"data1": listed})
    answers = {"app1": {"unreachable": True}, "app2": RECORD} if status else {}
    monkeypatch.setattr("freehold.connect.playbooks.answers", lambda *_: answers)
    history.show("lab", "shop", as_json=True)
    shop = json.loads(capsys.readouterr().out)["shop"]
    assert shop["image"] == "shop@sha256:b"
    assert [(change["by"], change["image"][-1]) for change in shop["changes"]] == [("", "a"), ("ann", "c"), ("", "b")]
    history.show("lab", "")
    shown = capsys.readouterr().out
    assert "2026-05-01 10:00:00  ann        shop             shop@sha256:c\n" in shown
    assert "to restore the previous image: make deploy SERVICE=shop IMAGE=shop@sha256:c\n" in shown
    assert "mails runs nothing yet\n" in shown
    with pytest.raises(WrongValueError, match=r"^must be a service that was deployed: mails, shop \(it is cart\)$"):
        history.show("lab", "cart")


def test_a_failed_playbook_is_not_taken_for_a_wrong_option(tmp_path: Path) -> None:
    """Ansible ends with 2 or 4. The exit status of `freehold` has its own meanings."""
    with pytest.raises(CommandError) as caught:
        Phase("site").run(["sh", "-c", "exit 2"], tmp_path / "site.log")
    assert caught.value.status == FAILED
    assert "failed (status 2)" in str(caught.value)
