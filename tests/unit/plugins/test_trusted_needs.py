"""What follows from `trusted` and `init`, without a host. tests/integration/containers has real servers."""

from typing import Any

import pytest
from ansible_collections.freehold.platform.plugins.filter.needs import all_needs
from ansible_collections.freehold.platform.plugins.filter.service_container import alias_ports

from freehold.model import components, init_scripts
from freehold.model.needs.postgres import member_databases
from freehold.model.passwords import needs_password
from freehold.model.trusted import trusted_logins, trusted_passwords, trusted_ports, trusted_stores
from tests.unit.plugins.test_needs import URL, given, service

TRUSTED = {"postgres": {"trusted": True}, "valkey": {"trusted": "yes"}}
SHARED = {"postgres": {"name": "shop"}, "valkey": {"name": "shop"}}
SCRIPT = {"name": "a.sql", "content": "SELECT 1"}


def test_only_the_service_that_is_trusted_gets_a_way_without_a_login() -> None:
    aliases = {"postgres": ["db"], "valkey": ["redis"]}
    shop, other = service(needs=TRUSTED, aliases=aliases), service("other", number=8, needs=SHARED, aliases=aliases)
    needs = all_needs([shop, other], URL)
    found = trusted_stores(needs, [shop, other], "10.89")
    assert [(one["port"], [*one["gateways"]]) for one in found] == [(5432, ["10.89.7.1"]), (6379, ["10.89.7.1"])]
    assert trusted_stores(needs, [other], "10.89") == []
    assert (trusted_ports(shop), alias_ports(shop, components.PORTS)) == ([5432, 6379], [])
    assert (trusted_ports(other), alias_ports(other, components.PORTS)) == ([], [[5432, 15432], [6379, 15479]])
    assert trusted_logins(all_needs([other], URL)["databases"], ["10.0.0.0/8"]) == []


@pytest.mark.parametrize(("needs", "connections", "may_grow"), [(TRUSTED, 63, True), (SHARED, 3, None)])
def test_the_defaults_are_larger_only_with_trusted(needs: dict[str, Any], connections, may_grow) -> None:
    found = all_needs([service(needs=needs)], URL)
    assert (found["databases"][0]["owner_connections"], found["valkeys"][0].get("may_grow")) == (connections, may_grow)


def test_an_own_address_wins_only_with_trusted() -> None:
    settings = {"DATABASE_URL": "postgres://app:changeme@db/app", "USER": "{needs.postgres.user}"}
    found = given(service(needs=TRUSTED, settings=settings, secrets=["REDIS_URL"]))["shop"]
    assert found["clashes"] == []
    for container in (found["replica"], found["one_off"]):
        assert not {"DATABASE_URL", "REDIS_URL"} & {*container["variables"], *container["files"]}
        assert container["variables"]["USER"] == "shop_owner"
    assert len(given(service(needs=SHARED, settings=settings, secrets=["REDIS_URL"]))["shop"]["clashes"]) == 2


def test_a_service_with_its_own_login_gets_only_the_variables_that_it_sets() -> None:
    needs = {kind: {"trusted": True, "accept": {}} for kind in TRUSTED}
    assert given(service(needs=needs))["shop"]["replica"] == {"variables": {}, "files": []}
    found = given(service(needs=needs, settings={"USER": "{needs.postgres.user}"}))["shop"]
    assert found["one_off"]["variables"] == {"USER": "shop_owner"}


def test_two_needs_cannot_have_one_database() -> None:
    blog = service("blog", needs={"postgres": {"database": "shop"}})
    assert "both have the database shop" in all_needs([service(needs={"postgres": {}}), blog], URL)["problems"][0]


@pytest.mark.parametrize(("step", "secret"), [("accept", "old"), ("switch", "new"), ("forget", "new")])
def test_the_proxy_uses_a_password_that_valkey_has_had_since_the_step_before(step: str, secret: str) -> None:
    rotation = {"step": step, "secrets": {"needs_secret": {"way": "spare", "old": "old", "new": "new"}}}
    found = trusted_passwords([{"kind": "valkey", "name": "shop", "gateways": {}}], "new", rotation)
    assert found == f"shop {needs_password(secret, 'valkey', 'shop')}\n"


@pytest.mark.parametrize(
    ("needs", "said"),
    [
        ({"postgres": {"init": [SCRIPT | {"name": "a.sql.gz"}]}}, "ends in .sql or .sh"),
        ({"postgres": {"init": [SCRIPT | {"name": "../a.sql"}]}}, "ends in .sql or .sh"),
        ({"postgres": {"init": [{"name": "a.sql"}]}}, "content` of shop is missing"),
        ({"postgres": {"init": [SCRIPT, SCRIPT]}}, "two scripts with the name a.sql"),
        ({"postgres": {"init": [SCRIPT | {"content": "x" * (init_scripts.MAX_BYTES + 1)}]}}, "freehold import"),
        ({"postgres": {"from": "rds", "trusted": True}}, "has no effect with `from`"),
        ({"valkey": {"accept": {"password": "a"}}}, "needs `trusted: true`"),
        ({"postgres": {"database": "shop_restoring"}}, "at most 40 letters"),
        ({"valkey": {"cluster": True, "trusted": True}}, "has no effect with `cluster`"),
    ],
)
def test_a_mistake_is_named(needs: dict[str, Any], said: str) -> None:
    assert said in all_needs([{"name": "shop", "needs": needs}], URL)["problems"][-1]


def test_services_that_share_a_database_agree_on_its_scripts() -> None:
    def problems(*scripts: dict[str, str]) -> list[str]:
        other = service("other", needs={"postgres": {"name": "shop", "init": list(scripts)}})
        return list(all_needs([service(needs={"postgres": {"init": [SCRIPT]}}), other], URL)["problems"])

    assert problems() == problems(SCRIPT) == []
    assert problems(SCRIPT | {"content": ""}) == ["`needs.postgres.init` of shop and other differs: give it once"]


@pytest.mark.parametrize(("deploying", "is_awaited"), [([], True), (["shop"], True), (["other"], False)])
def test_a_deploy_waits_only_for_its_own_scripts(deploying: list[str], *, is_awaited: bool) -> None:
    (database,) = member_databases(all_needs([service(needs={"postgres": {"init": [SCRIPT]}})], URL), deploying)
    assert (database["init"], database["is_awaited"]) == ([SCRIPT], is_awaited)
