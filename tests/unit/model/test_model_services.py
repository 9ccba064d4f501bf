"""An entry of `services` as the model reads it. tests/static/inventory/refusals.yml has a case for each rule."""

import json
from typing import Any

import jsonschema
import pytest
import yaml
from ansible_collections.freehold.platform.plugins.filter.services import complete_services, shape_problems

from freehold.dev.service_docs import SCHEMA
from freehold.model.needs import KINDS
from freehold.model.services import read_services, refusals, text_problems
from tests import ROOT
from tests.support.texts import ENTRIES

SHOP: dict[str, Any] = {"name": "shop", "image": "registry.example.com/shop:1", "number": 7}
GROUPS = {"app": ["a", "b"], "volumes": ["a"]}


@pytest.mark.parametrize(
    ("keys", "expected"),
    [
        ({}, {"kind": "worker", "hosts": "app", "deploy_on_change": True, "task": {}, "scaling": {}}),
        ({"routes": [{}]}, {"kind": "web", "routes": [{"path": "/"}]}),
        ({"routes": [{}], "kind": "worker"}, {"kind": "worker"}),
        ({"kind": "tcp", "publish": {"port": 81, "allow": "192.0.2.1"}}, {"kind": "web", "is_tcp": True}),
        ({"volumes": ["data:/data"]}, {"hosts": "volumes"}),
        ({"image": f"shop@sha256:{'0' * 64}"}, {"deploy_on_change": False}),
        ({"egress": ["names"], "needs": {"postgres": None}}, {"egress": ["names", "postgres"]}),
        ({"port": "80", "routes": [{"exact": "no"}]}, {"port": 80, "routes": [{"path": "/", "exact": False}]}),
        ({"kind": "task", "task": {"cron": "@daily"}}, {"kind": "worker", "replicas": 0, "health": "/ready"}),
        ({"kind": "task", "routes": [{}]}, {"kind": "web", "routes": [{"path": "/", "timeout_ms": 45000}]}),
    ],
)
def test_defaults_follow_from_other_keys(keys: dict[str, object], expected: dict[str, object]) -> None:
    assert read_services([SHOP | keys])[1] == []
    (entry,) = complete_services([SHOP | keys], {})
    assert {key: entry[key] for key in expected} == expected


def test_values_that_units_already_have_stay_as_written() -> None:
    """Another spelling would restart the replicas."""
    written = {"command": ["find", "-mtime", 7, "-exec", "rm", {}, None, "+"], "memory_mb": 512.0, "cpus": 2}
    (entry,) = complete_services([SHOP | written], {})
    assert json.dumps([entry[key] for key in written]) == json.dumps(list(written.values()))


def test_one_run_shows_the_mistakes_of_all_entries() -> None:
    schedule = {"name": "report", "cron": "never", "command": [], "timezone": "Mars"}
    entries = [SHOP | {"health": "up", "replicas": 10}, SHOP | {"name": "jobs", "schedules": [schedule]}, "blog"]
    single, numbers, _, replicas = refusals(entries, GROUPS, [])
    for start in ("`health` of shop", "`cron` of the", "`command` of the", "`timezone` of the", "each entry must be"):
        assert start in single
    assert numbers.startswith("numbers must be unique (they are 7, 7)")
    assert replicas.startswith("`replicas` of shop must be between 0 and 9 (it is 10)")


def test_no_message_shows_a_setting_or_a_command() -> None:
    problems = text_problems(SHOP | {"settings": {"KEY": "hidden\n"}, "pre_deploy": ["hidden", ";"]})
    assert len(problems) == 2
    assert "hidden" not in "".join(problems + text_problems(SHOP | {"settings": ["KEY=hidden"]}))


def test_only_validation_refuses_an_unknown_key() -> None:
    """Inventories that run site.yml by itself can have keys for their own playbooks."""
    entry = SHOP | {"team": "sales", "needs": {kind: {} for kind in KINDS}}
    assert [text.rpartition("(")[2] for text in shape_problems([entry])] == ["it has team)."]
    assert refusals([SHOP | {"team": "sales"}], GROUPS, []) == []
    assert complete_services([entry], {})[0]["team"] == "sales"


def test_the_schema_accepts_valid_entries_and_templates_and_shows_mistakes() -> None:
    validator = jsonschema.Draft7Validator(json.loads(SCHEMA.read_bytes()))
    shop = yaml.safe_load((ROOT / "app/platform.yml").read_bytes())["topology_order_services"]
    validator.validate({"services": [*shop, *(SHOP | one for one in ENTRIES), "{{ hello }}"], "other": 1})
    mistakes = {"replica": 2, "port": "eighty", "kind": "cron", "needs": {"mysql": {}}, "task": {"warm": 99}}
    for key, wrong in mistakes.items():
        assert not validator.is_valid({"services": [SHOP | {key: wrong}]}), key


@pytest.mark.parametrize("empty", [[], "", False, None])
def test_a_task_with_a_queue_may_have_any_empty_value_for_rabbitmq(empty: object) -> None:
    entry = {"name": "a", "image": "a", "kind": "task", "task": {"queue": "jobs"}}
    assert read_services([entry | {"needs": {"rabbitmq": empty}}])[1] == []
