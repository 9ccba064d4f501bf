"""The next run applies files that were written, if the run that wrote them ended too early."""

import os
import subprocess
import uuid
from pathlib import Path

import pytest
import yaml

from freehold.connect import playbooks
from freehold.paths import HOME

USER = {"owner": str(os.getuid()), "group": str(os.getgid()), "mode": "0600"}
LOCAL = {"hosts": "all", "gather_facts": False, "connection": "local"}


def play(folder: Path, plays: object, *options: str, fails: str = "") -> str:
    """Run plays, and return what they printed."""
    (folder / "play.yml").write_text(yaml.safe_dump(plays), encoding="utf-8")
    done = subprocess.run(
        ["ansible-playbook", "-i", "localhost,", *options, str(folder / "play.yml")],
        capture_output=True,
        text=True,
        check=False,
        env=playbooks.environment(),
    )
    assert bool(done.returncode) == bool(fails), done.stdout + done.stderr
    return done.stdout


def run(folder: Path, *options: str, fails: str = "", second: str = "new", keeps_notes: bool = True) -> list[str]:
    """Run plays like those of site.yml, of which one step may fail. Return the files that caused the restart."""
    files = [
        {"dest": f"{folder}/first", "content": "new", **USER},
        {"dest": f"{folder}/second", "content": second, "validate": "grep -v wrong %s", **USER},
    ]
    write = {
        "freehold.platform.config_files": {"files": files},
        "register": "written",
        "notify": "Schedule",
        "tags": ["own"],
    }
    schedule = {"name": "Schedule", "group_by": {"key": "roll"}, "failed_when": fails == "handler"}
    restart = {"debug": {"msg": "<<{{ written.changed_files | map('basename') | join(' ') }}>>"}}
    notes = {"run": uuid.uuid4().hex, "folder": f"{folder}/notes"} if keeps_notes else {}
    common = {**LOCAL, "vars": {"__site_notes": notes}}
    plays = [
        {**common, "name": "Configure", "tasks": [{"name": "Write", **write}], "handlers": [schedule]},
        {**common, "name": "Restart", "hosts": "roll", "tasks": [{**restart, "failed_when": fails == "restart"}]},
        {**common, "name": "Later", "tasks": [{"freehold.platform.config_files": {}, "failed_when": fails == "later"}]},
    ]
    return play(folder, plays, *options, fails=fails).partition("<<")[2].partition(">>")[0].split()


def test_a_restart_is_due_until_it_has_worked(tmp_path: Path) -> None:
    """Neither a dry run nor a run of other tasks forgets it. A failure in a later play does not repeat it."""
    run(tmp_path, fails="handler")
    run(tmp_path, fails="restart")
    assert run(tmp_path, "--check") == ["first", "second"]
    assert run(tmp_path, "--skip-tags", "own") == []
    assert run(tmp_path, fails="later") == ["first", "second"]
    assert run(tmp_path) == []


@pytest.mark.parametrize(("keeps_notes", "applied"), [(True, ["first"]), (False, [])])
def test_files_before_a_refused_one(tmp_path: Path, applied: list[str], *, keeps_notes: bool) -> None:
    """The refused file itself has not changed. Other playbooks than site.yml keep no notes: none would remove them."""
    (tmp_path / "second").write_text("old", encoding="utf-8")
    (tmp_path / "second").chmod(0o600)
    run(tmp_path, fails="validation", second="wrong", keeps_notes=keeps_notes)
    assert run(tmp_path, second="old", keeps_notes=keeps_notes) == applied


def test_no_notes_after_the_end_of_site_yml(tmp_path: Path) -> None:
    """A playbook that follows in the same run would never remove them."""
    end = yaml.safe_load((HOME / "ansible/site.yml").read_text(encoding="utf-8"))[-2]["tasks"]
    begin = {"set_fact": {"__site_notes": {"run": "1", "folder": f"{tmp_path}/notes"}}}
    before, after = (
        {"freehold.platform.config_files": {"files": [{"dest": str(tmp_path / name), "content": "new", **USER}]}}
        for name in "ab"
    )
    parts = {"Begin": [begin, before], "End": end, "Follow": [after]}
    play(tmp_path, [{**LOCAL, "name": name, "tasks": tasks} for name, tasks in parts.items()])
    assert list((tmp_path / "notes").iterdir()) == []
