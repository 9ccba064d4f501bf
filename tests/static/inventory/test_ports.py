"""A changed port in `topology_ports` reaches all that names it."""

from freehold.connect import playbooks
from tests.static.inventory.conftest import Inventory
from tests.static.inventory.test_ssh import named

CHANGED = {"postgres": 5433, "valkey_cache": 7300, "amqps": "5673", "haproxy_peers": 8500, "epmd": 4370}


def test_a_changed_port_reaches_the_firewall_and_the_check_of_certificates(inventory: Inventory) -> None:
    """The inventory lists only some ports, like one from a release that had fewer."""
    inventory.everywhere |= {"topology_ports": CHANGED | {"haproxy_metrics": 8405}, "haproxy_ban_after": 200}
    names = ("topology_all_access", "topology_endpoints", "topology_certificate_ports")
    found = playbooks.variables(named(inventory), "data1", *names)["data1"]
    rows = {row["why"]: row["ports"] for row in found["topology_all_access"]}
    assert rows["replication and Patroni"] == [5433, 8008]
    assert rows["replication and cluster bus"] == [7000, 7001, 7300, 7301, 17000, 17001, 17300, 17301]
    assert rows["publishers and workers"] == found["topology_endpoints"]["rabbitmq"]["ports"] == [5673]
    assert rows["bans"] == [8500]
    assert rows["dashboards and log search"] == [7443]
    assert found["topology_certificate_ports"]["patroni"] == [8008, "postgres:5433"]
    # No role moves epmd, so a firewall that followed would split RabbitMQ's cluster.
    assert 4369 in rows["RabbitMQ's cluster and its command line"]
