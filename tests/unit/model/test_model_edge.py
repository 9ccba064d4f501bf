"""The edge's filters get limits, published ports and routes from the model."""

from __future__ import annotations

from typing import Any

from ansible_collections.freehold.platform.plugins.filter.edge import edge_limits, edge_refusals, edge_tcp, wafs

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
