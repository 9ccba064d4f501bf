"""Each inventory of the project is accepted, and what no role could live with is refused before a host is touched."""

import json
import os
import shutil
import subprocess
import sys
import uuid
from pathlib import Path

import pytest
import yaml

from freehold.connect import playbooks
from freehold.lab import Lab
from freehold.operations.platform import converge
from freehold.state import specs
from tests import ROOT
from tests.static.inventory.conftest import Inventory, run_playbook, variables

# But for one that asks Amazon which hosts it has: tests/integration/aws.
INVENTORIES = sorted(path.name for path in (ROOT / "inventories").iterdir() if not [*path.glob("*.aws_ec2.yml")])


def test_a_lab_that_was_never_built_is_accepted() -> None:
    """It has no secrets yet."""
    lab = Lab(f"new-{uuid.uuid4().hex[:8]}")
    command, env = [sys.executable, "-m", "freehold", "validate"], {**os.environ, "FREEHOLD_LAB": lab.name}
    try:
        done = subprocess.run(command, capture_output=True, text=True, check=False, cwd=ROOT, env=env)
    finally:
        shutil.rmtree(lab.state)
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.parametrize("name", [name for name in INVENTORIES if name != "lab"])
def test_inventories_are_accepted(name: str, tmp_path: Path) -> None:
    """`freehold validate` has nothing to say once the secrets are there."""
    generated = tmp_path / "generated.json"
    generated.write_text(json.dumps(variables(tmp_path)))
    status, failures = run_playbook("ansible/validate.yml", ROOT / "inventories" / name, "-e", f"@{generated}")
    assert failures == {}
    assert status == 0


def test_the_lab_with_nine_hosts_is_accepted(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Like the three hosts that it has by default."""
    monkeypatch.setenv("FREEHOLD_LAYOUT", "nine")
    generated = tmp_path / "generated.json"
    generated.write_text(json.dumps(variables(tmp_path)))
    given = ("-e", f"@{generated}", "--limit", "edge1,app1,data1,ops1")
    assert run_playbook("ansible/validate.yml", ROOT / "inventories/lab", *given) == (0, {})


@pytest.mark.parametrize("number", [1, 2, 3, 4, 5, 7, 9])
def test_hosts_can_be_in_every_group(inventory: Inventory, number: int) -> None:
    """If a majority survives the loss of one, or if there is only one."""
    hosts = {f"all{n}": {"zone": "abc"[n % 3], "address": f"192.0.2.{17 + n}"} for n in range(number)}
    tiers = ("edge", "app", "data", "ops")
    inventory.hosts |= {"node": {"hosts": hosts}} | {tier: {"children": {"node": {}}} for tier in tiers}
    inventory.everywhere["topology_tier_networks"] = {
        tier: ["192.0.2.16/28"] for tier in (*tiers, "replica", "shard", "broker")
    }
    status, said = inventory.judge("--limit", f"all{number - 1}")
    if number % 2:
        assert (status, said) == (0, "")
    else:
        assert "groups['etcd']" in " ".join(said.split())


def test_secrets_for_a_vault_are_all_there_and_no_two_alike() -> None:
    """What `freehold secrets` prints can be encrypted as it is, and nobody else has it."""
    command = [sys.executable, "-m", "freehold", "secrets", "--inventory", "example"]
    printed = [subprocess.run(command, capture_output=True, text=True, check=True, cwd=ROOT).stdout for _ in range(2)]
    first, second = (yaml.safe_load(text) for text in printed)
    assert set(first) == set(specs.secrets())
    assert len({*first.values(), *second.values()}) == 2 * len(first)
    # One that begins with a hyphen is an option where a program takes it as a word.
    assert all(len(value) == 32 and value.isalnum() for value in first.values())


REPLICA = {"hosts": {"replica1": {"zone": "a", "address": "192.0.2.129", "memory_mb": 1024, "cpus": 1}}}
NETWORKS = {
    "edge": ["192.0.2.16/28"],
    "ops": ["192.0.2.32/28"],
    "data": ["192.0.2.48/28"],
    "app": ["192.0.2.64/26"],
}


def test_hosts_of_all_kinds_are_accepted(inventory: Inventory) -> None:
    """One that waits to become an app host is of no tier, and a read replica has a network of its own."""
    inventory.hosts["standby"] = {
        "hosts": {"app9": {"zone": "c", "address": "192.0.2.73", "memory_mb": 1024, "cpus": 1}}
    }
    inventory.hosts["replica"] = REPLICA
    inventory.hosts["postgres"] = {"children": {"data": {}, "replica": {}}}
    inventory.everywhere["topology_tier_networks"] = NETWORKS | {"replica": ["192.0.2.128/28"]}
    assert inventory.judge("--limit", "app9,edge1,data1,replica1") == (0, "")


def test_optional_parts_can_be_left_out(inventory: Inventory) -> None:
    """Their groups need not exist."""
    for group in ("autoscaler", "grafana", "jaeger", "logs", "rabbitmq", "valkey"):
        del inventory.hosts[group]
    inventory.everywhere["services"] = "{{ topology_order_services | map('combine', {'egress': ['postgres']}) }}"
    assert inventory.judge("--limit", "app1,data1,edge1,ops1") == (0, "")


def test_missing_groups_and_empty_tiers_are_refused(inventory: Inventory) -> None:
    """Their plays would do nothing, in silence; a group without a host is as good as none."""
    for group in ("etcd", "postgres", "valkey", "rabbitmq", "registry"):
        del inventory.hosts[group]
    for tier in ("edge", "app"):
        inventory.hosts[tier] = {"hosts": {}}
    status, said = inventory.judge("--limit", "ops1")
    assert status
    assert "groups without a host: edge, app, etcd, postgres, valkey, rabbitmq, registry" in said


@pytest.fixture(scope="module")
def refusal(tmp_path_factory: pytest.TempPathFactory) -> str:
    """Return what `freehold validate` reports about an inventory with a mistake of each kind."""
    inventory = Inventory(tmp_path_factory.mktemp("mistakes"))
    inventory.hosts["app"]["hosts"]["app2"]["address"] = inventory.hosts["app"]["hosts"]["app1"]["address"]
    for host in inventory.hosts["data"]["hosts"].values():
        host["zone"] = "a"
    inventory.hosts |= {
        "replica": REPLICA,
        "postgres": {"children": {"data": {}}},
        "prometheus": {"hosts": {"ops2": {}}},
        "etcd": {"hosts": {"data1": {}, "data2": {}}},
    }
    inventory.everywhere |= {
        "topology_tier_networks": NETWORKS,
        "topology_vip": "198.51.100.30",
        "keepalived_router_id": 300,
        "base_ntp_servers": {"pool": "ntp.example.com"},
    }
    status, said = inventory.judge("--limit", "data1,edge1,ops1")
    assert status
    return said


@pytest.mark.parametrize(
    "words",
    [
        pytest.param("address: 192.0.2.65 belongs to more than one host (app1, app2)", id="an address twice"),
        pytest.param("groups: replica1 must also be in postgres", id="a replica without a database"),
        pytest.param("firewalls block its hosts. Missing: replica", id="a tier without a network"),
        pytest.param("ops1 is in the group grafana, but not in prometheus", id="dashboards without metrics"),
        pytest.param("groups['etcd'] has 2 hosts (data1, data2)", id="an even number of etcd hosts"),
        pytest.param("zone: all postgres hosts (data1, data2, data3) are in zone a", id="all data in a zone"),
        pytest.param("(it is 198.51.100.30). Choose a free address there", id="a virtual IP in another network"),
        pytest.param("keepalived_router_id must be between 1 and 255 (it is 300)", id="a value that is not allowed"),
        pytest.param("argument 'base_ntp_servers' is of type dict", id="a wrong type"),
    ],
)
def test_all_mistakes_are_reported_at_once(refusal: str, words: str) -> None:
    """Each with its value."""
    assert words in " ".join(refusal.split())


def test_names_are_refused_only_where_a_part_cannot_use_them(inventory: Inventory) -> None:
    """Each name is tried on hosts of another kind, too: there it works, and an inventory that works stays as it is."""
    for group, old, new in (
        ("data", "data1", "203.0.113.5"),
        ("data", "data2", "DATA_2"),
        ("data", "data3", "app1-shop.example.com"),
        ("app", "app1", "app1.shop.example.com"),
        ("app", "app2", "7"),
        ("ops", "ops1", "ops_1"),
        ("ops", "ops2", "ops2.shop.example.com"),
        ("edge", "edge1", "Edge_1"),
        ("edge", "edge2", "203.0.113.18"),
    ):
        inventory.hosts[group]["hosts"][new] = inventory.hosts[group]["hosts"].pop(old)
    status, said = inventory.judge()
    assert status
    refused = dict(line.split(": ", 1) for line in said.splitlines())
    assert set(refused) == {"app1-shop.example.com", "ops_1"}
    assert "the same name in RabbitMQ" in refused["app1-shop.example.com"]
    assert "underscore" in refused["ops_1"]


def test_the_shops_secrets_are_needed_only_with_the_shop(inventory: Inventory) -> None:
    """An inventory of the first release keeps the shop's stores, also if it runs only services of its own."""
    for name in specs.secrets().keys() - specs.secrets(with_sample=False):
        del inventory.everywhere[name]
    assert "no password for orders_owner, orders" in inventory.judge("-e", '{"services": []}')[1]
    inventory.everywhere["sample_shop_enabled"] = False
    assert inventory.judge() == (0, "")
    inventory.everywhere["services"] = "{{ topology_order_services }}"
    assert "Remove its entries from `services`" in inventory.judge()[1]


def test_a_lab_that_lost_its_secrets_gets_no_new_ones(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Its hosts have the old ones, so `freehold converge` must go on refusing it."""
    (tmp_path / "pki").mkdir()
    monkeypatch.setattr("freehold.state.secrets.file", lambda _: tmp_path / "secrets.yml")
    monkeypatch.setattr(playbooks, "play", lambda *_: None)
    converge.validate("lab")
    assert not (tmp_path / "secrets.yml").exists()
