"""What users copied from the first release still works: inventories and ansible.cfg, kept in the folder `released`."""

import json
import os
import shutil
import subprocess
from pathlib import Path

import pytest

from tests import ROOT
from tests.static.inventory.conftest import variables

RELEASED = Path(__file__).with_name("released")
LATER_SECRETS = ("backup_passphrase", "needs_secret", "openbao_secret", "swift_secret", "topology_compose_key")


@pytest.fixture
def clone(tmp_path: Path) -> Path:
    """Return a clone whose user kept these files while the rest was updated."""
    folder = tmp_path / "clone"
    shutil.copytree(RELEASED, folder)
    for name in ("ansible", "roles"):
        (folder / name).symlink_to(ROOT / name)
    return folder


# tests/integration/aws has that of AWS.
@pytest.mark.parametrize("name", ["example", "lab", "vagrant"])
def test_inventories_of_the_first_release_are_accepted(clone: Path, name: str) -> None:
    """With the ansible.cfg of that release, which names folders of plugins, but no collection."""
    given = clone / "given.json"
    vault = {key: value for key, value in variables(clone / "state").items() if key not in LATER_SECRETS}
    given.write_text(json.dumps(vault), encoding="utf-8")
    env = {variable: value for variable, value in os.environ.items() if not variable.startswith(("ANSIBLE_", "PYTHON"))}
    command = ["ansible-playbook", "-i", f"inventories/{name}", "-e", f"@{given}", "ansible/validate.yml"]
    done = subprocess.run(
        command, capture_output=True, text=True, check=False, cwd=clone, env={**env, "FREEHOLD_LAB": "inventory-test"}
    )
    assert done.returncode == 0, done.stdout + done.stderr
    assert "edge1" in done.stdout.partition("PLAY RECAP")[2]


@pytest.mark.parametrize("name", ["example", "lab"])
def test_an_ansible_without_the_collection_reads_them(clone: Path, name: str) -> None:
    """Such as that of the system. Outside a playbook, Ansible finds the collection only through `make venv`."""
    env = {variable: value for variable, value in os.environ.items() if not variable.startswith(("ANSIBLE_", "PYTHON"))}
    env |= {"ANSIBLE_COLLECTIONS_SCAN_SYS_PATH": "false", "ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED": "true"}
    command = ["ansible-inventory", "-i", f"inventories/{name}", "--graph"]
    done = subprocess.run(
        command, capture_output=True, text=True, check=False, cwd=clone, env={**env, "FREEHOLD_LAB": "inventory-test"}
    )
    assert done.returncode == 0, done.stderr
    assert "edge1" in done.stdout
