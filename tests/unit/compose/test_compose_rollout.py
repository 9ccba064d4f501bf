"""Which parts of site.yml the changes of a deploy need."""

from types import SimpleNamespace

import pytest

from freehold import paths
from freehold.compose import record
from freehold.compose.inventory import Inventory
from freehold.compose.plan import Plan
from freehold.compose.rollout import Change, checksum
from freehold.controller import converged
from freehold.model.effects import PARTS

WEB = {"name": "a-web", "image": "a@1", "settings": {"A": "1"}, "routes": [{"path": "/"}]}
STORED = {"a-web": {"KEY": "1", "BY_HAND": "1"}, "b-web": {"KEY": "2"}}
EDGE = {"edge", "host_proxy", "prometheus"}
NETWORK = EDGE | {"firewall"}


def change(entry, secrets, keyed=()):
    web = SimpleNamespace(name=entry["name"], entry=entry, secrets=secrets)
    known = Inventory({}, secrets=STORED, secrets_from_files={"a-web": ["KEY"]}, keyed=keyed)
    return Change(Plan("a", [], [WEB], [web]), known)


@pytest.mark.parametrize(
    ("keys", "secrets", "parts"),
    [
        ({"image": "a@2"}, {"KEY": "1"}, None),
        ({"settings": {"A": "2"}}, {"KEY": "1"}, set()),
        ({}, {"KEY": "2"}, set()),
        ({}, {}, set()),
        ({"routes": []}, {"KEY": "1"}, EDGE),
        ({"name": "a-app"}, {"KEY": "1"}, NETWORK),
        ({"needs": {"postgres": {}}}, {"KEY": "1"}, NETWORK | {"postgres"}),
        ({"egress": ["internet", "valkey_proxy"]}, {"KEY": "1"}, NETWORK | {"valkey", "backup"}),
        ({"volumes": ["data:/data"]}, {"KEY": "1"}, NETWORK | {"podman", "buckets", "backup"}),
        ({"publish": {"port": 25}}, {"KEY": "1"}, PARTS),
    ],
)
def test_a_change_runs_only_what_it_needs(keys, secrets, parts):
    assert change(WEB | keys, secrets).parts(checksum([WEB], STORED), is_converged=True) == parts


@pytest.mark.parametrize("applied", ["", checksum([WEB], {"a-web": {"KEY": "0", "BY_HAND": "1"}})])
def test_hosts_that_lack_what_the_inventory_has_get_everything(applied):
    """As after an interrupted deploy, or in a lab that was built again."""
    assert change(WEB, {"KEY": "1"}).parts(applied, is_converged=True) == PARTS


def test_a_deploy_key_learns_of_new_services_and_their_order():
    def parts(keys, keyed):
        return change(WEB | keys, {"KEY": "1"}, keyed).parts(checksum([WEB], STORED), is_converged=True)

    assert parts({"name": "a-app"}, ["a"]) == parts({"after": ["a-job"]}, ["a-web"]) == PARTS
    assert (parts({"name": "a-app"}, ["b"]), parts({"routes": []}, ["a"])) == (NETWORK, EDGE)


def test_other_changes_of_the_inventory_are_never_applied_in_part():
    applied = checksum([WEB], STORED)
    assert change(WEB, {"KEY": "2"}).parts(applied, is_converged=False) == PARTS
    assert change(WEB | {"image": "a@2"}, {"KEY": "1"}).parts(applied, is_converged=False) is None


def test_only_an_image_leaves_the_checksum_of_the_inventory_as_it_is(tmp_path, monkeypatch):
    monkeypatch.setattr(paths, "inventory", lambda _: tmp_path)
    (file := record.file_of("any")).parent.mkdir(parents=True)

    def with_entry(**keys):
        with record.changed(file, "a", [WEB | keys], {}):
            return converged.checksum("any")

    first = with_entry()
    assert with_entry(image="a@2") == first != with_entry(routes=[])
    file.with_name("main.yml").write_text("topology_vip: 192.0.2.1\n", "utf-8")
    assert with_entry() != first


def test_the_next_deploy_finds_the_checksum_of_this_one():
    assert change(WEB, {"NEW": "3"}).after == checksum([WEB], {"a-web": {"BY_HAND": "1", "NEW": "3"}})
