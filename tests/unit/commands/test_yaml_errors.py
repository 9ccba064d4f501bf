"""Each command names the file and the line of an error in the inventory's YAML."""

import os
import random
import subprocess
import sys
from pathlib import Path

import pytest

from freehold import paths
from freehold.connect import playbooks
from freehold.inventory import inventory_files
from tests import ROOT

WRONG = "services:\n  - name: hello\n    image: hello:1.4\n\tpassword: hunter2\n"


@pytest.fixture
def inventory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    (folder := tmp_path / "inventories/live/group_vars/all").mkdir(parents=True)
    (folder.parents[1] / "hosts.yml").write_text("app: {hosts: {here: {ansible_connection: local}}}\n", "utf-8")
    (tmp_path / "ansible.cfg").write_text(f"[defaults]\ncollections_path = {paths.COLLECTIONS}\n", "utf-8")
    monkeypatch.setenv(paths.VARIABLE, str(tmp_path))
    return folder.parents[1]


@pytest.mark.parametrize(
    ("command", "name"),
    [("validate", "group_vars/all/services.yml"), ("status", "host_vars/here"), ("secrets", "state.yml")],
)
def test_the_error_has_the_place_and_no_value(inventory: Path, command: str, name: str) -> None:
    (inventory / name).parent.mkdir(exist_ok=True)
    (inventory / name).write_text(WRONG, "utf-8")
    words = [sys.executable, "-m", "freehold", command, "--inventory", "live"]
    done = subprocess.run(words, capture_output=True, text=True, check=False, cwd=ROOT)
    assert done.returncode == 1
    assert done.stderr.splitlines()[-1].startswith(f"inventories/live/{name}, line 4: invalid YAML")
    assert "hunter2" not in done.stderr


def test_an_encrypted_file_is_opened(inventory: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (password := inventory.with_name("password")).write_text("secret", "utf-8")
    monkeypatch.setitem(os.environ, paths.PASSWORD_FILE, str(password))
    (vault := inventory / "group_vars/all/vault.yml").write_text(WRONG, "utf-8")
    subprocess.run(
        ["ansible-vault", "encrypt", vault], input=b"", capture_output=True, check=True, env=playbooks.environment()
    )
    assert inventory_files.yaml_error(inventory, decrypt=False) == ""
    assert "vault.yml, line 4:" in inventory_files.yaml_error(inventory, decrypt=True)


def test_what_ansible_reads_or_ignores_is_no_error(inventory: Path) -> None:
    texts = {"a.json": '{\n\t"a": 1\n}', "b.yml": "b: !vault |\n  1\nc: !unsafe '{{'", "c.yml": ""}
    for name, text in (texts | dict.fromkeys(("d.yml~", ".e.yml", "f.md", "g.yml.orig"), WRONG)).items():
        (inventory / "group_vars/all" / name).write_text(text, "utf-8")
    (inventory / "hosts").write_text("[app]\nhere a=1\n", "utf-8")
    assert inventory_files.yaml_error(inventory, decrypt=False) == ""


def test_any_bytes_give_a_line_or_nothing(inventory: Path) -> None:
    seeded, file = random.Random(1), inventory / "group_vars/all/main.yml"  # noqa: S311
    for _ in range(200):
        file.write_bytes(bytes(seeded.choices(b"a: \n\t-[]{}'\"&*!|#\0\xff", k=12)))
        found = inventory_files.yaml_error(inventory, decrypt=False)
        assert not found or found.startswith("inventories/live/group_vars/all/main.yml, line ")
