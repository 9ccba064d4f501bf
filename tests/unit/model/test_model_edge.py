"""The edge's filters get limits, published ports and routes from the model."""

from typing import Any

import pytest
from ansible_collections.freehold.platform.plugins.filter.edge import (
    edge_backends,
    edge_limits,
    edge_refusals,
    edge_tcp,
    wafs,
)

from freehold.compose.check.routes import takes
from freehold.model.components import PORTS
from freehold.model.public_names import users_names
from freehold.model.services import read_services, text_problems

WEB: dict[str, Any] = {"name": "web", "image": "registry.example.com/web:1", "routes": [{}]}


def test_a_single_limit_needs_no_list_and_any_spelling_counts() -> None:
    limit = {"max": " 5", "count": "Failed_Logins", "path": "/A//b", "method": "post"}
    (found,) = edge_limits([WEB | {"limits": limit}])["limits"]
    assert [found[key] for key in ("name", "max", "path", "method")] == ["web-1", "5", "/a/b/", "POST"]
    assert found["statuses"] == ["401", "403"]


def test_a_missing_key_hides_no_other_mistake() -> None:
    assert edge_limits([WEB | {"limits": [{"statuses": 401}]}]) == {
        "limits": [],
        "problems": [
            "`max` of limit 1 of web must be from 1 to 999999999 (it is missing)",
            "`statuses` of limit 1 of web must be left out with `count: requests` (it is [401])",
        ],
    }


def test_only_the_roles_of_the_edge_report_its_keys() -> None:
    entry = WEB | {"waf": "blok"}
    message = "`waf.mode` of web must be one of off, report, block (it is blok)"
    assert [one.message for one in read_services([entry])[1]] == wafs([entry])[0]["problems"] == [message]
    assert text_problems(entry) == []


def test_a_service_with_volumes_is_published_from_their_host() -> None:
    entry = {"name": "git", "kind": "tcp", "volumes": ["data:/data"], "publish": {"port": 2222, "allow": "0.0.0.0/0"}}
    assert [one["hosts"] for one in edge_tcp([entry], {}, [], {})["entries"]] == ["volumes"]


def test_the_rules_for_routes_apply_to_all_that_the_edge_serves() -> None:
    page = {"name": "page", "hosts": "pages", "routes": [{"path": "a b"}, {"timeout_ms": 5}]}
    assert edge_refusals([WEB, page], {"app": [], "all": []}, 250) == [
        "services: `routes.path` of page must be the path of a URL, such as /v1/ (it is a b).",
        "services: `hosts` of page must be a group of the inventory: all, app.",
        (
            "services: two routes have the same host, path, end and method, so HAProxy cannot choose between them. "
            "These are all routes:  /   |  /   |  a b  ."
        ),
        (
            "services: `timeout_ms` of a route must be at least haproxy_connect_timeout_ms, 250, or 0 for a stream. "
            "Check the routes of page."
        ),
    ]


def test_explicit_keys_win_over_a_profile() -> None:
    routes = [
        {"profile": "Standard"},
        {"profile": "standard", "timeout_ms": 900},
        {"protocol": "grpc", "port": "90"},
        {},
    ]
    assert [one["name"] for one in edge_backends([WEB | {"kind": "web", "routes": routes}])] == [
        *("web_3600000_1_standard", "web_3600000_1_standard_long", "web_900_1_standard", "web_900_1_standard_long"),
        *("web_3600000_1_90_grpc_standard", "web_2000_1", "web_uploads"),
    ]


@pytest.mark.parametrize(
    ("more", "says"),
    [
        ({"routes": [{"host": "a.*.example.com"}]}, "such as shop.example.com or *.example.com"),
        ({"routes": [{"host": "*"}]}, "such as shop.example.com or *.example.com"),
        ({"routes": [{"port": 0}]}, "from 1 to 65535"),
        ({"routes": [{"protocol": "grpc", "retry_posts": True}]}, "would break the streams"),
        ({"routes": [{"protocol": "grpc", "profile": "strict"}]}, "would break the streams"),
        ({"routes": [{"port": 9000}], "kind": "task"}, "no effect with `kind: task`"),
    ],
)
def test_routes_that_cannot_work_are_refused(more: dict[str, Any], says: str) -> None:
    (message,) = text_problems(WEB | more)
    assert says in message


@pytest.mark.parametrize(
    ("new", "old", "is_taken"),
    [
        ("one.example.com", "*.example.com", True),
        ("*.example.com", "*.Example.com", True),
        ("*.example.com", "one.example.com", False),
        ("*.example.com", "", False),
        ("shop.example.com", "*.example.com", False),
        ("a.b.example.com", "*.example.com", False),
    ],
)
def test_a_name_takes_requests_from_its_wildcard(new: str, old: str, *, is_taken: bool) -> None:
    assert takes({"host": new, "path": "/a"}, {"host": old, "path": "/"}, "shop.example.com") == is_taken


def test_the_ports_of_calls_cannot_be_published() -> None:
    entry = {"name": "git", "kind": "tcp", "publish": {"port": 8445, "allow": "0.0.0.0/0"}}
    assert "another port than 8445" in edge_tcp([entry], {}, [], PORTS)["problems"][0]


def test_a_route_gets_no_certificate_for_a_name_of_the_platform() -> None:
    hosts = ["", "Shop.example.com", "*.example.com", "node1", "192.0.2.1", "etcd.in.test", "*.in.test", "main.test"]
    assert users_names(hosts, "in.test") == ["*.example.com", "main.test", "shop.example.com"]
