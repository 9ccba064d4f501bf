"""Every role refuses what it cannot live with, before any change, in words that name the variable. One run, no host."""

import json
import subprocess
from pathlib import Path
from typing import Any

import pytest
import yaml

from freehold.connect import playbooks
from freehold.state import specs
from tests import ROOT
from tests.static.inventory.conftest import Inventory

CASES: dict[str, list[dict[str, Any]]] = yaml.safe_load(Path(__file__).with_name("refusals.yml").read_text())
NAMES = [f"{role} {number}" for role, cases in CASES.items() for number in range(len(cases))]
# Where a role's rules look at their own host, it is one that has the role.
HOSTS = {
    "app1": ["host_proxy", "podman", "service"],
    "edge1": ["haproxy", "keepalived", "waf", "edge_cache", "edge_dns", "edge_bgp"],
    "ops1": [
        "registry",
        "prometheus",
        "alertmanager",
        "jaeger",
        "victorialogs",
        "oauth2_proxy",
        "openbao",
        "grafana",
        "autoscaler",
    ],
}
FACTS = {
    "distribution": "Debian",
    "distribution_major_version": "13",
    "distribution_version": "13.1",
    "memtotal_mb": 100000,
    "mounts": [],
    "virtualization_type": "container",
    "virtualization_role": "guest",
}


def _check(name: str, role: str, case: dict[str, Any]) -> dict[str, Any]:
    """Return the role of a case, and the variables that differ from those of the lab."""
    variables = {**case.get("vars", {}), "ansible_facts": FACTS | case.get("facts", {})}
    if change := case.get("change"):
        services = specs.read(ROOT / "roles/sample_shop").defaults["topology_order_services"]
        variables["services"] = [{**services[0], **change}, *services[1:]]
    return {"name": name, "role": role, "variables": variables}


@pytest.fixture(scope="module")
def answers(tmp_path_factory: pytest.TempPathFactory) -> dict[str, str]:
    """Return what was answered in each case that was refused."""
    folder = tmp_path_factory.mktemp("refusals")
    checks: dict[str, list[dict[str, Any]]] = {}
    for role, cases in CASES.items():
        host = next((host for host, roles in HOSTS.items() if role in roles), "data1")
        checks.setdefault(host, []).extend(_check(f"{role} {number}", role, case) for number, case in enumerate(cases))
    task = {
        "freehold.platform.preflight": {
            "roles": ["{{ checks[inventory_hostname][item].role }}"],
            "variables": "{{ checks[inventory_hostname][item].variables }}",
        },
        "loop": "{{ range(checks[inventory_hostname] | length) | list }}",
    }
    play = {
        "hosts": list(checks),
        "connection": "local",
        "gather_facts": False,
        "vars": {"checks": checks},
        "tasks": [task],
    }
    (folder / "play.yml").write_text(yaml.safe_dump([play]))
    env = playbooks.environment(ANSIBLE_STDOUT_CALLBACK="ansible.posix.json", ANSIBLE_LOAD_CALLBACK_PLUGINS="1")
    printed = subprocess.run(
        ["ansible-playbook", "-i", str(Inventory(folder).write()), str(folder / "play.yml")],
        capture_output=True,
        text=True,
        check=False,
        env=env,
        cwd=ROOT,
    )
    try:
        tasks = json.loads(printed.stdout)["plays"][0]["tasks"]
    except json.JSONDecodeError:
        pytest.fail(printed.stdout + printed.stderr)
    return {
        checks[host][result["item"]]["name"]: result["msg"]
        for task in tasks
        for host, found in task["hosts"].items()
        for result in found["results"]
        if "exception" in result  # callbacks do not get `failed` of an item
    }


@pytest.mark.parametrize("name", NAMES)
def test_it_is_refused(answers: dict[str, str], name: str) -> None:
    """It is, and the message has the variable, its value and what would be right."""
    role, number = name.split()
    assert name in answers, "was accepted"
    for words in CASES[role][int(number)]["says"]:
        assert words in " ".join(answers[name].split())


PREFLIGHTS = {path.parts[-3]: path for path in ROOT.glob("roles/*/tasks/preflight.yml")}


def test_every_role_with_rules_has_a_case() -> None:
    """A role without a case would be left out of this test."""
    assert PREFLIGHTS.keys() - CASES.keys() == set()


@pytest.mark.parametrize("role", PREFLIGHTS)
def test_the_preflight_of_a_role_checks_the_list_of_its_rules(role: str) -> None:
    """validate.yml and this test read the list and not the tasks."""
    tasks = yaml.safe_load(PREFLIGHTS[role].read_text())
    assert [task.get("freehold.platform.preflight") for task in tasks] == [{"rules": f"{{{{ __{role}_rules }}}}"}]
