"""The user's Docker Compose counts if it is new enough. Another one must have its checksum."""

from __future__ import annotations

import platform
import shutil
import sys
from pathlib import Path

import pytest

from freehold import artifacts
from freehold.compose.read import program
from freehold.errors import UserError


@pytest.mark.parametrize("folder", ["bin", ".docker/cli-plugins"])
def test_an_installed_compose_is_used_if_it_is_new_enough(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, compose_program: Path, folder: str
) -> None:
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("PATH", str(tmp_path / "bin"))
    monkeypatch.setattr(program, "PLUGINS", program.PLUGINS[:1])
    assert program.installed() is None
    (tmp_path / folder).mkdir(parents=True)
    link = tmp_path / folder / "docker-compose"
    link.symlink_to(sys.executable)  # like version 1, it does not know the options
    assert program.installed() is None
    link.unlink()
    link.symlink_to(compose_program)
    assert program.installed() == link


def test_a_system_without_a_download_is_told_what_to_install(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(program, "PLUGINS", ())
    monkeypatch.setenv("PATH", "")
    monkeypatch.setattr(platform, "machine", lambda: "riscv64")
    with pytest.raises(UserError, match=r"Install version 5 or newer.*riscv64"):
        program.path.__wrapped__()


@pytest.mark.skipif(not shutil.which("micromamba") or platform.machine() != "x86_64", reason="needs micromamba")
def test_a_package_of_conda_with_another_checksum_is_refused(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("FREEHOLD_CACHE", str(tmp_path))
    monkeypatch.delenv("FREEHOLD_ARTIFACTS", raising=False)
    package = program.CONDA["linux-x86_64"]
    release = (tmp_path / "missing").as_uri()
    wanted = artifacts.Artifact("compose", "1", "compose", "0" * 64, release, conda=package._replace(sha256="0" * 64))
    with pytest.raises(artifacts.ChecksumError, match=f"checksum is {package.sha256} instead of"):
        artifacts.fetch(wanted)
