"""The way of a user without a checkout: `pip install` from a git URL or a wheel, then `freehold init` and `up`."""

import os
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from freehold import paths

# For packages, images and a lab: it ends a test that would never end.
LONGEST_SECONDS = 3 * 3600


class User:
    """Runs programs of a new virtual environment, in a folder."""

    def __init__(self, folder: Path) -> None:
        """Create the environment."""
        self.folder = folder
        self.programs = folder / "environment" / "bin"
        self.run(sys.executable, "-m", "venv", str(self.programs.parent))

    def run(self, *command: str, cwd: str = "") -> str:
        """Return what a command printed; fail with its words where it fails."""
        foreign = ("FREEHOLD_LAB", "FREEHOLD_ROOT", "PYTHONPATH", "VIRTUAL_ENV", paths.VARIABLE)
        env = {name: value for name, value in os.environ.items() if name not in foreign}
        env["PATH"] = f"{self.programs}:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
        done = subprocess.run(
            command,
            capture_output=True,
            text=True,
            check=False,
            cwd=self.folder / cwd,
            env=env,
            timeout=LONGEST_SECONDS,
        )
        assert done.returncode == 0, f"{' '.join(command)}\n{done.stdout}{done.stderr}"
        return done.stdout


@pytest.fixture(params=["git URL", "wheel"])
def user(tmp_path: Path, request: pytest.FixtureRequest) -> Iterator[User]:
    """Return a user with a project whose lab is removed in the end, come what may."""
    user = User(tmp_path)
    source = request.getfixturevalue("wheel") if request.param == "wheel" else f"git+{paths.HOME.as_uri()}"
    user.run("pip", "install", "--quiet", str(source))
    user.run("freehold", "init", "shop")
    try:
        yield user
    finally:
        user.run("freehold", "down", cwd="shop")


@pytest.mark.slow("as long as `make up`, and the installation", "package")
def test_the_installed_package_leads_to_a_running_lab(user: User) -> None:
    """`freehold up` places test orders itself. Plain Ansible then finds nothing to change."""
    printed = user.run("freehold", "up", cwd="shop")
    assert "freehold status" in printed
    assert re.findall(r"alerts that fire: +[A-Z].*", user.run("freehold", "status", cwd="shop")) == []
    recap = user.run("ansible-playbook", "-i", "inventories/lab", "freehold.platform.site", cwd="shop")
    assert set(re.findall(r"changed=(\d+)", recap)) == {"0"}
