"""Each inventory keeps its CA for itself, also when users copy it as the docs say."""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from freehold.connect import playbooks
from freehold.lab import lab_name
from freehold.state import state_folders
from tests import ROOT

# What these files said at first, as copies that users made then still do; `example` always followed its folder's name.
OLD = {
    "aws": ("group_vars/all/main.yml", 'topology_state_dir: "{{ inventory_dir }}/../../.state/aws"\n'),
    "lab": ("state.yml", "plugin: freehold.platform.lab_state\n"),
    "vagrant": ("state.yml", "plugin: freehold.platform.lab_state\nlab: vagrant\n"),
}
NAMES = sorted(path.name for path in (ROOT / "inventories").iterdir())
# Prints the variable of each inventory that is named, as a play on it would see it.
ASK = """
import json, sys
from ansible.parsing.dataloader import DataLoader
from ansible.plugins.loader import init_plugin_loader
from ansible.template import Templar

from ansible.inventory.manager import InventoryManager
from ansible.vars.manager import VariableManager

init_plugin_loader()
found = {}
for path in sys.argv[1:]:
    loader = DataLoader()
    inventory = InventoryManager(loader, [path])
    variables = VariableManager(loader, inventory).get_vars(host=inventory.get_hosts()[0])
    found[path] = Templar(loader, variables).template(variables["topology_state_dir"])
print(json.dumps(found))
"""


def copied(source: str, folder: Path, name: str) -> Path:
    """Return a copy of an inventory, without the list of hosts that is read from AWS."""
    copy = folder / "inventories" / name
    shutil.copytree(ROOT / "inventories" / source, copy, ignore=shutil.ignore_patterns("*.aws_ec2.yml"))
    return copy


def folders(*inventories: Path) -> list[Path]:
    """Return the state folders that Ansible uses, and see that `freehold` knows the same ones without Ansible."""
    command = [sys.executable, "-c", ASK, *map(str, inventories)]
    done = subprocess.run(command, capture_output=True, text=True, check=False, env=playbooks.environment(), cwd=ROOT)
    assert done.returncode == 0, done.stderr
    found = {name: Path(os.path.normpath(folder)) for name, folder in json.loads(done.stdout).items()}
    assert {str(inventory): state_folders.state_folder(inventory) for inventory in inventories} == found
    return list(found.values())


@pytest.mark.parametrize("name", NAMES)
def test_a_copy_has_a_state_folder_of_its_own(name: str, tmp_path: Path) -> None:
    """And the inventory that it was copied from keeps the one that it always had."""
    original, first, second = (copied(name, tmp_path, copy) for copy in (name, "production", "staging"))
    found = folders(original, first, second)
    assert found[0].parts[-2:] == (".state", lab_name() if name == "lab" else name)
    assert len(set(found)) == 3
    assert state_folders.warning(first) == ""


@pytest.mark.parametrize("name", OLD)
def test_an_old_copy_keeps_its_ca_and_its_user_is_warned(name: str, tmp_path: Path) -> None:
    """Another folder would have no CA, and the next run would make one that no host trusts."""
    original, copy = copied(name, tmp_path, name), copied(name, tmp_path, "production")
    file, text = OLD[name]
    (copy / file).write_text(text, encoding="utf-8")
    shared, same = folders(original, copy)
    assert same == shared
    assert f"The inventories production, {name} share the state folder {shared}" in state_folders.warning(copy)


def test_validate_warns_and_still_accepts(tmp_path: Path) -> None:
    """Environments that run may share a folder."""
    first, second = (copied("example", tmp_path, name) for name in ("production", "staging"))
    for inventory in (first, second):
        (inventory / "group_vars/all/vault.yml").write_text("secret: !vault abc\n", encoding="utf-8")
        (inventory / "group_vars/all/shared.yml").write_text("topology_state_dir: /nowhere\n", encoding="utf-8")
    # What roles say of the inventory is tested elsewhere.
    command = ["ansible-playbook", "-i", str(first), "-e", '{"__validate_roles": []}', "ansible/validate.yml"]
    env = playbooks.environment(ANSIBLE_STRATEGY="linear")
    done = subprocess.run(command, capture_output=True, text=True, check=False, env=env, cwd=ROOT)
    assert done.returncode == 0, done.stdout + done.stderr
    assert "The inventories production, staging share the state folder /nowhere" in " ".join(done.stdout.split())
