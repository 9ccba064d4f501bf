"""The SSH client of the commands, with a program that takes the place of ssh and runs the line on this machine."""

import os
import socket
import subprocess
from pathlib import Path
from types import SimpleNamespace

import pytest

from freehold import paths
from freehold.connect import playbooks, ssh, tunnel
from freehold.errors import NoAnswerError
from freehold.inventory import resolved
from freehold.operations.edge import edge_hosts
from freehold.running import audit
from freehold.terminal.progress import Phase

FAKE_SSH = """#!/bin/bash
case "${@: -2:1}" in dead) echo "no route" >&2; exit 255;; slow) exec sleep 60;; esac
[ "${@: -2:1}" != exit ] || exit 0  # -O exit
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


def test_only_the_same_log_in_shares_a_connection(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def settings(*options: str) -> dict[str, str]:
        words = ssh.command(ssh.shared(["ssh", "-F", "none", *options, "node1"]), "true", "-G")
        return dict(line.split(" ", 1) for line in subprocess.check_output(words, text=True).splitlines())

    monkeypatch.setattr(ssh, "MAX_SOCKET_BYTES", 1000)
    monkeypatch.setenv("HOME", str(tmp_path / "a 100% home"))
    assert settings()["controlpath"].startswith(f"{tmp_path}/a 100% home/")
    assert settings()["controlpath"] == settings()["controlpath"] != settings("-J", "other")["controlpath"]
    assert settings("-o", "ControlMaster=no")["controlmaster"] == "false"
    monkeypatch.setattr(ssh, "MAX_SOCKET_BYTES", 10)
    assert "controlpath" not in settings()


def test_ask_sends_input_and_returns_status_and_output(program: str) -> None:
    done = ssh.ask([program, "node1"], "cat; exit 3", "hello")
    assert (done.returncode, done.stdout) == (3, "hello")


def test_a_busy_host_is_asked_again_and_a_dead_one_is_not(tmp_path: Path) -> None:
    def attempts(reason: str, ask) -> tuple[int, int]:
        (count := tmp_path / "count").write_text("", encoding="utf-8")
        script = f'echo >>"$0"; [ "$(wc -l <"$0")" -gt 1 ] || {{ echo {reason} >&2; exit 255; }}'
        (program := tmp_path / "ssh").write_text(f"#!/bin/sh\nexec sh -c '{script}' {count}\n", encoding="utf-8")
        program.chmod(0o755)
        return ask([str(program), "node1"]).returncode, len(count.read_text(encoding="utf-8"))

    for ask in (lambda one: ssh.ask(one, "true"), lambda one: ssh.ask_any({"node1": one}, "true")["node1"]):
        assert attempts("Connection timed out during banner exchange", ask) == (0, 2)
        assert attempts("connect to host node1 port 22: Connection timed out", ask) == (ssh.NOT_REACHED, 1)


def test_a_host_that_is_too_slow_is_not_reached(program: str) -> None:
    assert ssh.ask([program, "slow"], "true", seconds=0.2).returncode == ssh.NOT_REACHED


def test_one_answer_is_enough_if_other_hosts_hang_or_fail(program: str) -> None:
    said = ssh.ask_any({name: [program, name] for name in ("slow", "dead", "a")}, "sleep 0.3; echo $HOST", grace=0.1)
    assert {host: (done.returncode, done.stdout) for host, done in said.items()} == {"dead": (255, ""), "a": (0, "a\n")}


def test_only_the_first_host_that_answers_records_an_event(
    program: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("JOURNAL", str(tmp_path / "journal"))
    monkeypatch.setenv("SUDO_USER", "ada")
    log_ins = {name: [program, name] for name in ("dead", "a", "b")}
    monkeypatch.setattr(resolved, "platform", lambda _: SimpleNamespace(log_ins=lambda: log_ins))
    audit.record("lab", "shown")
    assert (tmp_path / "journal").read_text(encoding="utf-8") == "a freehold-audit shown by=ada\n"
    del log_ins["a"], log_ins["b"]
    with pytest.raises(NoAnswerError, match="none can record this"):
        audit.record("lab", "shown")


def test_a_dead_edge_host_fails_only_commands_that_need_all(program: str, monkeypatch: pytest.MonkeyPatch) -> None:
    log_ins = {name: [program, name] for name in ("dead", "a")}
    monkeypatch.setattr(resolved, "platform", lambda _: SimpleNamespace(log_ins=lambda _: log_ins))
    assert edge_hosts.run("lab", "echo $HOST") == {"a": "a\n"}
    with pytest.raises(NoAnswerError, match="failed on dead"):
        edge_hosts.run("lab", "true", everywhere=True)


def test_a_tunnel_carries_both_directions(program: str) -> None:
    with (
        socket.create_server(("127.0.0.1", 0)) as server,
        tunnel.to([program, "node1"], *server.getsockname()) as local,
        socket.create_connection(("127.0.0.1", int(local.partition(":")[2])), 60) as client,
    ):
        server.settimeout(60)
        client.sendall(b"?")
        with server.accept()[0] as accepted:
            accepted.sendall(accepted.recv(1) + b"!")
        assert client.recv(2) == b"?!"
    with pytest.raises(NoAnswerError, match="login to dead failed: no route"), tunnel.to([program, "dead"], "", 0):
        pass


def test_the_lock_logs_in_as_ansible_does_and_reports_waiting(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """The fake ssh records its options, and answers as a host whose lock is held until the user was told."""
    (tmp_path / "ssh").write_text(
        f"""#!/bin/bash
printf '%s\\n' "${{@:1:$#-1}}" >{tmp_path}/words
grep -q Waiting {tmp_path}/log || {{ echo freehold-turn held site.yml of ada; exit; }}
echo freehold-turn free ,; cat >/dev/null
"""
    )
    (tmp_path / "ssh").chmod(0o755)
    (tmp_path / "hosts").write_text(f"[etcd]\nnode1 ansible_port=2222 topology_state_dir={tmp_path}/state\n")
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    monkeypatch.setenv("FREEHOLD_CACHE", str(tmp_path))
    inventory = os.path.relpath(tmp_path / "hosts", paths.project() / "inventories")
    playbooks.run("turn", inventory, Phase("site"), tmp_path / "log", "--user=admin")
    assert capsys.readouterr().err == "       site: Waiting for site.yml of ada\n"
    words = (tmp_path / "words").read_text().splitlines()
    assert {"-T", "Port=2222", "User=admin"} <= set(words)
    assert words.index("ControlPath=none") < words.index("ControlMaster=auto")
    assert words[-1] == "node1"
