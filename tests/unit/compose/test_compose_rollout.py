"""Which parts of site.yml the changes of a deploy need."""

from types import SimpleNamespace

import pytest

from freehold import paths
from freehold.compose import record
from freehold.compose.inventory import Inventory
from freehold.compose.plan import Plan
from freehold.deploy.rollout import Change, checksum
from freehold.model.effects import PARTS
from freehold.state import checksums, converged

WEB = {"name": "a-web", "image": "a@1", "settings": {"A": "1"}, "routes": [{"path": "/"}]}
STORED = {"a-web": {"BY_HAND": "1"}, "b-web": {"KEY": "2"}}
EDGE = {"edge", "host_proxy", "prometheus"}
NETWORK = EDGE | {"firewall"}


def change(entry, keyed=(), stored=STORED):
    web = SimpleNamespace(name=entry["name"], entry=entry, other_secrets=["BY_HAND"] * (entry["name"] in stored))
    known = Inventory({}, secrets=stored, secrets_from_files={"a-web": ["KEY"]}, keyed=keyed)
    return Change(Plan("a", [], [WEB], [web]), known)


@pytest.mark.parametrize(
    ("keys", "parts"),
    [
        ({"image": "a@2"}, None),
        ({"settings": {"A": "2"}}, set()),
        ({"routes": []}, EDGE),
        ({"name": "a-app"}, NETWORK | {"backup"}),
        ({"needs": {"postgres": {}}}, NETWORK | {"postgres"}),
        ({"egress": ["internet", "valkey_proxy"]}, NETWORK | {"valkey", "backup"}),
        ({"volumes": ["data:/data"]}, NETWORK | {"podman", "buckets", "backup"}),
        ({"publish": {"port": 25}}, PARTS),
    ],
)
def test_a_change_runs_only_what_it_needs(keys, parts):
    assert change(WEB | keys).parts(checksum([WEB], STORED), is_converged=True) == parts


@pytest.mark.parametrize("applied", ["", checksum([WEB], {"a-web": {"BY_HAND": "0"}})])
def test_hosts_that_lack_what_the_inventory_has_get_everything(applied):
    """As after an interrupted deploy, or in a lab that was built again."""
    assert change(WEB).parts(applied, is_converged=True) == PARTS


def test_a_deploy_key_learns_of_new_services_and_their_order():
    def parts(keys, keyed):
        return change(WEB | keys, keyed).parts(checksum([WEB], STORED), is_converged=True)

    assert parts({"name": "a-app"}, ["a"]) == parts({"after": ["a-job"]}, ["a-web"]) == PARTS
    assert (parts({"name": "a-app"}, ["b"]), parts({"routes": []}, ["a"])) == (NETWORK | {"backup"}, EDGE)


def test_other_changes_of_the_inventory_are_never_applied_in_part():
    applied = checksum([WEB], STORED)
    assert change(WEB | {"settings": {}}).parts(applied, is_converged=False) == PARTS
    assert change(WEB | {"image": "a@2"}).parts(applied, is_converged=False) is None


def test_only_an_image_leaves_the_checksum_of_the_inventory_as_it_is(tmp_path, monkeypatch):
    monkeypatch.setattr(paths, "inventory", lambda _: tmp_path)
    (file := record.file_of("any")).parent.mkdir(parents=True)
    file.with_name("vault.yml").write_text("topology_compose_key: made-up\n", "utf-8")

    def with_entry(**keys):
        with record.changed(file, "a", [WEB | keys], {}):
            return converged.checksum("any")

    first = with_entry()
    assert with_entry(image="a@2") == first != with_entry(routes=[])
    file.with_name("main.yml").write_text("topology_vip: 192.0.2.1\n", "utf-8")
    assert with_entry() != first


def test_the_checksum_follows_links_in_the_inventory_and_to_the_agent(tmp_path, monkeypatch):
    monkeypatch.setattr(paths, "inventory", lambda _: tmp_path / "shop")
    for name in ("shop", "shared"):
        (tmp_path / name).mkdir()
    (tmp_path / "shop/group_vars").symlink_to(tmp_path / "shared")
    first = converged.checksum("shop")
    (tmp_path / "shared/all.yml").write_text("topology_vip: 192.0.2.1\n", "utf-8")
    assert converged.checksum("shop") != first
    code = {file.resolve() for top in converged.PROGRAM for file in checksums.below(top)}
    assert paths.HOME / "freehold_agent/etcd.py" in code


def test_the_next_deploy_finds_the_checksum_of_this_one():
    found = change(WEB, stored={"a-web": {"KEY": "of format 4", "BY_HAND": "1"}})
    assert (found.gone, found.is_only_images) == ({"a-web": {"KEY": ""}}, False)
    assert found.after == checksum([WEB], STORED)
