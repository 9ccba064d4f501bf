"""The commands for one service, with the variables of an inventory and a program that stands in for ssh."""

import json
import os
import shlex
import subprocess
from pathlib import Path

import pytest

from freehold import paths
from freehold.connect import ssh
from freehold.operations.monitoring import logs, service_status, status
from freehold.operations.services import databases, remote
from tests.static.inventory.conftest import PREFIX, Inventory

# It connects to nothing. It records its command, and answers as a host with one replica.
FAKE_SSH = """#!/bin/bash
echo "${@: -2}" >>"$0.log"
echo blog-1
"""


@pytest.fixture(autouse=True)
def _blog(inventory: Inventory, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "ssh").write_text(FAKE_SSH, encoding="utf-8")
    (tmp_path / "ssh").chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    needs = {"postgres": {}, "bucket": {"from": "rented"}, "mail": {}}
    inventory.everywhere["services"] = [{"name": "blog", "image": "registry.example.com/blog:1", "needs": needs}]


def written(inventory: Inventory) -> str:
    """Return the name by which commands find the inventory."""
    return os.path.relpath(inventory.write(), paths.project() / "inventories")


def test_commands_reach_the_service(inventory: Inventory, tmp_path: Path) -> None:
    name = written(inventory)
    assert remote.shell(name, "blog", "", ("ls", "a b")) == 0
    assert remote.run(name, "blog", ("migrate --all",), "") == 0
    assert remote.in_container(name, "app2", "blog-1", "blog", ("check",)) == 0
    assert databases.psql(name, "blog") == 0
    sent = (tmp_path / "ssh.log").read_text(encoding="utf-8")
    assert sent.startswith(f"{PREFIX}.")
    assert f"sudo podman exec --interactive -- blog-1 {shlex.join(remote.WITH_VARIABLES)} ls 'a b'\n" in sent
    assert f"sudo {remote.JOBS} run blog migrate --all\n" in sent
    assert "sudo podman exec --interactive blog-1 blog check\n" in sent
    assert sent.endswith(" psql --username=blog_owner --dbname=blog --set=ON_ERROR_STOP=1\n")


def test_the_status_of_a_service_has_each_need(
    inventory: Inventory, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    def ask(_log_in: object, command: str, *_: object, **__: object) -> subprocess.CompletedProcess[str]:
        assert "service blog postgres:blog" in command
        answer = {"replicas": {"1": "running"}, "postgres": {"mb": 8, "connections": 2}}
        return subprocess.CompletedProcess([], 0, json.dumps(answer if f"{PREFIX}.65" in str(_log_in) else {}))

    monkeypatch.setattr(ssh, "ask", ask)
    assert service_status.show(written(inventory), "blog", as_json=True) == 0
    assert json.loads(capsys.readouterr().out)["needs"] == {
        "postgres": "database blog on app1, 8 MB, 2 connections",
        "bucket": "external.rented, not checked",
        "mail": "external.mail, not checked",
    }


def test_logs_work_with_the_ports_of_the_first_release(inventory: Inventory, monkeypatch: pytest.MonkeyPatch) -> None:
    """An inventory that has copied `topology_ports` from there has no port for VictoriaLogs."""
    inventory.everywhere |= {"topology_ports": {"etcd_client": 2379}, "topology_logs_hosts": []}
    answer = subprocess.CompletedProcess([], 0, json.dumps({"now": 9, "lines": [[1, "blog: hello"]]}))
    monkeypatch.setattr(ssh, "ask", lambda *_, **__: answer)
    found = logs.find(written(inventory), logs.Wanted("blog", "app1", "1d", "", 10))
    assert found == [("1970-01-01T00:00:00.000001+00:00", "app1", "blog: hello")]


def test_status_has_the_services_and_outlasts_a_wrong_entry(
    inventory: Inventory, monkeypatch: pytest.MonkeyPatch
) -> None:
    replica = {"image": "blog@sha256:1", "running": 1, "cpus": 0.1, "bytes": 2**20}
    answers = {"app1": replica, "app2": replica, "edge1": replica | {"image": "blog@sha256:0", "running": 0}}
    monkeypatch.setattr(status, "ask", lambda *_: {host: {"services": {"blog": one}} for host, one in answers.items()})
    blog = status.Service("service", [], ["blog@sha256:1"], 2, 0.2, 2)
    assert status.read(written(inventory)).services["blog"] == blog
    inventory.everywhere["services"][0]["port"] = "{{ no_such_variable }}"
    found = status.read(written(inventory))
    assert (found.services, found.hosts["app1"].up) == ({}, True)
    assert "no_such_variable" in found.problems[-1]
