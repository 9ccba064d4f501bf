"""Commands that only read or open a session start no playbook while the inventory stays the same."""

import os
import shutil
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
import yaml

from freehold import cli, paths
from freehold.compose import record
from freehold.connect import playbooks
from freehold.errors import UserError
from freehold.inventory.vault import Vault
from freehold.model.needs.bucket import bucket_keys
from freehold.model.passwords import needs_password
from freehold.operations.monitoring import go_live
from freehold.operations.security import access
from freehold.operations.services import buckets
from freehold.operations.services.databases import Database
from freehold.paths import PASSWORD_FILE
from freehold.sample import token
from freehold.state import specs
from freehold.state.secret_versions import GIVEN, Secret
from tests import ROOT

HIDDEN = "made-up-only-for-a-test"
READING = (
    *("status", "status blog", "status --go-live", "logs blog", "history", "backups", "access", "bans", "waf", "cost"),
    *("bucket blog", "token", "orders", "secrets list", "secrets show blog KEY"),
    *("ssh node1", "shell blog", "run blog", "psql blog"),
)
BLOG = {"name": "blog", "image": "registry.example.com/blog:1", "needs": {"postgres": {}, "bucket": {}}}


@pytest.fixture
def name(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> str:
    """Return the name of an inventory with an encrypted vault. Its hosts do not answer, and nothing is sent."""
    folder = tmp_path / "inventories/shop"
    shutil.copytree(ROOT / "inventories/example", folder)
    (tmp_path / ".state/shop").mkdir(parents=True)
    (tmp_path / "password").write_text("open")
    (tmp_path / "ssh").write_text("#!/bin/sh\nexit 255\n")
    (tmp_path / "ssh").chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{Path(sys.executable).parent}:{os.environ['PATH']}")
    monkeypatch.setenv(PASSWORD_FILE, str(tmp_path / "password"))
    monkeypatch.setattr(os, "execvp", lambda *_: None)
    monkeypatch.setattr(go_live, "refusal", lambda *_: "")
    monkeypatch.setattr(token, "request", lambda _issuer, _authority, _client, secret, _proxy: secret)
    settings = {"services": [BLOG], "topology_service_images": {"orders": f"orders@sha256:{'0' * 64}"}}
    (folder / "group_vars/all/services.yml").write_text(yaml.safe_dump(settings))
    stored = {"blog": {"KEY": [Secret(1, GIVEN, "", "", HIDDEN).stored()]}}
    vault = folder / "group_vars/all/vault.yml"
    vault.write_text(yaml.safe_dump(dict.fromkeys(specs.secrets(), HIDDEN) | {"service_secrets": stored}))
    subprocess.run(["ansible-vault", "encrypt", vault], check=True, capture_output=True, env=playbooks.environment())
    return os.path.relpath(folder, paths.project() / "inventories")


@pytest.fixture
def started(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """Return a list that gets each playbook and each single module that Ansible runs."""
    found: list[str] = []
    start: Callable[..., None] = subprocess.Popen.__init__

    def noting(self: object, words: list[str], *more: Any, **options: Any) -> None:  # noqa: ANN401
        found.extend([words[-1]] * (Path(words[0]).name in ("ansible", "ansible-playbook", "ansible-inventory")))
        start(self, words, *more, **options)

    monkeypatch.setattr(subprocess.Popen, "__init__", noting)
    return found


def test_the_second_call_starts_no_playbook(
    name: str, started: list[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """It prints the same as the first, and no secret is kept."""
    monkeypatch.chdir(ROOT)

    def outcome(line: str) -> tuple[object, str]:
        try:
            result = cli.freehold.main([*line.split(), "--inventory", name], standalone_mode=False)
        except UserError as error:
            assert not isinstance(error, playbooks.InventoryError), f"{line}: {error}"  # noqa: PT017
            result = str(error)
        return result, capsys.readouterr().out

    first = {line: outcome(line) for line in READING}
    assert started
    started.clear()
    for line in READING:
        assert (outcome(line), started) == (first[line], []), line
    assert first["token"][1] == f"{HIDDEN}\n"
    password, key = needs_password(HIDDEN, "postgres", "blog_owner"), bucket_keys([BLOG], HIDDEN)["blog"]
    assert (Database.of(name, "blog").password, key in first["bucket blog"][1]) == (password, True)
    kept = "".join(file.read_text() for file in tmp_path.glob(".state/shop/resolved/*"))
    assert [secret in kept for secret in ("blog_owner", HIDDEN, password, key)] == [True, False, False, False]


def test_a_secret_that_ansible_computes_is_not_taken_from_the_vault(name: str, started: list[str]) -> None:
    Vault(name).change({"swift_secret": "first"})
    (paths.inventory(name) / "group_vars/edge.yml").write_text("swift_secret: \"{{ 'other' | upper }}\"\n")
    for runs in (1, 2):
        assert buckets.access(name, "blog")["AWS_SECRET_ACCESS_KEY"] == bucket_keys([BLOG], "OTHER")["blog"]
        assert len(started) == runs


def test_the_password_of_a_database_follows_a_rotation(name: str, started: list[str]) -> None:
    """The owner keeps its old password in the first step."""
    change = {"old": HIDDEN, "new": "next", "way": "spare"}
    rotation = {"step": "accept", "secrets": {"needs_secret": change}}
    Vault(name).change({"needs_secret": "next", "topology_rotation": rotation})
    assert {Database.of(name, "blog").password for _ in range(2)} == {needs_password(HIDDEN, "postgres", "blog_owner")}
    assert len(started) == 1


def test_access_follows_the_settings_of_a_release(name: str) -> None:
    """A password in them gives a right, and other kept facts outlast such a change."""
    entry = {"name": "wiki", "image": "registry.example.com/wiki:1"}
    for settings in ({}, {"KEY": bucket_keys([BLOG], HIDDEN)["blog"]}):
        with record.changed(record.file_of(name), "wiki", [entry | {"settings": settings}], {}):
            pass
        assert any((row["who"], row["kind"]) == ("wiki", "bucket") for row in access.matrix(name)) == bool(settings)
