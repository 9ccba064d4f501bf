"""What `secrets rotate` writes into a vault. The drill `secrets` runs it on hosts."""

import shutil
import subprocess
from pathlib import Path

import pytest
import yaml

from freehold import paths
from freehold.connect import playbooks
from freehold.errors import UserError, WrongValueError
from freehold.inventory.vault import Vault, changed
from freehold.operations.backup import backups, recovery_sheet
from freehold.operations.backup.recovery_sheet import Sheet
from freehold.operations.security import rotation
from freehold.sample import shop
from freehold.state import secrets, specs
from freehold.terminal.progress import CommandError
from tests import ROOT

NAME = "production"


def test_each_secret_is_replaced_or_has_a_reason_to_stay() -> None:
    """A new secret must not be forgotten."""
    assert sorted([*rotation.WAYS, *rotation.KEPT]) == sorted(specs.secrets())


def test_the_command_and_the_roles_keep_further_keys_in_the_same_secrets() -> None:
    others = specs.read(paths.ROLES / "sample_shop").defaults["sample_shop_application"]["other_keys"]
    assert {key: template.split("'")[1] for key, template in others.items()} == shop.OTHERS


@pytest.mark.parametrize(
    "written",
    ["a: old", "a:   'old'", '"a": "old"', "a: !unsafe '{{old'", "a: |\n  old\n  lines", "a:\n  - old\n  - {b: c}"],
)
@pytest.mark.parametrize("end", ["\n", "\r\n"])
def test_a_change_leaves_all_else_as_it_is_written(written: str, end: str) -> None:
    """Comments too, and a number that would lose its zeros."""
    before, after = "---\n# ours\nfirst: 007  # why\n".replace("\n", end), "# next\nlast: ä\n".replace("\n", end)
    text = before + f"{written}\n".replace("\n", end) + after
    new = changed(text, {"a": "new"})
    assert new.startswith(before)
    assert new.endswith(after)
    assert yaml.safe_load(new)["a"] == "new"
    assert changed(text, {"a": None}) == before + after


@pytest.mark.parametrize("text", ["a: &same old\nb: *same\n", "{a: old}", "a: old\n...\n"])
def test_a_form_that_cannot_be_changed_is_refused(text: str) -> None:
    """Otherwise another secret would change, or the file would be unreadable."""
    with pytest.raises(yaml.YAMLError):
        changed(text, {"a": "new", "c": "added"})


@pytest.fixture
def inventory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Return the variables of an inventory with an encrypted vault, in a project of its own."""
    folder = tmp_path / "inventories" / NAME
    shutil.copytree(ROOT / "inventories/example", folder)
    (tmp_path / "ansible.cfg").write_text("[defaults]\n", encoding="utf-8")
    (tmp_path / "password").write_text("of the vault", encoding="utf-8")
    monkeypatch.setenv("ANSIBLE_VAULT_PASSWORD_FILE", str(tmp_path / "password"))
    monkeypatch.setenv(paths.VARIABLE, str(tmp_path))
    text = secrets.as_yaml(secrets.random_values() | {"valkey_admin_password": "{{ odd }}"})
    command = ["ansible-vault", "encrypt", "--output", str(folder / "group_vars/all/vault.yml")]
    subprocess.run(command, input=text, text=True, check=True, capture_output=True, env=playbooks.environment())
    return folder / "group_vars/all"


def test_an_interrupted_rotation_continues_and_a_second_one_keeps_the_keys_of_stored_data(
    inventory: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """Secrets that it cannot replace safely stay, with the reason."""
    own = "[{'name': 'mine', 'number': 9, 'secrets': ['orders_valkey_password']}]"
    overrides = {
        "services": f"{{{{ topology_order_services + {own} }}}}",
        "topology_orders_database_url": "postgresql://orders@postgres:PORT/orders",
        "etcd_root_password": "from somewhere else",
    }
    (inventory / "zz.yml").write_text(yaml.safe_dump(overrides), encoding="utf-8")
    steps: list[str] = []
    keys: list[str] = []

    def play(_: str, name: str, **__: object) -> None:
        steps.append(Vault(NAME).values.get(rotation.VARIABLE, {}).get("step", "") if name == "site" else name)
        keys.append(Vault(NAME).values.get(rotation.KEYS, ""))
        if steps == ["", "accept", "switch"]:
            raise CommandError(["site.yml"], 2, inventory / "zz.yml", "a host does not answer")

    monkeypatch.setattr(playbooks, "play", play)
    first = Vault(NAME).values
    with pytest.raises(CommandError):
        rotation.rotate(NAME)
    said = " ".join(capsys.readouterr().out.split())
    assert "orders_valkey_password stays: your service mine uses it" in said
    assert "orders_database_password stays: your settings of orders-api have a fixed user name" in said
    assert "etcd_root_password stays: its value is not written in" in said
    seen = next(iter(playbooks.variables(NAME, "all[0]", rotation.VARIABLE).values()))[rotation.VARIABLE]
    assert seen["secrets"]["valkey_admin_password"]["old"] == "{{ odd }}"
    rotation.rotate(NAME)
    assert steps == ["", "accept", "switch", "switch", "update", "forget"]
    second = Vault(NAME).values
    assert keys == ["", *[second[rotation.KEYS]] * 5], "all steps, and later runs, must mean the same signing keys"
    stay = {*rotation.KEPT, "orders_valkey_password", "orders_database_password", "etcd_root_password"}
    assert {name for name in first if first[name] == second[name]} == stay
    rotation.rotate(NAME)
    third = Vault(NAME).values
    assert third[rotation.KEYS] != second[rotation.KEYS]
    assert third.keys() - first.keys() == {
        rotation.KEYS,
        "orders_field_keys_other",
        "orders_hmac_key_previous",
        *rotation.EARLIER.values(),
    }
    for key, earlier in rotation.EARLIER.items():
        assert third[earlier] == [second[key], first[key]]
    for key in ("orders_field_key", "orders_hmac_key"):
        assert third[shop.OTHERS[key]].split() == [second[key], first[key]]
    assert (inventory / "vault.yml").read_bytes().startswith(b"$ANSIBLE_VAULT")


def test_the_passphrase_changes_only_after_the_user_has_its_sheet(
    inventory: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Otherwise nobody could open the backups after a disaster."""
    place = {"url": "https://example.org/bucket", "access_key": "a", "secret_key": "b"}
    (inventory / "zz.yml").write_text(yaml.safe_dump({"backup_offsite": place}), encoding="utf-8")
    monkeypatch.setattr(playbooks, "play", lambda *_, **__: None)
    saved = []
    monkeypatch.setattr(backups, "make", lambda *_, **__: saved.append(Vault(NAME).values[rotation.VARIABLE]["step"]))
    before, file = Vault(NAME).values, playbooks.state_folder(NAME) / rotation.NEXT / recovery_sheet.FILE
    with pytest.raises(UserError, match="No secret is replaced yet"):
        rotation.rotate(NAME)
    copied = Sheet.read(file)
    with pytest.raises(WrongValueError):
        rotation.rotate(NAME, Sheet(NAME, before[rotation.PASSPHRASE], place).code)
    assert Vault(NAME).values == before
    rotation.rotate(NAME, copied.code)
    assert saved == ["accept"], "new keys must reach the off-site storage before they encrypt data"
    assert Vault(NAME).values[rotation.PASSPHRASE] == copied.passphrase != before[rotation.PASSPHRASE]
    assert not recovery_sheet.gap(next(iter(playbooks.variables(NAME, "all[0]", *recovery_sheet.VARIABLES).values())))
    assert not file.exists()


def test_an_edit_of_the_vault_before_the_first_step_is_kept(inventory: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The plan was made for other values."""
    monkeypatch.setattr(playbooks, "play", lambda *_, **__: Vault(NAME).change({"mine": "new"}))
    with pytest.raises(UserError, match="was changed meanwhile"):
        rotation.rotate(NAME)
    assert Vault(NAME).values["mine"] == "new"
    assert [file.name for file in inventory.glob(".*")] == []


def test_a_wrong_vault_password_changes_nothing(inventory: Path, tmp_path: Path) -> None:
    """The message names the inventory and the cause."""
    before = (inventory / "vault.yml").read_bytes()
    (tmp_path / "password").write_text("another", encoding="utf-8")
    with pytest.raises(UserError, match=r"(?s)inventories/production.*Decryption failed"):
        rotation.rotate(NAME)
    assert (inventory / "vault.yml").read_bytes() == before
