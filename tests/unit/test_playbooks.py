"""What a user sees of a playbook: the task that is running, and afterwards the task that failed."""

from __future__ import annotations

import os
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
import yaml

from freehold import paths
from freehold.controller import playbooks
from freehold.controller.progress import CommandError, Phase

PATIENCE_SECONDS = 180


@pytest.fixture(autouse=True)
def _own_playbook(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("FREEHOLD_CACHE", str(tmp_path))
    monkeypatch.setattr(playbooks, "playbook", lambda _: str(tmp_path / "play.yml"))


def play(folder: Path, current: Phase, **parts: object) -> None:
    """Run a play on this machine."""
    content = {"hosts": "here", "connection": "local", "gather_facts": False, **parts}
    (folder / "play.yml").write_text(yaml.safe_dump([content]), encoding="utf-8")
    (folder / "hosts").write_text("here\n", encoding="utf-8")
    playbooks.run("play", os.path.relpath(folder / "hosts", paths.project() / "inventories"), current, folder / "log")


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
