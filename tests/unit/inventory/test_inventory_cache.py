"""When the kept facts of an inventory count, and when Ansible must evaluate it again."""

import shutil
import time
from pathlib import Path

import pytest

from freehold import paths
from freehold.compose import record
from freehold.connect import playbooks
from freehold.inventory import inventory_cache
from freehold.inventory.inventory_cache import Part
from tests import ROOT

ENTRY = {"name": "blog", "image": "blog@sha256:1", "archive": "1.tar", "port": 80}


class Project:
    """A project with a copy of the example inventory, and a stand-in for Ansible."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.inventory, self.state = folder, folder / "inventories/shop", folder / ".state/shop"
        shutil.copytree(ROOT / "inventories/example", self.inventory)
        (self.state / "artifacts").mkdir(parents=True)
        (self.inventory / "group_vars/all/vault.yml").write_text("topology_compose_key: made-up\n", "utf-8")
        self.asked: list[str] = []
        self.deploy(ENTRY)

    def variables(self, _inventory: str, _hosts: str, *names: str, **_: object) -> dict[str, dict[str, str]]:
        self.asked += names[1:]
        return {"node1": {"topology_state_dir": str(self.state)}}

    def deploy(self, entry: dict[str, object]) -> None:
        with record.changed(self.inventory / inventory_cache.COMPOSE, "blog", [entry], {}):
            pass

    def evaluated(self) -> list[str]:
        """Read both parts, and return those for which Ansible ran."""
        self.asked = []
        parts = [Part(name, [name], list, has_services=name == "services") for name in ("hosts", "services")]
        assert inventory_cache.read("shop", *parts) == [["node1"], ["node1"]]
        return self.asked


@pytest.fixture
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Project:
    monkeypatch.setenv(paths.VARIABLE, str(tmp_path))
    made = Project(tmp_path)
    monkeypatch.setattr(playbooks, "variables", made.variables)
    assert (made.evaluated(), made.evaluated()) == (["hosts", "services"], [])
    return made


def test_a_release_outdates_nothing_and_a_changed_entry_only_the_services(project: Project) -> None:
    project.deploy(ENTRY | {"image": "blog@sha256:2", "archive": "2.tar", "settings": {"A": "1"}})
    (project.state / "deployed.json").write_text("{}")
    assert project.evaluated() == []
    project.deploy(ENTRY | {"port": 81})
    assert project.evaluated() == ["services"]
    (project.state / "service-numbers.json").write_text("{}")
    assert project.evaluated() == ["services"]


@pytest.mark.parametrize(
    "file",
    [
        "ansible.cfg",
        "inventories/shop/hosts.yml",
        "inventories/shop/host_vars/node1.yml",
        "inventories/shop/group_vars/all/vault.yml",
        ".state/shop/hosts.json",
        ".state/shop/artifacts/victoria-logs-1.tar.gz",
    ],
)
def test_a_changed_file_outdates_all(project: Project, file: str) -> None:
    (project.folder / file).parent.mkdir(exist_ok=True)
    (project.folder / file).write_text("changed: true\n")
    assert (project.evaluated(), project.evaluated()) == (["hosts", "services"], [])


def test_only_variables_of_the_environment_that_can_matter_count(
    project: Project, monkeypatch: pytest.MonkeyPatch
) -> None:
    (project.inventory / "group_vars/app.yml").write_text("ansible_user: \"{{ lookup('env', 'SHOP_USER') }}\"\n")
    project.evaluated()
    for name, matters in (("SHOP_USER", True), ("ANSIBLE_HASH_BEHAVIOUR", True), ("OLDPWD", False)):
        monkeypatch.setenv(name, "other")
        assert bool(project.evaluated()) == matters, name


@pytest.mark.parametrize(
    ("text", "expires"),
    [
        ("plugin: amazon.aws.aws_ec2", True),
        ("#!/bin/sh", True),
        ("a: \"{{ lookup('pipe', 'terraform output') }}\"", True),
        ("a: \"{{ query('ansible.builtin.file', '/etc/address') }}\"", True),
        ("plugin: 'freehold.platform.added_hosts'", False),
        ("a: \"{{ lookup( 'ansible.builtin.env', 'USER') }}\"", False),
    ],
)
def test_answers_from_elsewhere_expire(
    project: Project, monkeypatch: pytest.MonkeyPatch, text: str, expires: bool
) -> None:
    (project.inventory / "more.yml").write_text(text)
    assert (project.evaluated(), project.evaluated()) == (["hosts", "services"], [])
    later = time.time() + inventory_cache.ELSEWHERE_SECONDS
    monkeypatch.setattr(time, "time", lambda: later)
    assert bool(project.evaluated()) == expires


def test_a_damaged_file_is_replaced_and_a_missing_state_folder_is_not_created(project: Project) -> None:
    (project.state / "resolved/hosts.json").write_text("[1")
    assert (project.evaluated(), project.evaluated()) == (["hosts"], [])
    shutil.rmtree(project.state)
    assert project.evaluated() == ["hosts", "services"]
    assert not project.state.exists()
