"""Which playbook the changes of a deploy need."""

from types import SimpleNamespace

import pytest

from freehold.compose.inventory import Inventory
from freehold.compose.plan import Plan
from freehold.compose.rollout import ENTRIES, SITE, Change, checksum

WEB = {"name": "a-web", "image": "a@1", "settings": {"A": "1"}, "routes": [{"path": "/"}]}
STORED = {"a-web": {"KEY": "1", "BY_HAND": "1"}, "b-web": {"KEY": "2"}}


def change(entry, secrets):
    web = SimpleNamespace(name=entry["name"], entry=entry, secrets=secrets)
    known = Inventory({}, secrets=STORED, secrets_from_files={"a-web": ["KEY"]})
    return Change(Plan("a", [], [WEB | {"archive": "of 0.1.0"}], [web]), known)


@pytest.mark.parametrize(
    ("keys", "secrets", "playbook"),
    [
        ({"image": "a@2"}, {"KEY": "1"}, ""),
        ({"settings": {"A": "2"}}, {"KEY": "1"}, ENTRIES),
        ({}, {"KEY": "2"}, ENTRIES),
        ({}, {}, ENTRIES),
        ({"routes": []}, {"KEY": "1"}, SITE),
        ({"needs": {"postgres": {}}}, {"KEY": "1"}, SITE),
        ({"name": "a-app"}, {"KEY": "1"}, SITE),
    ],
)
def test_a_change_runs_only_what_it_needs(keys, secrets, playbook):
    assert change(WEB | keys, secrets).playbook(checksum([WEB], STORED)) == playbook


@pytest.mark.parametrize("applied", ["", checksum([WEB], {"a-web": {"KEY": "0", "BY_HAND": "1"}})])
def test_hosts_that_lack_what_the_inventory_has_get_everything(applied):
    """As after an interrupted deploy, or in a lab that was built again."""
    assert change(WEB, {"KEY": "1"}).playbook(applied) == SITE


def test_the_next_deploy_finds_the_checksum_of_this_one():
    assert change(WEB, {"NEW": "3"}).after == checksum([WEB], {"a-web": {"BY_HAND": "1", "NEW": "3"}})
