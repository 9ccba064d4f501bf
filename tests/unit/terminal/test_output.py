"""Standard output has a command's result and nothing else, so that it can be piped into a program or a file."""

import os
import shutil
import subprocess
import sys
import sysconfig
from pathlib import Path

import pytest
import yaml

from freehold.dev import testing
from freehold.state import specs
from freehold.terminal.progress import Phase, phase
from tests import ROOT


@pytest.fixture
def clone(tmp_path: Path) -> Path:
    """Return a copy of this checkout as a clone has it: without `.venv`, which the first command makes.

    What `.venv` would have is found in the one that runs this test, so that nothing is downloaded.
    """
    folder = tmp_path / "clone"
    for name in testing.tracked():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy2(ROOT / name, folder / name, follow_symlinks=False)
    (folder / "requirements.txt").write_text("# all there\n", encoding="utf-8")
    return folder


def test_the_secrets_of_a_fresh_clone_go_into_a_vault(clone: Path, tmp_path: Path) -> None:
    """By the line of docs/start/servers.md, which may be the first command that a user runs."""
    password, vault = tmp_path / "password", tmp_path / "vault.yml"
    password.write_text("a password\n", encoding="utf-8")
    env = {
        **os.environ,
        "ANSIBLE_VAULT_PASSWORD_FILE": str(password),
        "PYTHONPATH": sysconfig.get_path("purelib"),
    }
    make = f"make venv PYTHON={Path(sys.executable).resolve()} && .venv/bin/freehold secrets --inventory example"
    done = subprocess.run(
        ["bash", "-o", "pipefail", "-c", f"{make} | ansible-vault encrypt --output {vault}"],
        capture_output=True,
        text=True,
        check=False,
        cwd=clone,
        env=env,
    )
    assert done.returncode == 0, done.stderr
    decrypted = subprocess.run(["ansible-vault", "view", vault], capture_output=True, text=True, check=True, env=env)
    assert set(yaml.safe_load(decrypted.stdout)) == set(specs.secrets())
    assert "environment: ready" in done.stderr
    # Projects in other folders can use the clone's program and its collection.
    program, python = (str(clone / ".venv/bin" / name) for name in ("freehold", "python"))
    subprocess.run([program, "init", "shop"], check=True, cwd=tmp_path, env=env)
    syntax = [python, "-m", "ansible", "playbook", "--syntax-check", "freehold.platform.history"]
    checked = subprocess.run(syntax, capture_output=True, text=True, check=True, cwd=tmp_path / "shop", env=env)
    assert f"{clone}/ansible/collections/" in checked.stdout


@pytest.mark.parametrize("arguments", ["nothing", "token --inventory nowhere", "logs", "ssh", "test nothing"])
def test_errors_are_no_result(arguments: str) -> None:
    """`$(freehold token)` in a script is empty where there is no token."""
    command = [sys.executable, "-m", "freehold", *arguments.split()]
    done = subprocess.run(command, capture_output=True, text=True, check=False, cwd=ROOT)
    assert (done.returncode, done.stdout) == (2, "")
    assert done.stderr


def test_progress_is_no_result(capsys: pytest.CaptureFixture[str]) -> None:
    """Whether a phase ends well or fails."""
    with phase("good") as current:
        current.announce("half way")
    with pytest.raises(OSError, match="no space"), phase("bad"):
        raise OSError("no space")
    printed = capsys.readouterr()
    assert printed.out == ""
    assert [word in printed.err for word in ("done   good", "half way", "failed bad")] == [True] * 3


def test_a_count_does_not_pass_its_total() -> None:
    """The total is that of the last run, and an update with more hosts has more tasks."""
    current, shown = Phase("update", total=2), []
    for _ in range(3):
        current.step()
        shown.append(current.describe())
    assert shown == ["1/2", "2/2", "3"]
