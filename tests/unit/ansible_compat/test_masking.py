"""Ansible masks the values of a vault in its output. Commands still get them, and messages stay readable."""

import json
import os
import subprocess
from pathlib import Path

import pytest
import yaml

from freehold import paths
from freehold.connect import playbooks
from freehold.terminal.progress import CommandError, Phase

SECRETS = {"passphrase": "made-up-only-for-a-test", "debug": "1", "workers": 0, "smtp_password": "pw42"}
NOTES = {"service_secrets": {"web": {"KEY": [{"version": "1", "state": "given", "by": "anna", "base64": "YQ=="}]}}}


@pytest.fixture
def inventory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> str:
    """Return the name of an inventory with a vault, whose host is this machine."""
    (tmp_path / "password").write_text("made up too")
    monkeypatch.setenv("ANSIBLE_VAULT_PASSWORD_FILE", str(tmp_path / "password"))
    monkeypatch.setenv("FREEHOLD_CACHE", str(tmp_path))
    vault = tmp_path / "site/group_vars/all.yml"
    vault.parent.mkdir(parents=True)
    (tmp_path / "site/hosts").write_text("here ansible_connection=local address=192.0.2.11\n")
    encrypt = ["ansible-vault", "encrypt", "--output", str(vault), "-"]
    subprocess.run(encrypt, input=yaml.safe_dump(SECRETS | NOTES), text=True, check=True, capture_output=True)
    return os.path.relpath(tmp_path / "site", paths.project() / "inventories")


def test_a_command_reads_the_values_of_a_vault(inventory: str) -> None:
    assert playbooks.first(inventory, "all", *SECRETS, "address") == SECRETS | {"address": "192.0.2.11"}


def test_a_log_hides_passwords_and_nothing_else(
    inventory: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Also those in a list that a module keeps out of the journal."""
    (tmp_path / "library").mkdir()
    (tmp_path / "library/listed.py").write_text(
        "from ansible.module_utils.basic import AnsibleModule\n"
        "from ansible_collections.freehold.platform.plugins.module_utils.hidden import hide_only_passwords\n"
        "module = AnsibleModule({'users': {'type': 'list', 'no_log': True}})\n"
        "hide_only_passwords(module)\n"
        "module.exit_json()\n"
    )
    users = [{"host": "{{ address }}", "password": "of-a-module"}]
    tasks = [
        {"listed": {"users": users}},
        {"name": "Break", "fail": {"msg": "{{ address }} {{ passphrase }} of-a-module"}},
    ]
    (tmp_path / "play.yml").write_text(yaml.safe_dump([{"hosts": "all", "tasks": tasks}]))
    monkeypatch.setattr(playbooks, "playbook", lambda _: str(tmp_path / "play.yml"))
    with pytest.raises(CommandError, match=r"^here: Break\n192.0.2.11 \$REDACTED\$ \$REDACTED\$\n"):
        playbooks.run("play", inventory, Phase("site"), tmp_path / "log")
    assert "ok=1 " in (tmp_path / "log").read_text()


def test_the_reason_of_a_failure_hides_passwords(
    inventory: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Commands print it."""
    tasks = [{"fail": {"msg": "{{ address }} {{ passphrase }}"}}]
    (tmp_path / "play.yml").write_text(yaml.safe_dump([{"hosts": "all", "tasks": tasks}]))
    monkeypatch.setattr(playbooks, "playbook", lambda _: str(tmp_path / "play.yml"))
    assert playbooks.answers(inventory, "all", "play")["here"]["msg"] == "192.0.2.11 $REDACTED$"


def test_a_short_password_is_masked_but_not_who_has_set_a_secret(
    inventory: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    tasks = [{"name": "Break", "fail": {"msg": "/home/anna was given {{ smtp_password }} 1 time"}}]
    (tmp_path / "play.yml").write_text(yaml.safe_dump([{"hosts": "all", "tasks": tasks}]))
    monkeypatch.setattr(playbooks, "playbook", lambda _: str(tmp_path / "play.yml"))
    with pytest.raises(CommandError, match=r"/home/anna was given \$REDACTED\$ 1 time"):
        playbooks.run("play", inventory, Phase("site"), tmp_path / "log")
    assert "pw42" not in (tmp_path / "log").read_text()


def test_the_list_of_an_inventory_has_its_addresses(inventory: str, tmp_path: Path) -> None:
    (tmp_path / "site/added.yml").write_text("plugin: freehold.platform.added_hosts\n")
    command = ["ansible-inventory", "-i", f"inventories/{inventory}", "--host", "here"]
    printed = subprocess.run(command, text=True, check=True, capture_output=True, cwd=paths.project())
    assert json.loads(printed.stdout)["address"] == "192.0.2.11"
