"""Which stores an inventory has hosts for, but no use (docs/reference/inventory.md#groups)."""

import json
from pathlib import Path

import pytest

from freehold import paths
from freehold.connect import playbooks

BOTH = ["rabbitmq", "valkey"]
HOSTS: dict[str, object] = {"hosts": {"data1": {}}}


@pytest.mark.parametrize(
    ("variables", "groups", "unused"),
    [
        pytest.param({}, {}, BOTH, id="nothing"),
        pytest.param({"valkey_users": [], "rabbitmq_users": []}, {}, BOTH, id="empty lists"),
        pytest.param({"sample_shop_enabled": True}, {}, [], id="the shop"),
        pytest.param({"services": [{"name": "a", "needs": {"valkey": {}}}]}, {}, ["rabbitmq"], id="a need"),
        pytest.param({"services": [{"name": "a", "egress": ["rabbitmq"]}]}, {}, ["valkey"], id="egress"),
        pytest.param({"topology_published": {"rabbitmq": {"port": 5671}}}, {}, ["valkey"], id="a published port"),
        pytest.param({}, {"shard": HOSTS}, ["rabbitmq"], id="added hosts"),
        pytest.param({}, {"valkey": {}}, ["rabbitmq"], id="no hosts"),
        pytest.param({}, {"data": HOSTS | {"vars": {"rabbitmq_vhosts": ["a"]}}}, ["valkey"], id="set for a group"),
        pytest.param({"rabbitmq_vhosts": "{{ [topology_domain ~ 1] | sort }}"}, {}, ["valkey"], id="a role's default"),
    ],
)
def test_any_use_counts(
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    variables: dict[str, object],
    groups: dict[str, object],
    unused: list[str],
) -> None:
    folder = tmp_path / "inventories/mine"
    folder.mkdir(parents=True)
    children = {"app": {"hosts": {"app1": {}}}, "valkey": HOSTS, "rabbitmq": HOSTS} | groups
    inventory = {"all": {"children": children, "vars": {"sample_shop_enabled": False, "services": []} | variables}}
    (folder / "hosts.yml").write_text(json.dumps(inventory))
    (tmp_path / "ansible.cfg").touch()
    monkeypatch.setenv(paths.VARIABLE, str(tmp_path))
    found = playbooks.variables("mine", "app", "topology_unused_stores")["app1"]["topology_unused_stores"]
    assert [store["name"] for store in found] == unused
