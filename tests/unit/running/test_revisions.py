"""Controllers with their own copies of an inventory, and hosts that are folders of this machine."""

import json
import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from freehold import paths
from freehold.compose import record
from freehold.compose.inventory import Inventory
from freehold.compose.plan import Plan
from freehold.connect import playbooks
from freehold.deploy import releases, rollout
from freehold.errors import UserError
from freehold.operations.platform import changed_images
from freehold.running import revisions
from freehold.running.revisions import BehindError, Revisions
from tests import ROOT

MAIN, VAULT = "group_vars/all/main.yml", "group_vars/all/vault.yml"
# Runs a line in the folder of a host, with that folder in the place of /var/lib. Locks get no answer.
SSH = """#!/bin/bash
cd "${0%/*}/hosts/${@: -2:1}" || exit 255
[[ ${@: -1} == *applied-inventory* ]] || exit 255
line=${@: -1}
sudo() { shift; "$@"; }
echo Welcome
eval "${line//\\/var\\/lib/.}"
"""


@dataclass
class Controller:
    top: Path
    name: str

    @property
    def folder(self) -> Path:
        return self.top / self.name / "inventories/live"

    def revisions(self) -> Revisions:
        log_ins = {host: [str(self.top / "ssh"), host] for host in ("node1", "node2")}
        return Revisions(self.folder, self.top / f"state-{self.name}", log_ins)

    def write(self, name: str, text: str) -> Controller:
        (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
        (self.folder / name).write_text(text, "utf-8")
        return self

    def converge(self) -> Controller:
        (found := self.revisions()).require_current()
        found.note()
        return self

    def copy(self, name: str) -> Controller:
        shutil.copytree(self.folder, (other := Controller(self.top, name)).folder, dirs_exist_ok=True)
        return other

    def commit(self) -> Controller:
        who = ["-c", "user.name=Ada", "-c", "user.email=ada@example.com", "-c", "commit.gpgsign=false"]
        for words in (["init"], ["add", "."], [*who, "commit", "--message=Change"]):
            subprocess.run(["git", *words], cwd=self.top / self.name, capture_output=True, check=True)
        return self


@pytest.fixture
def ada(tmp_path: Path) -> Controller:
    """Return the controller that has built the hosts."""
    (tmp_path / "ssh").write_text(SSH, "utf-8")
    (tmp_path / "ssh").chmod(0o755)
    for host in ("node1", "node2"):
        (tmp_path / "hosts" / host).mkdir(parents=True)
    return Controller(tmp_path, "ada").write(MAIN, "a: 1").write(VAULT, "b: 1").converge()


@pytest.mark.parametrize("has_converged", [True, False])
@pytest.mark.parametrize("name", [VAULT, "group_vars/all/compose.yml"])
def test_a_forgotten_pull_is_refused_until_it_is_done(ada: Controller, name: str, has_converged: bool) -> None:
    bob = ada.copy("bob").converge() if has_converged else ada.copy("bob")
    ada.write(name, "b: 2").converge()
    with pytest.raises(BehindError, match=rf"lacks changes in {name}\. .*git pull.*--overwrite --inventory live$"):
        bob.write(MAIN, "a: 2").converge()
    bob.write(name, "b: 2").converge()
    assert ada.revisions().lacking() == [MAIN]


@pytest.mark.parametrize("has_converged", [True, False])
def test_a_file_that_both_have_changed_needs_the_other_s_version_in_its_history(
    ada: Controller, has_converged: bool
) -> None:
    bob = ada.copy("bob").converge().commit() if has_converged else ada.copy("bob").commit()
    ada.write(MAIN, "a: 1\nada: 1").converge()
    assert bob.write(MAIN, "a: 1\nbob: 1").revisions().lacking() == [MAIN]
    bob.write(MAIN, "a: 1\nada: 1").commit().write(MAIN, "a: 1\nada: 1\nbob: 1").converge()


def test_a_command_may_change_a_file_after_its_check(ada: Controller) -> None:
    bob = ada.copy("bob").converge()
    ada.write(VAULT, "b: 2").converge().copy("bob").revisions().require_current()
    assert bob.write(VAULT, "b: 3").revisions().lacking() == []


def test_one_operator_may_do_anything(ada: Controller) -> None:
    for text in ("a: 2", "a: 1", "a: 2"):
        ada.write(MAIN, text).converge()
    (ada.folder / VAULT).unlink()
    ada.converge()
    assert ada.copy("new laptop").write(MAIN, "a: 3").write("README.md", "").revisions().lacking() == []


def test_hosts_without_a_record_accept_any_inventory(ada: Controller) -> None:
    bob = ada.copy("bob").converge()
    ada.write(MAIN, "a: 2").converge()
    for file in ada.top.glob("hosts/*/freehold/*"):
        file.write_text("", "utf-8")
    assert bob.revisions().lacking() == []


def test_neither_a_host_that_was_off_nor_a_run_without_hosts_hides_a_change(ada: Controller) -> None:
    bob, hosts = ada.copy("bob").converge(), ada.top / "hosts"
    (hosts / "node1").rename(hosts / "off")
    ada.write(VAULT, "b: 2").converge()
    (hosts / "off").rename(hosts / "node1")
    hosts.rename(ada.top / "away")
    bob.write(MAIN, "a: 2").converge()
    (ada.top / "away").rename(hosts)
    assert bob.revisions().lacking() == [VAULT]


def test_the_playbook_refuses_it_too_unless_it_is_wanted(ada: Controller) -> None:
    """The hosts of this inventory have nothing to do after the first play."""
    ada.write("hosts.yml", "etcd: {hosts: {node1: }}").converge()
    bob = ada.copy("bob").converge()
    ada.write(VAULT, "b: 2").converge()
    first = (ROOT / "ansible/site.yml").read_text("utf-8").partition("\n\n")[0]
    (play := ada.top / "play.yml").write_text(first.replace("turn.yml", str(ROOT / "ansible/turn.yml")), "utf-8")
    env = playbooks.environment(HOME=str(ada.top))
    env["PATH"] = f"{ada.top}:{env['PATH']}"

    def run(**more: object) -> subprocess.CompletedProcess[str]:
        given = json.dumps({"topology_state_dir": str(ada.top / "state-bob"), **more})
        command = ["ansible-playbook", "-i", str(bob.folder), "-e", given, str(play)]
        return subprocess.run(command, input="", capture_output=True, text=True, check=False, env=env, cwd=ROOT)

    assert (refused := run()).returncode
    assert f"it lacks changes in {VAULT}." in " ".join(refused.stdout.split())
    assert run(apply_outdated=True).returncode == 0
    assert (bob.revisions().lacking(), ada.revisions().lacking()) == ([], [VAULT])


@pytest.fixture
def deploy(monkeypatch: pytest.MonkeyPatch):
    """Return a function that rolls out an entry. Of site.yml, only the check of the inventory runs."""

    def run(one: Controller, *, fails: bool = False, **keys: object) -> None:
        def release(*_: object, **__: object) -> None:
            if fails:
                raise releases.RefusedError("It exits.")

        monkeypatch.setenv(paths.VARIABLE, str(one.top / one.name))
        projects = record.read(record.file_of("live"))
        entry = {"name": "a-web", "image": "a@1", **keys}
        web: Any = SimpleNamespace(name="a-web", entry=entry, other_secrets={})
        change = rollout.Change(Plan("a", [], projects.get("a", []), [web]), Inventory({}, projects=projects))
        monkeypatch.setattr(Revisions, "of", lambda _: one.revisions())
        monkeypatch.setattr(releases, "read", lambda _: releases.Record("node1", applied={"a": change.before}))
        monkeypatch.setattr(releases, "release", release)
        monkeypatch.setattr(changed_images, "waiting", lambda _: [])
        monkeypatch.setattr(playbooks, "play", lambda *_, **__: one.converge())
        rollout.run("live", change, one.top / "lock", "")

    return run


def test_a_deploy_that_is_behind_writes_nothing(ada: Controller, deploy) -> None:
    bob = ada.copy("bob").converge()
    deploy(ada)
    before = revisions.checksums(bob.folder)
    with pytest.raises(BehindError, match=r"compose\.yml"):
        deploy(bob)
    assert revisions.checksums(bob.folder) == before


def test_a_deploy_that_was_undone_says_so_and_leaves_nobody_behind(ada: Controller, deploy, capsys) -> None:
    clone = ada.copy("clone")
    with pytest.raises(UserError, match="was not deployed"):
        deploy(ada, fails=True)
    assert "It exits.\n\nUndoing the deploy of a:" in capsys.readouterr().err
    assert [one.revisions().lacking() for one in (ada, clone, ada.copy("new laptop"))] == [[], [], []]


def test_an_old_clone_may_release_images_and_may_not_take_them_back(ada: Controller, deploy) -> None:
    deploy(ada)
    for number in (2, 3):
        deploy(ada.copy(f"job {number}"), image=f"a@{number}")
    assert ada.revisions().lacking() == ["group_vars/all/compose.yml"]
