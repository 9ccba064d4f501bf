"""The password and the bucket of a volume's backups. tests/system/services/test_volumes.py uses them with restic."""

import json
from typing import Any

from ansible_collections.freehold.platform.plugins.filter.needs import all_needs
from ansible_collections.freehold.platform.plugins.filter.service_volumes import volume_files

from freehold.operations.security import rotation

WIKI = {"name": "wiki", "volumes": ["pages:/pages", "files:/files"]}


def passwords(vault: dict[str, Any]) -> list[str]:
    keys = dict.fromkeys(("volume-pages", "volume-files"), vault["swift_secret"])
    passphrases = [vault["backup_passphrase"], *vault.get("backup_passphrases_previous", [])]
    return [json.loads(one["content"])["password"] for one in volume_files([WIKI], {"wiki": ""}, keys, {}, passphrases)]


def test_each_volume_and_each_platform_has_its_own_password() -> None:
    found = [one for phrase in "ab" for one in passwords({"swift_secret": "same", "backup_passphrase": phrase})]
    assert len(set(filter(None, found))) == 4


def test_no_password_follows_from_an_empty_passphrase() -> None:
    assert passwords({"swift_secret": "key", "backup_passphrase": ""}) == ["", ""]


def test_the_vault_of_any_step_of_any_rotation_has_the_same_passwords() -> None:
    vault: dict[str, Any] = {"swift_secret": "key", "backup_passphrase": "phrase"}
    first, names = passwords(vault), list(vault)
    for _ in range(2):
        plan = {name: {"old": vault[name], "new": f"{vault[name]}+", "way": rotation.WAYS[name]} for name in names}
        for step in rotation.STEPS:
            vault |= rotation.changes(step, vault, plan)
            assert passwords(vault) == first
    assert vault["backup_passphrases_previous"] == ["phrase+", "phrase"]


def test_no_service_gets_the_backups_of_a_removed_volume() -> None:
    for entry in (
        {"name": "shop", "needs": {"bucket": {"name": "volume-pages"}}},
        {"name": "volume-pages", "needs": {"bucket": {}}},
    ):
        (problem,) = all_needs([entry], "")["problems"]
        assert "names that start with volume- are for the backups" in problem
