"""An inventory with a removed name is refused, and the message has the step."""

import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from freehold import paths
from freehold.connect import playbooks
from freehold.operations.init import project
from tests import ROOT
from tests.static.inventory.conftest import Inventory

GROUP = "Rename the group loki to logs"
# No test may reach a host.
OFFLINE = {"ANSIBLE_SSH_EXECUTABLE": "/bin/false"}


@pytest.mark.parametrize("playbook", ["validate", "site"])
def test_playbooks_stop_at_their_first_task(inventory: Inventory, playbook: str) -> None:
    """The variable is that of one group only."""
    inventory.hosts["loki"] = inventory.hosts.pop("logs")
    inventory.group_variables["ops"] |= {"loki_retention_days": 90, "loki_token": "of the user's own service"}
    command = ["ansible-playbook", "-i", str(inventory.write()), f"ansible/{playbook}.yml"]
    env = playbooks.environment(**OFFLINE)
    done = subprocess.run(command, capture_output=True, text=True, check=False, env=env, cwd=ROOT)
    assert done.returncode
    assert done.stdout.count("TASK [") == 1, done.stdout
    assert GROUP in done.stdout
    assert "Rename the variable loki_retention_days to victorialogs_retention_days." in done.stdout
    assert "variable loki_token" not in done.stdout


@pytest.mark.parametrize(
    ("file", "text", "earlier", "step"),
    [
        ("hosts.yml", "    logs:", "    loki:", GROUP),
        ("scaled.yml", "freehold.platform.", "", "scaled.yml: write `plugin: freehold.platform.added_hosts`."),
    ],
)
def test_a_command_without_a_playbook_refuses_it_too(
    tmp_path: Path, file: str, text: str, earlier: str, step: str
) -> None:
    """`logs` would otherwise search only what the journals still have."""
    folder = shutil.copytree(ROOT / "inventories/example", tmp_path / "inventories/live")
    (tmp_path / "ansible.cfg").write_text(project.settings(), "utf-8")
    (folder / file).write_text((folder / file).read_text("utf-8").replace(text, earlier), "utf-8")
    with (folder / "group_vars/all/main.yml").open("a", encoding="utf-8") as variables:
        variables.write("ansible_ssh_common_args: -o ProxyCommand=false\n")
    command = [sys.executable, "-m", "freehold", "logs", "etcd", "--inventory", "live"]
    env = playbooks.environment(**OFFLINE, **{paths.VARIABLE: str(tmp_path)})
    done = subprocess.run(command, capture_output=True, text=True, check=False, env=env, cwd=tmp_path)
    assert done.returncode == 1
    assert step in done.stderr
