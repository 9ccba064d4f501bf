"""The secrets of services in an encrypted vault. tests/system/services/test_schedules.py delivers them."""

import io
import shutil
import subprocess
from pathlib import Path

import click
import pytest

from freehold import cli, paths
from freehold.connect import playbooks
from freehold.errors import UserError
from freehold.inventory.vault import Vault
from freehold.operations.services import service_secrets
from freehold.operations.services.service_secrets import MAX_BYTES, MAX_VERSIONS, Named
from freehold.state.secret_versions import VARIABLE, current, versions

SERVICE = "orders-api"


@pytest.fixture
def vault(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Return the vault of the inventory `example`, in a project of its own."""
    shutil.copytree(paths.HOME / "inventories/example", tmp_path / "inventories/example")
    (tmp_path / "ansible.cfg").write_text(f"[defaults]\ncollections_path = {paths.HOME}/ansible/collections\n", "utf-8")
    (tmp_path / "password").write_text("open", encoding="utf-8")
    monkeypatch.setenv(paths.VARIABLE, str(tmp_path))
    monkeypatch.setenv("ANSIBLE_VAULT_PASSWORD_FILE", str(tmp_path / "password"))
    file = tmp_path / "inventories/example/group_vars/all/vault.yml"
    file.write_text("other: kept  # with its comment\n", encoding="utf-8")
    return file


def value() -> str:
    return current(Vault("example").values[VARIABLE], SERVICE)["KEY"].value


def test_ansible_reads_what_was_stored_in_an_encrypted_vault(vault: Path) -> None:
    subprocess.run(["ansible-vault", "encrypt", vault], check=True, input=b"", capture_output=True)
    values = {"NO": "0644", "TEMPLATE": "{{ other }} \x85\u2028\x7f 🙂"}
    service_secrets.store("example", {SERVICE: values})
    assert vault.read_text(encoding="utf-8").startswith("$ANSIBLE_VAULT")
    (read,) = playbooks.variables("example", "all[0]", VARIABLE, "other").values()
    assert {name: one.value for name, one in current(read[VARIABLE], SERVICE).items()} == values
    assert read["other"] == "kept"


def test_the_last_versions_stay_and_can_return(vault: Path, capsys: pytest.CaptureFixture[str]) -> None:
    for number in (*range(1, 13), 12):
        service_secrets.store("example", {SERVICE: {"KEY": f"text-{number}"}})
    kept = versions(Vault("example").values[VARIABLE], SERVICE)["KEY"]
    assert [one.version for one in kept] == list(range(13 - MAX_VERSIONS, 13))
    secret = Named("example", SERVICE, "KEY", later=True)
    with pytest.raises(UserError, match="set by hand"):
        secret.rotate()
    secret.unset()
    assert current(Vault("example").values[VARIABLE], SERVICE) == {}
    secret.rotate()
    assert len(value()) == 32
    Named("example", SERVICE, "KEY", version=7, later=True).set()
    assert value() == "text-7"
    service_secrets.show_all("example", "")
    printed = capsys.readouterr().out
    assert "generated" in printed
    assert "text-" not in printed


def test_a_file_from_windows_gives_the_same_value(vault: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO(b"\xef\xbb\xbfabc\r\n")))
    Named("example", SERVICE, "KEY", later=True).set()
    assert value() == "abc"


@pytest.mark.parametrize("wrong", [{"../x": "a"}, {"A": ""}, {"A": "a\0"}, {"A": "a" * (MAX_BYTES + 1)}])
def test_one_wrong_secret_stores_none(vault: Path, wrong: dict[str, str]) -> None:
    with pytest.raises(UserError):
        service_secrets.store("example", {SERVICE: {"RIGHT": "a", **wrong}})
    assert Vault("example").values == {"other": "kept"}


def test_a_forgotten_name_does_not_rotate_the_platform(vault: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(vault.parent)
    with pytest.raises(click.BadParameter, match="needs a service and a secret"):
        cli.freehold.main(["secrets", "rotate", SERVICE, "--inventory=example"], standalone_mode=False)
