"""Default quotas follow the disks, and only new ones are compared with the data."""

from typing import Any

import pytest
from ansible_collections.freehold.platform.plugins.filter import default_limits as limits
from ansible_collections.freehold.platform.plugins.filter.default_limits import BUCKET, DATABASE, OBJECTS, QUEUE, VOLUME

QUOTAS = {DATABASE: 100, BUCKET: 50, VOLUME: 70, OBJECTS: 2, QUEUE: 1}
NEEDS = {"databases": [{"name": "wiki"}], "volume_buckets": ["volume-files"], "vhosts": ["jobs"], "clients": ["web"]}
GIVEN = {
    "needs": NEEDS | {"queues": [{"vhost": "jobs"}, {"vhost": "other"}]},
    "databases": [{"name": "keycloak"}, {"name": "large"}],
    "database_quotas": {"large": 0},
    "buckets": [{"name": "plain"}, {"name": "sized", "quota_mb": 9}, {"name": "volume-files"}],
    "max_queues": 100,
    "realm": "freehold",
    "has_sign_up": False,
    "has_ipv6": True,
}


def compared(host: dict[str, Any], applied: dict[str, int], group: str = "postgres", **given: object) -> set[str]:
    defaults = limits.defaults_in_use(QUOTAS, host, [group, "node"])
    found = limits.new_limits(defaults, applied, GIVEN | {"quotas": QUOTAS | host} | given)
    return {"{variable} {kind} {name} {limit}".format(**one) for one in found}


@pytest.mark.parametrize(
    ("smallest", "sizes"),
    [
        ({"disk_mb": 40960}, (10240, 5120, 10240)),
        ({}, (10240, 5120, 10240)),
        ({"disk_mb": "8000"}, (2000, 1000, 2000)),
        ({"disk_mb": 8000, "fleet_volumes": [{"size_mb": 400, "paths": ["/var/lib/swift"]}]}, (2000, 50, 100)),
    ],
)
def test_quotas_follow_the_smallest_disk_of_the_data_hosts(smallest: dict[str, Any], sizes: tuple[int, ...]) -> None:
    hosts = {"a": {"disk_mb": 10**6}, "b": smallest, "reader": {"disk_mb": 10}}
    found = limits.default_quotas({"postgres": [*hosts], "replica": ["reader"]}, hosts)
    assert (found[DATABASE], found[BUCKET], found[VOLUME]) == sizes


def test_all_that_gets_a_default_limit_is_compared_with_it() -> None:
    assert compared({}, {}) == {
        f"{DATABASE} database_mb wiki 100",
        f"{BUCKET} bucket_mb plain 50",
        f"{VOLUME} bucket_mb volume-files 70",
        *(f"{OBJECTS} objects {one}" for one in ("plain 100", "sized 18", "volume-files 140")),
        "keycloak_sign_up sign_up freehold 0",
        "keycloak_operators_second_factor login_flow freehold 0",
    }
    assert compared({}, {}, "rabbitmq") == {
        f"{QUEUE} {one}" for one in ("queue_mb jobs 1", "messages jobs 1024", "queues jobs 101")
    }
    assert compared({}, {}, "edge") == {"topology_ipv6 no_ipv6  0"}


def test_the_line_that_a_refusal_names_ends_it() -> None:
    for group in ("postgres", "rabbitmq", "edge"):
        assert compared({line.split()[0]: 0 for line in compared({}, {}, group)}, {}, group) == set()


def test_an_application_that_keeps_sign_up_open_needs_no_line() -> None:
    assert not [one for one in compared({}, {}, has_sign_up=True) if "sign_up" in one]


def test_a_service_at_a_quota_that_it_has_had_holds_up_no_converge() -> None:
    applied = limits.defaults_in_use(QUOTAS, {}, ["postgres"])
    assert compared({}, applied) == compared({}, applied | {DATABASE: 99}) == set()
    assert compared({}, applied | {DATABASE: 101}) == {f"{DATABASE} database_mb wiki 100"}
