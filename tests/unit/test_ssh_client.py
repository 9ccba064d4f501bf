"""The SSH client of the commands, with a program that takes the place of ssh and runs the line on this machine."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

from freehold.controller import audit, playbooks, ssh
from freehold.errors import NoAnswerError
from freehold.operations.edge import edge_hosts

FAKE_SSH = """#!/bin/bash
case "${@: -2:1}" in dead) echo "no route" >&2; exit 255;; slow) exec sleep 60;; esac
export HOST="${@: -2:1}"
exec bash -c 'sudo() { "$@"; }; logger() { echo "$HOST $3" >>"$JOURNAL"; }; eval "$0"' "${@: -1}"
"""


@pytest.fixture
def program(tmp_path: Path) -> str:
    (tmp_path / "ssh").write_text(FAKE_SSH, encoding="utf-8")
    (tmp_path / "ssh").chmod(0o755)
    return str(tmp_path / "ssh")


def test_forced_options_override_the_inventory_and_defaults_do_not() -> None:
    log_in = ["ssh", "-F", "none", "-o", "Port=1", "-o", "User=own", "node1"]
    changed = ssh.with_options(log_in, forced=["Port=2"], defaults=["User=other", "ConnectTimeout=3"])
    shown = subprocess.check_output(ssh.command(changed, "true", "-G"), text=True)  # -G connects to nothing
    assert {"port 2", "user own", "connecttimeout 3", "hostname node1"} <= set(shown.splitlines())


def test_ask_sends_input_and_returns_status_and_output(program: str) -> None:
    done = ssh.ask([program, "node1"], "cat; exit 3", "hello")
    assert (done.returncode, done.stdout) == (3, "hello")


def test_a_host_that_is_too_slow_is_not_reached(program: str) -> None:
    assert ssh.ask([program, "slow"], "true", seconds=0.2).returncode == ssh.NOT_REACHED


def test_only_the_first_host_that_answers_records_an_event(
    program: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("JOURNAL", str(tmp_path / "journal"))
    monkeypatch.setenv("SUDO_USER", "ada")
    monkeypatch.setattr(playbooks, "log_ins", lambda *_: {name: [program, name] for name in ("dead", "a", "b")})
    audit.record("lab", "shown")
    assert (tmp_path / "journal").read_text(encoding="utf-8") == "a freehold-audit shown by=ada\n"
    monkeypatch.setattr(playbooks, "log_ins", lambda *_: {"dead": [program, "dead"]})
    with pytest.raises(NoAnswerError, match="none can record this"):
        audit.record("lab", "shown")


def test_a_dead_edge_host_fails_only_commands_that_need_all(program: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(playbooks, "log_ins", lambda *_: {name: [program, name] for name in ("dead", "a")})
    assert edge_hosts.run("lab", "echo $HOST") == {"a": "a\n"}
    with pytest.raises(NoAnswerError, match="failed on dead"):
        edge_hosts.run("lab", "true", everywhere=True)
