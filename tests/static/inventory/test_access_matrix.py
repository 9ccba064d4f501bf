"""The access matrix of the sample shop, whose rights come from variables of several roles."""

import json
import subprocess
import uuid

from freehold.connect import playbooks
from freehold.state import specs
from tests import ROOT
from tests.static.inventory.conftest import Inventory
from tests.unit.host_programs.test_deploy_keys import PUBLIC


def test_rights_follow_from_passwords_and_the_firewall(inventory: Inventory) -> None:
    secrets = {name: uuid.uuid4().hex for name in specs.secrets()}
    settings = {"DB": "postgresql://keycloak:{{ keycloak_database_password }}@host/keycloak"}
    added = [{"name": "report", "settings": settings, "egress": ["postgres"]}, {"name": "locked", "settings": settings}]
    inventory.everywhere |= {
        **secrets,
        "services": "{{ topology_order_services + added }}",
        "added": added,
        "topology_operators": [{"name": "ben", "role": "read", "email": "ben@example.com"}],
        "topology_deploy_keys": [{"name": "ci", "services": ["report"], "public_key": PUBLIC}],
    }
    env = playbooks.environment(ANSIBLE_STDOUT_CALLBACK="ansible.posix.json", FREEHOLD_LAB="inventory-test")
    command = ["ansible-playbook", "-i", str(inventory.write()), "ansible/access.yml"]
    printed = subprocess.run(command, capture_output=True, text=True, check=True, env=env, cwd=ROOT).stdout
    (answer,) = json.loads(printed)["plays"][0]["tasks"][-1]["hosts"].values()

    def rights(kind: str) -> list[str]:
        return ["{who} {name}: {may}".format(**row) for row in answer["msg"] if row["kind"] == kind]

    assert rights("database") == [
        "orders-api orders: read, write",
        "orders-api orders: read, write, change tables (in pre_deploy and run)",
        "orders-worker orders: read, write",
        "report keycloak: read, write, change tables",
    ]
    assert rights("service") + rights("repository") == ["ci report: release", "ci ci-services/report: send images"]
    assert rights("login") == ["orders-api orders-web: log users in"]
    assert rights("page") + rights("host") == ["ben dashboards: Viewer", "ben logs: search", "admin all: root"]
    assert [name for name, secret in secrets.items() if secret in printed] == []
