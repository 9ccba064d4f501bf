"""A new platform without the sample shop is healthy, and has nothing of the shop (docs/reference/services.md)."""

import json
import shutil
from collections.abc import Iterator

import pytest

from freehold import paths
from freehold.inventory.vault import Vault
from freehold.state import specs
from tests.support import site as sites
from tests.support import watch
from tests.support.commands import freehold
from tests.support.needs import converge

pytestmark = pytest.mark.slow("ten minutes", "empty")

RULE = {"alert": "Mine", "expr": "vector(1) > 1", "annotations": {"summary": "It is {{ $value }}."}}


@pytest.fixture(scope="module")
def empty() -> Iterator[sites.Site]:
    """Build the lab with an alert of its own, and with no value for the shop's secrets."""
    folder = paths.inventory("lab") / "group_vars"
    rules = ["{{ inventory_dir }}/group_vars/files/mine.yml"]
    (folder / "files").mkdir()
    try:
        (folder / "files/mine.yml").write_text(json.dumps({"groups": [{"name": "mine", "rules": [RULE]}]}))
        # All stores run, so that the tests can look into them.
        variables = {"sample_shop_enabled": False, "prometheus_rule_files": rules, "topology_unused_stores": []}
        (folder / "all/test.yml").write_text(json.dumps(variables))
        freehold("secrets")
        Vault("lab").change(dict.fromkeys(specs.secrets().keys() - specs.secrets(with_sample=False), ""))
        assert "Your site:" in freehold("up", seconds=2400)
        yield sites.load()
    finally:
        shutil.rmtree(folder / "files")
        (folder / "all/test.yml").unlink(missing_ok=True)


def test_no_store_has_anything_of_the_shop(empty: sites.Site) -> None:
    names = empty.sql("SELECT datname FROM pg_database UNION ALL SELECT rolname FROM pg_roles", "postgres")
    clients = empty.sql("SELECT client_id FROM client UNION ALL SELECT name FROM client_scope", "keycloak")
    broker = empty.ask(empty.groups["rabbitmq"][0], "sudo rabbitmqctl list_vhosts && sudo rabbitmqctl list_users")
    assert (["keycloak"] in names, ["account"] in clients, "monitor" in broker) == (True, True, True)
    assert "orders" not in f"{names} {clients} {broker}"
    search = "sudo grep -rliwE 'orders|pictures' /etc/freehold /etc/valkey /etc/swift /etc/haproxy || test $? = 1"
    assert set(empty.ask_all(empty.addresses, search).values()) == {""}


def test_it_has_its_own_alerts_and_none_of_the_shop(empty: sites.Site) -> None:
    rules = {rule["name"]: rule for group in watch.ask(empty, "rules")["groups"] for rule in group["rules"]}
    assert rules["Mine"]["annotations"] == RULE["annotations"]
    assert [name for name, rule in rules.items() if "orders" in f"{name} {rule['query']}".lower()] == []


def test_it_stays_as_it_is_and_healthy(empty: sites.Site) -> None:
    assert converge() == set()
    freehold("status")
    # Nothing has fired since the platform was created.
    assert watch.query(empty, 'count_over_time(ALERTS{alertstate="firing", severity!="none"}[1d])') == []
    with pytest.raises(AssertionError, match="sample_shop_enabled is false"):
        freehold("token")
