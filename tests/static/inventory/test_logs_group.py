"""The hosts that store logs are in the group `loki`. The templates also call it `logs`."""

import re
import subprocess

import pytest

from freehold.connect import playbooks
from tests import ROOT
from tests.static.inventory.conftest import Inventory

OPS: dict[str, object] = {"children": {"ops": {}}}
APP: dict[str, object] = {"hosts": {"app1": {}}}
NEW: dict[str, object] = {"logs": OPS, "loki": OPS}


def with_groups(inventory: Inventory, groups: dict[str, object]) -> None:
    del inventory.hosts["logs"], inventory.hosts["loki"]
    inventory.hosts |= groups


@pytest.mark.parametrize(
    ("groups", "stores"),
    [
        (NEW, ["ops1", "ops2"]),
        ({"loki": OPS, "logs": APP}, ["ops1", "ops2"]),
        ({"logs": APP}, []),
    ],
    ids=["new", "old, with a group logs of its own", "old, with only a group logs of its own"],
)
def test_site_installs_victorialogs_there(inventory: Inventory, groups: dict[str, object], stores: list[str]) -> None:
    with_groups(inventory, groups)
    command = ["ansible-playbook", "-i", str(inventory.write()), "--list-hosts", "ansible/site.yml"]
    printed = subprocess.run(command, capture_output=True, text=True, check=True, env=playbooks.environment(), cwd=ROOT)

    def hosts(play: str) -> list[str]:
        listed = printed.stdout.partition(play)[2].partition("\n\n")[0]
        return sorted(re.findall(r"^ +(\w+)$", listed, re.MULTILINE))

    assert hosts("Configure VictoriaLogs") == stores
    assert hosts("the host proxy on the ops hosts") == ["ops1", "ops2"]
    assert hosts("the host proxy on the remaining app hosts") == ["app1", "app2"]


@pytest.mark.parametrize("groups", [NEW, {"loki": OPS}], ids=["new", "old"])
def test_validate_checks_its_rules_there(inventory: Inventory, groups: dict[str, object]) -> None:
    with_groups(inventory, groups)
    inventory.everywhere["victorialogs_retention_days"] = 0
    status, said = inventory.judge("--limit", "app1,ops1")
    assert status != 0
    assert re.findall(r"(\w+): victorialogs_retention_days", said) == ["ops1"]
