"""Steps that can do without a host continue if it is unreachable, and still end the run after a failure.

Ansible ignores `ignore_unreachable` in a task with `run_once` or `any_errors_fatal`. The tests run the real plays and
tasks. Roles that would need servers are replaced by small ones.
"""

import json
import socket
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests import ROOT
from tests.static.inventory.conftest import run_playbook

Run = Callable[[list[dict[str, Any]], str], dict[str, list[str]]]
PING: dict[str, Any] = {"ansible.builtin.ping": {}}
CONTINUED = "The run continued."
HOSTS = "app1\napp2\ndata2"


def fail(message: str = CONTINUED) -> dict[str, Any]:
    """Return a task that shows in the failures."""
    return {"ansible.builtin.fail": {"msg": message}}


def play(hosts: str, *tasks: dict[str, Any]) -> dict[str, Any]:
    """Return a play like those of site.yml."""
    return {"hosts": hosts, "gather_facts": False, "any_errors_fatal": True, "tasks": list(tasks)}


def read(file: str) -> list[dict[str, Any]]:
    """Return the plays or tasks of a file of the project."""
    return list(yaml.safe_load((ROOT / file).read_text(encoding="utf-8")))


def role(folder: Path, name: str, **files: list[dict[str, Any]]) -> None:
    """Write a role next to the playbook, where Ansible looks first."""
    (tasks := folder / "roles" / name / "tasks").mkdir(parents=True)
    for file, content in files.items():
        (tasks / f"{file}.yml").write_text(json.dumps(content))


@pytest.fixture
def run(tmp_path: Path) -> Iterator[Run]:
    """Yield a function that returns the failures of plays. The host `dead` has a closed port, all others are local."""
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        dead = f"dead ansible_connection=ssh ansible_host=127.0.0.1 ansible_port={closed.getsockname()[1]}"

        def failures(plays: list[dict[str, Any]], groups: str) -> dict[str, list[str]]:
            (tmp_path / "play.yml").write_text(json.dumps([one | {"strategy": "linear"} for one in plays]))
            (tmp_path / "hosts").write_text(
                f"{dead} ansible_ssh_retries=0 ansible_ssh_common_args='-F none'\n{groups}\n"
                "[all:vars]\nansible_connection=local\nansible_become=false\n"
            )
            return run_playbook(str(tmp_path / "play.yml"), tmp_path / "hosts")[1]

        yield failures


def test_a_backup_continues_without_an_identity_host(tmp_path: Path, run: Run) -> None:
    role(tmp_path, "backup", controller=[fail()])
    assert run(read("ansible/backup.yml")[1:], "[identity]\ndead\napp2\n[postgres]\ndata1") == {"data1": [CONTINUED]}


def test_one_identity_host_can_refuse_the_vault_for_a_backup(tmp_path: Path, run: Run) -> None:
    role(tmp_path, "backup", controller=[fail()])
    role(tmp_path, "openbao", preflight=[fail("Outdated.") | {"when": "inventory_hostname == 'app2'"}])
    check, copy = read("ansible/backup.yml")[1:]
    (tmp_path / "openbao.fact").write_text("{}")
    check["tasks"][0]["ansible.builtin.setup"]["fact_path"] = str(tmp_path)
    assert run([check, copy], "[identity]\ndead\napp2\napp3\n[postgres]\ndata1") == {"app2": ["Outdated."]}


@pytest.mark.parametrize(
    ("remaining", "answer", "failed"),
    [("data1", "false", ["data1"]), ("data1", "true", ["dead"]), ("dead", "false", [])],
)
def test_an_unreachable_broker_is_removed_only_if_it_has_stopped(
    tmp_path: Path, run: Run, remaining: str, answer: str, failed: list[str]
) -> None:
    _, ask, refuse = read("roles/rabbitmq/tasks/leave.yml")
    ask |= {"ansible.builtin.command": {"argv": ["echo", answer]}, "delegate_to": remaining}
    role(tmp_path, "rabbitmq", leave=[PING, ask, refuse])
    plays = [read("ansible/internal/scale_rabbitmq_brokers.yml")[1], play("data1", fail())]
    assert list(run(plays, "data1\n[scale_leaving]\ndead\nbroker2")) == failed


def stores(folder: Path, *hosts: str) -> dict[str, Any]:
    """Return the task that finds the idle stores, where only RabbitMQ has run."""
    (folder / "rabbitmq").touch()
    unused = [{"name": name, "hosts": hosts, "file": str(folder / name)} for name in ("rabbitmq", "valkey")]
    tasks = str(ROOT / "roles/topology/tasks/idle_stores.yml")
    return {"ansible.builtin.import_tasks": tasks, "vars": {"topology_unused_stores": unused}}


def test_idle_stores_are_found_without_a_data_host(tmp_path: Path, run: Run) -> None:
    found = run([play("app*", stores(tmp_path, "dead", "data2"), fail("{{ topology_idle_stores | join }}"))], HOSTS)
    assert found == {"app1": ["valkey"], "app2": ["valkey"]}


def test_the_run_ends_if_the_search_for_idle_stores_fails(tmp_path: Path, run: Run) -> None:
    """Otherwise it would continue without its first host."""
    found = run([play("app*", stores(tmp_path, "data2"), fail())], f"{HOSTS} ansible_python_interpreter=/bin/false")
    assert "app1" in found
    assert CONTINUED not in str(found)


def test_the_run_ends_if_the_search_for_downloads_fails(tmp_path: Path, run: Run) -> None:
    """Otherwise the other hosts would continue unchecked."""
    check = {"ansible.builtin.import_tasks": str(ROOT / "ansible/tasks/downloads.yml")}
    plays = [play("app*", check, fail()) | {"vars": {"topology_state_dir": str(tmp_path)}}]
    found = run(plays, f"{HOSTS}\n[grafana]\nops1 ansible_python_interpreter=/bin/false")
    assert "app1" in found
    assert CONTINUED not in str(found)


@pytest.mark.parametrize("is_broken", [False, True])
def test_the_primary_moves_without_an_identity_host(tmp_path: Path, run: Run, is_broken: bool) -> None:
    look = read("roles/host_proxy/tasks/hold_logins.yml")[0]
    del look["freehold.platform.held_logins"]
    whole = {"ansible.builtin.set_fact": {"__patroni_whole": {"primary": True}}}
    role(tmp_path, "host_proxy", hold_logins=[look | PING, *[fail("Broken.")] * is_broken], release_logins=[])
    role(tmp_path, "patroni", whole=[whole], hand_over=[])
    move = {"ansible.builtin.include_tasks": str(ROOT / "ansible/tasks/switchover.yml")}
    plays = [play("postgres", move) | {"serial": 1}, play("app2", fail())]
    found = run(plays, "[identity]\ndead\napp2\n[postgres]\ndata1\ndata2")
    assert found == ({"data1": ["Broken."]} if is_broken else {"app2": [CONTINUED]})


def test_no_play_both_ignores_unreachable_hosts_and_ends_at_them() -> None:
    plays = [
        one for file in [*ROOT.glob("ansible/*.yml"), *ROOT.glob("ansible/internal/*.yml")] for one in read(str(file))
    ]
    assert [one["name"] for one in plays if one.get("ignore_unreachable") and one.get("any_errors_fatal")] == []
