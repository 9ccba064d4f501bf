"""The access matrix as security groups, and the places of hosts on AWS."""

from __future__ import annotations

from tests.support import plugins

aws = plugins.load("filter/aws")


def test_neighbouring_ports_are_one_rule_and_no_other_port_opens() -> None:
    access = [
        {"from": ["app", "controller"], "to": "data", "ports": [7001, 7000, 7003, "17201-17400"]},
        {"from": ["app"], "to": "data", "ports": ["17401-17600", 17300]},
        {"from": ["data"], "to": "data", "ports": [], "protocol": "vrrp"},
    ]
    rules = aws.security_rules(access, "data", {}, ["192.0.2.1/32", "192.0.2.9/32"], "x")
    assert rules[0] == {"proto": "tcp", "ports": ["7000-7001", "7003", "17201-17600"], "group_name": "x-app"}
    assert aws.rule_count(rules) == 3 + 2 * 3 + 1


SHARED = {tier: ["node1"] for tier in ("edge", "data", "ops", "postgres", "loki")} | {"app": ["node1", "app-1"]}


def test_a_host_of_several_tiers_opens_no_port_on_other_app_hosts() -> None:
    """Each row is in one of its groups."""
    ports = {"edge": 443, "app": 8443, "postgres": 6432, "loki": 9428}
    access = [{"from": ["any"], "to": to, "ports": [port]} for to, port in ports.items()]
    opened = {
        tier: [port for rule in aws.security_rules(access, tier, SHARED, [], "x") for port in rule["ports"]]
        for tier in ("edge", "app", "data", "ops")
    }
    assert opened == {"edge": ["443"], "app": ["8443"], "data": ["6432"], "ops": ["9428"]}


def test_a_host_of_several_tiers_must_be_in_all_their_networks_and_not_belong_to_the_group() -> None:
    networks = {"edge": ["10.0.0.0/24"], "app": ["10.0.1.0/24", "10.0.0.0/24"], "ops": ["10.0.0.0/24"]}
    addresses = {"node1": "10.0.0.17", "app-1": "10.0.1.9"}
    assert aws.wrongly_shared(networks, addresses, SHARED) == [
        "topology_tier_networks.data must have a network with 10.0.0.17, the address of node1"
    ]
    assert aws.wrongly_shared(networks, addresses, {"app": ["node1"], "ops": ["node1"]}) == [
        "node1 must be in the group edge too, or in app alone (it is in app, ops)"
    ]
