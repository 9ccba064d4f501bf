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
