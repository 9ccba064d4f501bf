"""Ansible decrypts the entries of Compose projects, and their values reach only private files."""

import json
import shutil
import subprocess
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.freehold.platform.plugins.filter.service_files import service_files, without_contents

from freehold.compose import record
from freehold.compose.inventory import Inventory
from freehold.compose.plan import make
from freehold.compose.read import document
from freehold.connect import playbooks
from freehold.deploy import validation
from freehold.errors import UserError
from freehold.inventory import resolved
from freehold.inventory.vault import Vault
from freehold.operations.services.service_secrets import Named
from freehold.state import secrets
from freehold.state.compose_entries import KEY
from freehold_agent.host import container_disk
from tests import ROOT
from tests.static.inventory.test_reading_commands import name  # noqa: F401  (a fixture)

TEXT = "hunter2 {{ 6 * 7 }} {% $HOME %n"
WIKI: dict[str, Any] = {
    "name": "wiki-web",
    "image": "registry.example.com/wiki:1",
    "confinement": "standard",
    "settings": {"A": TEXT},
    "entrypoint": ["run", TEXT],
    "command": ["", f"{TEXT}\n"],
    "pre_deploy": [TEXT],
    "schedules": [{"name": "daily", "cron": "0 1 * * *", "command": [TEXT]}],
    "files": [{"path": "/run/variables/B", "variable": "B", "content": TEXT}],
    "needs": {"postgres": {"init": [{"name": "a.sql", "content": TEXT}]}},
}


@pytest.fixture
def inventory(name: str) -> str:  # noqa: F811
    """Return an inventory with an encrypted vault and the project wiki."""
    with record.changed(record.file_of(name), "wiki", [WIKI], {}):
        return name


def test_hosts_get_the_values_only_in_private_files(inventory: str, tmp_path: Path) -> None:
    resolved.services(inventory)
    assert not [file for file in tmp_path.rglob("*") if file.is_file() and b"hunter2" in file.read_bytes()]
    service: dict[str, Any] = playbooks.services(inventory)["wiki-web"] | {"gateway": "192.0.2.1", "least": 1}
    assert (service["settings"], service["needs"]["postgres"]["init"][0]["content"]) == ({"A": TEXT}, TEXT)
    # Modules write this to the journal, and units are made of it.
    assert "hunter2" not in str(without_contents(service))
    images = {"wiki-web": "wiki@1"}
    written = {Path(one["dest"]).name: one for one in service_files([service], images, images, {}, "")["files"]}
    assert [file for file, one in written.items() if "hunter2" in one.get("content", "")] == ["settings.env"]
    assert all(
        (written[file]["mode"], written[file]["secret"]) == ("0600", True) for file in ("settings.env", "files.json")
    )

    words = [*service["entrypoint"], *service["command"], *service["pre_deploy"], *service["schedules"][0]["command"]]
    container = {"process": {"args": ["init", *words]}}
    container_disk.set_words(container, json.loads(written["files.json"]["content"])["files"])
    assert container["process"]["args"] == ["init", "run", TEXT, "", f"{TEXT}\n", TEXT, TEXT]


def test_a_plan_does_not_open_the_vault_itself(inventory: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    Vault(inventory).change({"other": "change"})
    run, programs = subprocess.run, list[str]()
    monkeypatch.setattr(subprocess, "run", lambda words, **more: programs.append(words[0]) or run(words, **more))  # type: ignore[func-returns-value]
    assert (known := Inventory.read(inventory)).projects == {"wiki": [WIKI]}
    (file := tmp_path / "app/compose.yaml").parent.mkdir()
    file.write_text("services: {web: {image: app, command: [run, '{{ a }}'], environment: {A: '{needs.a.b}'}}}")
    assert validation.problems(inventory, make(document.read([file], {}, known), known)) == []
    assert [one for one in programs if one.startswith("ansible")] == ["ansible-playbook"] * 2


def test_secrets_set_refuses_a_variable_of_the_file(inventory: str) -> None:
    with pytest.raises(UserError, match="wiki-web gets B from its Compose file"):
        Named(inventory, "wiki-web", "B").set()


def test_another_key_fails_the_playbook(inventory: str) -> None:
    Vault(inventory).change({KEY: "made-up-too"})
    with pytest.raises(playbooks.InventoryError, match=f"{KEY} of the vault does not decrypt"):
        playbooks.services(inventory)


def test_a_lab_needs_no_vault_password(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    shutil.copytree(
        ROOT / "inventories/lab", tmp_path / "inventories/lab", ignore=shutil.ignore_patterns("compose.yml")
    )
    shutil.copy(ROOT / "ansible.cfg", tmp_path)
    for folder in ("ansible", "roles"):
        (tmp_path / folder).symlink_to(ROOT / folder)
    monkeypatch.setenv("FREEHOLD_PROJECT", str(tmp_path))
    for lab in ("other", "own"):
        monkeypatch.setenv("FREEHOLD_LAB", lab)
        secrets.generate_for_new_lab("lab")
        with record.changed(file := record.file_of("lab"), lab, [WIKI | {"name": f"{lab}-web"}], {}):
            assert "hunter2" not in file.read_text()
    found = playbooks.services("lab")
    assert (found["own-web"]["settings"], "other-web" in found) == ({"A": TEXT}, False)
