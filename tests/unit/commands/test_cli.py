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
from freehold.running import history
from freehold.terminal.hints import hint
from freehold.terminal.progress import CommandError, Phase
from freehold_agent.etcd import encode
from freehold_agent.services.record import PREFIX
from tests import ROOT

COMMANDS = [command for command in cli.freehold.commands.values() if isinstance(command, Command)]
LOGS = {"follow": False, "inventory": "lab", "service": "", "host": "", "since": "1d", "text": "", "lines": 100}
COST = {"inventory": "lab", "requests": 500, "orders": 0.1, "answer_kb": 1}
# Lines with what they mean.
LINES: dict[str, dict[str, Any]] = {
    "up": {"inventory": "lab", "layout": ""},
    "validate --inventory example": {"inventory": "example"},
    "validate --inventory example/": {"inventory": "example"},
    "validate --inventory lab/group_vars": {"inventory": "lab/group_vars"},
    "ssh --inventory lab data1": {"inventory": "lab", "host": "data1", "words": ()},
    "orders 'dead-letters list' --host app1": {"inventory": "lab", "host": "app1", "words": ("dead-letters list",)},
    "history --inventory lab": {"inventory": "lab", "service": "", "as_json": False},
    "logs --lines 7 --host '' --since 1m --text '' etcd": LOGS | {"service": "etcd", "lines": 7, "since": "1m"},
    "logs --text 'a  \"b\"' --lines=5": LOGS | {"text": 'a  "b"', "lines": 5},
    "cost --requests 1e3 --orders .5 --answer-kb 0": COST | {"requests": 1000, "orders": 0.5, "answer_kb": 0},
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


@pytest.mark.parametrize("line", LINES)
def test_lines_are_parsed(line: str) -> None:
    assert parsed(cli.freehold, line) == LINES[line]


@pytest.mark.parametrize(
    ("line", "meaning"),
    [
        ("power-cut data1 data2", {"hosts": ("data1", "data2")}),
        ("cut-off data1", {"host": "data1"}),
        ("ssh data1 ls --all /", {"host": "data1", "words": ("ls", "--all", "/")}),
    ],
)
def test_lines_for_the_lab_are_parsed(line: str, meaning: dict[str, Any]) -> None:
    assert parsed(lab, line) == meaning


@pytest.mark.parametrize("command", COMMANDS, ids=lambda command: str(command.name))
def test_examples_are_right(command: Command) -> None:
    """In errors, `--help` and the documentation."""
    parsed(cli.freehold, command.example("").strip())
    for parameter in command.described:
        assert parameter.help, parameter.name


@pytest.mark.parametrize(
    ("line", "wrong"),
    [
        ("logs etcd --since 5x", "must be a number with s, m, h or d, such as 15m (it is 5x)"),
        ("logs etcd --lines 0", "must be a whole number from 1 to 20000 (it is 0)"),
        ("cost --requests nan", "must be a number above 0 (it is nan)"),
        ("cost --orders 2", "must be a number from 0 to 1 (it is 2)"),
        ("down --inventory example", "must be lab (it is example)"),
    ],
)
def test_errors_name_what_the_user_typed(line: str, wrong: str) -> None:
    shown = refusal(line)
    assert shown.startswith(f"{line.split()[-2]} {wrong}")
    assert "\x1b" not in shown


def test_messages_name_a_program_that_the_shell_finds() -> None:
    """After `make up`, a clone's `.venv` is not in PATH."""
    folder = Path(sys.executable).parent
    assert "\nExample: freehold ssh node1" in refusal("ssh", PATH=f"{folder}:{os.defpath}")
    assert f"\nExample: {shlex.quote(f'{folder}/freehold')} ssh node1" in refusal("ssh", PATH=os.defpath)


def test_an_empty_inventory_is_refused() -> None:
    """A script with an unset variable would otherwise work on the hosts of all inventories."""
    assert "--inventory must be one of " in refusal("converge --inventory ''")


def test_other_variables_set_no_parameter() -> None:
    """Others may have a variable HOST or ROLE for something else."""
    assert refusal("ssh", HOST="a/b").startswith("Missing argument HOST.")


def test_a_variable_chooses_the_default_inventory() -> None:
    """The option still wins."""
    assert "(it is first)" in refusal("validate", FREEHOLD_INVENTORY="first")
    assert "(it is second)" in refusal("validate --inventory second", FREEHOLD_INVENTORY="first")


def make(line: str) -> subprocess.CompletedProcess[str]:
    """Run make with a program that prints its arguments. The variables of a calling make stay out."""
    command = ["make", "PYTHON=true", "FREEHOLD=printf '%q '", "SHELL=bash", *shlex.split(line)]
    return subprocess.run(command, capture_output=True, text=True, check=False, cwd=ROOT, env={"PATH": os.defpath})


@pytest.mark.parametrize(
    ("target", "line"),
    [
        ("up", "up"),
        ("up LAYOUT=nine INVENTORY=example", "up --layout nine --inventory example"),
        ("down INVENTORY=example", "down --inventory example"),
        ("clean INVENTORY=example", "clean --inventory example"),
        ("test-roles ROLE=etcd", "test roles --role etcd"),
        ("test-full PART='deploys hosts'", "test-full --part 'deploys hosts'"),
        ("bench QUICK=1 PUBLISH=0 RATE=50", "bench --quick --rate 50"),
        ("drill NAME=update", "drill update"),
    ],
)
def test_make_passes_its_variables_on(target: str, line: str) -> None:
    assert shlex.split(make(target).stdout) == shlex.split(line)
    parsed(cli.freehold, line)


def test_make_lists_its_targets_and_leads_to_the_other_commands() -> None:
    assert re.search(r"^  make up +Build", make("").stdout, re.MULTILINE)
    refused = make("status")
    assert refused.returncode
    assert ".venv/bin/freehold --help" in refused.stderr


def test_a_hint_leaves_out_the_default_inventory(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("FREEHOLD_INVENTORY", raising=False)
    assert hint("logs", "keycloak", follow=True, text="a b", inventory="lab") == (
        "freehold logs keycloak --follow --text 'a b'"
    )
    monkeypatch.setenv("FREEHOLD_INVENTORY", "example")
    assert hint("status", inventory="lab") == "freehold status --inventory lab"


def test_each_hint_matches_its_command() -> None:
    """Operations cannot import the commands, so nothing else compares them."""
    nodes = [node for file in ROOT.glob("freehold/**/*.py") for node in ast.walk(ast.parse(file.read_text()))]
    calls = [node for node in nodes if isinstance(node, ast.Call) and ast.unparse(node.func) == "hint"]
    assert len(calls) > 20
    for call in calls:
        for name in (node.value for node in ast.walk(call.args[0]) if isinstance(node, ast.Constant)):
            parameters = cli.freehold.commands[str(name)].params
            options = {f"--{one.arg}".replace("_", "-") for one in call.keywords}
            assert options <= {one.opts[0] for one in parameters}, ast.unparse(call)
            assert len(call.args[1:]) <= sum(isinstance(one, click.Argument) for one in parameters), ast.unparse(call)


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


def test_history_is_read_by_people_and_programs(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """From the keys that etcdctl lists."""
    keys = {f"{name}/image": image for name, image in RECORD["images"].items()} | {"shop/declared": "shop:1"}
    keys |= {f"shop/history/{one['at']}": json.dumps(one) for one in RECORD["histories"]["shop"]}
    pairs = [{"key": encode(f"{PREFIX}{key}")} | ({"value": encode(one)} if one else {}) for key, one in keys.items()]
    listed = subprocess.CompletedProcess([], 0, json.dumps({"kvs": pairs}))
    monkeypatch.setattr("freehold.inventory.resolved.platform", lambda _: SimpleNamespace(ports=PORTS, log_ins=str))
    monkeypatch.setattr("freehold.connect.ssh.ask_any", lambda *_: {"data1": listed})
    history.show("lab", "shop", as_json=True)
    shop = json.loads(capsys.readouterr().out)["shop"]
    assert shop["image"] == "shop@sha256:b"
    assert [(change["by"], change["image"][-1]) for change in shop["changes"]] == [("", "a"), ("ann", "c"), ("", "b")]
    history.show("lab", "")
    shown = capsys.readouterr().out
    assert "2026-05-01 10:00:00  ann        shop             shop@sha256:c\n" in shown
    assert "to restore the previous image: freehold deploy shop shop@sha256:c\n" in shown
    assert "mails runs nothing yet\n" in shown
    with pytest.raises(WrongValueError, match=r"^must be a service that was deployed: mails, shop \(it is cart\)$"):
        history.show("lab", "cart")


def test_a_failed_playbook_is_not_taken_for_a_wrong_option(tmp_path: Path) -> None:
    """Ansible ends with 2 or 4. The exit status of `freehold` has its own meanings."""
    with pytest.raises(CommandError) as caught:
        Phase("site").run(["sh", "-c", "exit 2"], tmp_path / "site.log")
    assert caught.value.status == FAILED
    assert "failed (status 2)" in str(caught.value)
