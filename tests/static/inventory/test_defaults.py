"""There is one set of defaults, in the roles, and it is the safe one."""

import json
from typing import Any

import yaml

from tests import ROOT
from tests.static.inventory.conftest import Inventory, run_playbook

SAFE = {
    "base_automatic_updates": "daily",
    "firewall_new_connections_per_source": 200,
    "haproxy_failed_logins_per_source": 60,
    "haproxy_ban_after": 200,
    "haproxy_prefer_local": True,
    "haproxy_max_wait_ms": 150,
    "haproxy_logged_per_second": 20,
    "haproxy_acme_routes": True,
    "keycloak_sign_up": False,
    "keycloak_operators_second_factor": True,
    "keycloak_own_audiences": True,
    "patroni_max_connections": 500,
    "patroni_synchronous_strict": True,
    "patroni_default_quota_mb": 20000,
    "swift_default_quota_mb": 10000,
    "swift_volume_quota_mb": 20000,
    "swift_objects_per_mb": 64,
    "swift_deleted_days": 14,
    "rabbitmq_queue_quota_mb": 128,
    "topology_ipv6": True,
    "topology_ssh_from_anywhere": True,
}


def effective(inventory: Inventory, *expressions: str) -> dict[str, Any]:
    """Return values as the roles see them."""
    result, play = inventory.folder / "result.json", inventory.folder / "play.yml"
    roles = sorted({name.partition("_")[0] for name in SAFE} - {"topology"})
    tasks: list[object] = [{"import_role": {"name": role, "tasks_from": "preflight"}, "when": False} for role in roles]
    tasks += [{"copy": {"content": {one: f"{{{{ {one} }}}}" for one in expressions}, "dest": str(result)}}]
    play.write_text(yaml.safe_dump([{"hosts": "data1", "connection": "local", "gather_facts": False, "tasks": tasks}]))
    assert run_playbook(str(play), inventory.write()) == (0, {})
    return dict(json.loads(result.read_text()))


def test_no_inventory_has_a_line_for_safety_or_speed() -> None:
    files = ROOT.glob("inventories/*/group_vars/**/*.yml")
    assert [(file, name) for file in files for name in yaml.safe_load(file.read_bytes()) if name in SAFE] == []


def test_rented_servers_need_no_line(inventory: Inventory) -> None:
    for name in ("fleet_provider", "topology_controller_networks", "topology_tier_networks"):
        del inventory.everywhere[name]
    inventory.everywhere["sample_shop_enabled"] = False
    inventory.group_variables["data"] = {"memory_mb": 4096, "disk_mb": 80000}
    more = {
        "__patroni_dynamic.synchronous_mode_strict": True,
        "topology_tier_networks == topology_own_addresses": True,
        # Before the first service needs it.
        "topology_all_access | selectattr('why', 'eq', 'databases without a login') | length": 1,
    }
    assert effective(inventory, *SAFE, *more) == SAFE | more


def test_defaults_follow_what_an_inventory_has(inventory: Inventory) -> None:
    """Here the sample shop, networks of its controller, a private site, and one data host."""
    del inventory.everywhere["fleet_provider"]
    inventory.everywhere["topology_vip"] = "10.1.0.30"
    inventory.hosts["postgres"] = {"hosts": {"data1": {}}}
    closed = ("topology_ssh_from_anywhere", "topology_ipv6", "haproxy_acme_routes", "patroni_synchronous_strict")
    expected = {"keycloak_sign_up": True} | dict.fromkeys(closed, False)
    assert effective(inventory, *expected) == expected


def test_a_private_name_does_not_silently_lose_the_certificate_of_an_own_authority(inventory: Inventory) -> None:
    service = {"name": "web", "number": 9, "image": "example.com/web:1", "port": 80, "routes": [{"host": "a.internal"}]}
    inventory.everywhere |= {"services": [service], "topology_is_public": True, "topology_url": "https://example.com"}
    inventory.everywhere |= {"haproxy_acme": True, "haproxy_acme_directory": "https://ca.example.com/directory"}
    assert "Add `haproxy_acme_routes: false`" in inventory.judge("--limit=edge1")[1]
    inventory.everywhere["haproxy_acme_routes"] = False
    assert inventory.judge("--limit=edge1") == (0, "")
