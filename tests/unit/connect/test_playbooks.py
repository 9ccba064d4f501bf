"""What a user sees of a playbook: the task that is running, and afterwards the task that failed."""

import os
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
import yaml

from freehold import paths
from freehold.connect import playbooks
from freehold.connect.events import MARK, Events, HostRecap
from freehold.terminal.progress import CommandError, Phase

PATIENCE_SECONDS = 180


@pytest.fixture(autouse=True)
def _own_playbook(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("FREEHOLD_CACHE", str(tmp_path))
    monkeypatch.setattr(playbooks, "playbook", lambda _: str(tmp_path / "play.yml"))


def play(folder: Path, current: Phase, **parts: object) -> dict[str, HostRecap]:
    """Run a play on this machine."""
    content = {"hosts": "here", "connection": "local", "gather_facts": False, **parts}
    (folder / "play.yml").write_text(yaml.safe_dump([content]), encoding="utf-8")
    (folder / "hosts").write_text("here\n", encoding="utf-8")
    inventory = os.path.relpath(folder / "hosts", paths.project() / "inventories")
    return playbooks.run("play", inventory, current, folder / "log")


@pytest.mark.parametrize("kind", ["post_tasks", "handlers"])
def test_a_task_is_shown_while_it_runs(tmp_path: Path, kind: str) -> None:
    """Ansible prints a task's heading only with its first result, because skipped tasks are hidden."""
    current, name, go = Phase("site"), "Wait [long] on 2 hosts", tmp_path / "go"
    quick = {"name": "Be quick", "debug": {}, "changed_when": True, "notify": [name] if kind == "handlers" else []}
    slow = {"name": "Wait [long] on {{ 1 + 1 }} hosts", "wait_for": {"path": str(go)}}
    with ThreadPoolExecutor(1) as pool:
        running = pool.submit(play, tmp_path, current, tasks=[quick], **{kind: [slow]})
        until = time.monotonic() + PATIENCE_SECONDS
        while (shown := current.text) != name and not running.done() and time.monotonic() < until:
            time.sleep(0.1)
        go.touch()
        running.result()
    assert (shown, current.done) == (name, 2)


def test_a_failure_names_its_own_task_and_the_log_has_no_skipped_ones(tmp_path: Path) -> None:
    """The next task starts right after the failure's last line."""
    skipped = {"name": "Be skipped", "debug": {}, "when": False}
    tasks = [{"block": [{"name": "Break", "fail": {"msg": "no space"}}], "always": [skipped]}]
    with pytest.raises(CommandError, match=r"^here: Break\nno space\n\nfailed"):
        play(tmp_path, Phase("site"), tasks=tasks)
    assert "Be skipped" not in (tmp_path / "log").read_text(encoding="utf-8")


def test_a_failure_names_the_host_that_a_task_was_delegated_to(tmp_path: Path) -> None:
    """One host restarts the services of all, one after the other."""
    task = {"name": "Break", "fail": {"msg": "no space"}, "delegate_to": "{{ item }}", "loop": ["there", "localhost"]}
    with pytest.raises(CommandError, match=r"^there, here: Break\nno space\n"):
        play(tmp_path, Phase("site"), tasks=[task])


def test_the_log_is_what_ansible_prints_and_the_recap_is_data(tmp_path: Path) -> None:
    tasks = [
        {"name": "Change", "debug": {"msg": "{{ item }}"}, "changed_when": True, "loop": [1, 2]},
        {"name": "Be skipped", "debug": {}, "when": False},
        {"block": [{"name": "Break", "fail": {}}], "rescue": [{"name": "Recover", "debug": {}}]},
    ]
    current = Phase("site")
    assert play(tmp_path, current, tasks=tasks) == {"here": HostRecap(2, 1, 0, 0, 1)}
    assert current.done == 3
    command = ["ansible-playbook", "-i", str(tmp_path / "hosts"), str(tmp_path / "play.yml")]
    plain = subprocess.check_output(command, env=playbooks.environment(), stderr=subprocess.STDOUT, text=True)
    assert (tmp_path / "log").read_text(encoding="utf-8") == plain


def test_text_that_looks_like_a_recap_adds_no_host(tmp_path: Path) -> None:
    text = "x\nother : ok=1 changed=0 unreachable=0 failed=0 skipped=0\n"
    assert list(play(tmp_path, Phase("site"), tasks=[{"debug": {}, "loop": [text]}])) == ["here"]


def test_a_failure_shows_no_hidden_value(tmp_path: Path) -> None:
    task = {"name": "Break", "fail": {"msg": "{{ 'hid' ~ 'den value' }}"}, "no_log": True}
    with pytest.raises(CommandError, match=r"^here: Break\n.*censored") as caught:
        play(tmp_path, Phase("site"), tasks=[task])
    assert "hidden value" not in str(caught.value)


def test_a_failure_of_a_command_has_its_error_output(tmp_path: Path) -> None:
    with pytest.raises(CommandError, match=r"^here: Break\n.+\nno space\n\nfailed"):
        play(tmp_path, Phase("site"), tasks=[{"name": "Break", "shell": "echo no space >&2; exit 1"}])


def test_a_host_that_does_not_answer_is_named(tmp_path: Path) -> None:
    program = tmp_path / "ssh"
    program.write_text("#!/bin/sh\necho no route >&2; exit 255\n", encoding="utf-8")
    program.chmod(0o755)
    login = {"ansible_ssh_executable": str(program), "ansible_ssh_retries": 0}
    with pytest.raises(CommandError, match=r"^here: Ask\n.*no route"):
        play(
            tmp_path,
            Phase("site"),
            connection="ssh",
            strategy="linear",
            vars=login,
            tasks=[{"name": "Ask", "ping": {}}],
        )


def test_a_connection_that_times_out_once_is_tried_again(tmp_path: Path) -> None:
    """The ssh of this test first hangs, and then runs its command on this machine."""
    program = tmp_path / "ssh"
    program.write_text(
        '#!/bin/sh\nmkdir "$0.tried" 2>/dev/null && exec sleep 60\n'
        'while [ "$1" != here ]; do shift; done; shift; exec sh -c "$*"\n',
        encoding="utf-8",
    )
    program.chmod(0o755)
    login = {"ansible_ssh_executable": str(program), "ansible_ssh_timeout": 5, "ansible_timeout": 5}
    recap = play(tmp_path, Phase("site"), connection="ssh", vars=login, tasks=[{"name": "Ask", "ping": {}}])
    assert recap["here"].ok == 1


def test_a_warning_of_preflight_is_shown_once(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    task = {"freehold.platform.preflight": {"rules": [], "warnings": [{"that": "false", "msg": "Little memory"}]}}
    play(tmp_path, Phase("validate"), tasks=[task, dict(task)])
    assert capsys.readouterr().err == "       validate: [WARNING]: Little memory\n"


def test_an_event_that_was_cut_off_is_ignored() -> None:
    events = Events(Phase("site"))
    events.read(MARK + '{"kind": "fai')
    assert events.summary() == ""
