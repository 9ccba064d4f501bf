"""Prometheus learns which services have no replicas on purpose, so that ServiceDown does not report them."""

import subprocess
from pathlib import Path

import yaml

from freehold import prerequisites
from freehold.terminal.progress import Phase
from tests import ROOT
from tests.static.inventory.conftest import Inventory, run_playbook

SCALING = {"min": 1, "max": 2, "metrics": [{"name": "cpu", "target": 0.7}]}
SERVICES: dict[str, dict[str, object]] = {
    "no": {"replicas": 0},
    "usual": {},
    "scaled": {"replicas": 0, "scaling": SCALING},
}


def test_only_services_with_a_fixed_number_of_zero_are_named(tmp_path: Path) -> None:
    inventory, rules = Inventory(tmp_path), tmp_path / "scaling.yml"
    entries = [{"name": name, "image": "", "port": 80, "routes": [{}], **more} for name, more in SERVICES.items()]
    inventory.everywhere |= {"sample_shop_enabled": False, "services": entries}
    play = {
        "hosts": "ops1",
        "connection": "local",
        "gather_facts": False,
        "roles": ["topology"],
        "vars_files": [f"{ROOT}/roles/prometheus/vars/main.yml"],
        "tasks": [{"template": {"src": f"{ROOT}/roles/prometheus/templates/scaling.yml.j2", "dest": str(rules)}}],
    }
    (tmp_path / "play.yml").write_text(yaml.safe_dump([play]))
    assert run_playbook(str(tmp_path / "play.yml"), inventory.write()) == (0, {})
    promtool = prerequisites.unpack("promtool", Phase("promtool"), tmp_path / "unpack.log")
    subprocess.run([promtool, "check", "rules", rules], check=True)
    found = [rule for group in yaml.safe_load(rules.read_text())["groups"] for rule in group["rules"]]
    assert [rule["labels"] for rule in found if rule["record"] == "service:without_replicas"] == [{"service": "no"}]
