"""What commands keep of an inventory that Ansible has evaluated."""

import os
import shutil
from pathlib import Path

import pytest
import yaml

from freehold import paths
from freehold.compose import record
from freehold.connect import playbooks
from freehold.inventory import resolved
from freehold.lab import Lab, LabError
from tests import ROOT

HIDDEN = "made-up-only-for-a-test"


def test_hosts_and_services_are_kept_without_secrets(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    inventory, state = tmp_path / "inventories/shop", tmp_path / ".state/shop"
    shutil.copytree(ROOT / "inventories/example", inventory)
    state.mkdir(parents=True)
    own: dict[str, object] = {"name": "own", "image": "own:1"}
    own |= {"settings": {"KEY": "{{ key }}"}, "command": ["serve", "{{ key }}"]}
    own |= {"port": 80, "routes": [{"path": "/own/more"}, {"path": "/own/"}], "needs": {"postgres": {}}}
    variables = {"sample_shop_enabled": False, "key": HIDDEN, "services": [own]}
    (inventory / "group_vars/all/vault.yml").write_text(yaml.safe_dump(variables))
    web = {"name": "blog-web", "image": "blog:1", "port": 80, "routes": [{"host": "blog.example.com", "path": "/"}]}
    with record.changed(inventory / "group_vars/all/compose.yml", "blog", [web], {}):
        name = os.path.relpath(inventory, paths.project() / "inventories")

    services, expected = resolved.services(name), playbooks.log_ins(name, "all")
    monkeypatch.delattr(playbooks, "variables")
    platform = resolved.platform(name)
    assert resolved.services(name) == services
    assert {one.name: (one.project, one.addresses) for one in services.values()} == {
        "own": ("", ["https://198.51.100.30/own"]),
        "blog-web": ("blog", ["https://blog.example.com"]),
    }
    assert {host: one.log_in for host, one in platform.hosts.items()} == expected
    assert (platform.group("registry"), platform.group("node3"), platform.state) == (
        ["node1", "node2"],
        ["node3"],
        state,
    )
    assert [HIDDEN in file.read_text() for file in state.glob("resolved/*")] == [False, False]


def test_commands_say_that_a_lab_does_not_exist(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Its addresses are placeholders, and another network may have them."""
    shutil.copytree(ROOT / "inventories", tmp_path / "inventories")
    shutil.copy(ROOT / "ansible.cfg", tmp_path)
    monkeypatch.setenv(paths.VARIABLE, str(tmp_path))
    monkeypatch.setenv("FREEHOLD_LAB", "new")
    with pytest.raises(LabError, match="The lab new does not exist yet"):
        resolved.platform("lab").log_ins()
    assert resolved.platform("vagrant").own_log_ins()

    Lab("new").describe(prefix="10.20.30")
    assert "10.20.30.17" in [log_in[-1] for log_in in resolved.platform("lab").own_log_ins().values()]
