"""The access matrix as security groups, and the places of hosts on AWS."""

import pytest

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


def test_runners_reach_only_ssh_and_no_network_stands_twice() -> None:
    """AWS refuses a rule that it has already, and one without a source."""
    access, office, runner = [{"from": ["controller"], "to": "all", "ports": [22]}], "192.0.2.1/32", "192.0.2.9/32"
    ssh = {"proto": "tcp", "ports": ["22"]}
    found = aws.security_rules(access, "app", {}, [office], "x", logins=[office, runner])
    assert found == [ssh | {"cidr_ip": [office]}, ssh | {"cidr_ip": [runner]}]
    assert aws.security_rules(access, "app", {}, [], "x", logins=[runner]) == [ssh | {"cidr_ip": [runner]}]


SHARED = {tier: ["node1"] for tier in ("edge", "data", "ops", "postgres", "logs")} | {"app": ["node1", "app-1"]}


def test_a_host_of_several_tiers_opens_no_port_on_other_app_hosts() -> None:
    """Each row is in one of its groups."""
    ports = {"edge": 443, "app": 8443, "postgres": 6432, "logs": 9428}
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


@pytest.mark.parametrize(
    ("changes", "said"),
    [
        ({}, ""),
        ({"zone": "d"}, "zone must be one of a (it is 'd')"),
        ({"address": "here"}, "address must be an IPv4 address in fleet_aws_network (it is 'here')"),
        ({"address": "10.40.0.10"}, "address must be in 10.40.0.0/16, outside the networks of the tiers"),
        ({"address": "10.40.112.2"}, "address must be from 10.40.112.4 to 10.40.112.14"),
        ({"address": "10.40.113.10"}, "topology_controller_networks must have 10.40.113.10/32"),
    ],
)
def test_the_controller_has_a_subnet_of_its_own_that_the_hosts_accept(changes: dict[str, str], said: str) -> None:
    controller = {"zone": "a", "address": "10.40.112.10"} | changes
    places, networks = {"a": "eu-central-1a"}, {"edge": ["10.40.0.0/20"]}
    problem = aws.controller_problem(controller, places, "10.40.0.0/16", networks, ["10.40.112.0/28"])
    assert problem.startswith(said) if said else problem == ""
    assert aws.subnets(networks, places, controller)[0]["tier"] == "edge"
