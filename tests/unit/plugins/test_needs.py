"""What follows from `needs`, without a host. tests/system/services/test_needs.py uses it with real servers."""

from typing import Any
from urllib.parse import urlsplit

import pytest
from ansible_collections.freehold.platform.plugins.filter.needs import all_needs, needs_given
from ansible_collections.freehold.platform.plugins.filter.service_files import service_files
from ansible_collections.freehold.platform.plugins.filter.services import complete_services

from freehold.model import components
from freehold.model.needs import KINDS
from freehold.model.needs.valkey import own_valkeys
from freehold.model.passwords import needs_users
from freehold.model.resources import has_passwords, needs_clashes, unused_data
from freehold.operations.security import rotation

URL = "https://example.org"
EVERYTHING: dict[str, Any] = {"postgres": {}, "valkey": {}, "rabbitmq": {}, "bucket": {}, "login": {}}


def service(name: str = "shop", **keys: object) -> dict[str, Any]:
    """Return a service as the role service sees it."""
    empty: dict[str, Any] = {key: [] for key in ("egress", "secrets", "pre_deploy", "pre_deploy_secrets", "routes")}
    limits = {"least": 1, "port": 0, "memory_mb": 64, "cpus": 1, "drain_seconds": 1}
    entry = {"name": name, "number": 7, "gateway": "10.89.7.1", "settings": {}, **limits, **empty, **keys}
    return complete_services([entry], {})[0]


def given(one: dict[str, Any], secret: str = "old", step: object = None, **external: object) -> dict[str, Any]:  # noqa: S107
    """Return what its containers get."""
    inventory = {
        "secret": secret,
        "rotation": step or {},
        "domain": "internal",
        "ports": components.PORTS,
        "url": URL,
        "issuer": f"{URL}/auth/realms/shop",
        "bucket_keys": {one["name"]: "key"},
        "valkey_addresses": ["10.0.0.1", "10.0.0.2"],
        "external": external,
    }
    return needs_given([one], inventory)


def test_each_need_leads_to_an_endpoint_at_the_host_proxy() -> None:
    endpoints = components.endpoints(components.PORTS)
    egress = service(needs=EVERYTHING)["egress"]
    assert [endpoints[name]["gateway"] for name in egress] == [True] * len(EVERYTHING)


def test_other_spellings_of_an_option_mean_the_same() -> None:
    usual = {"postgres": {"connections": 5, "owner": False, "extensions": ["vector"]}, "login": {}}
    other = {"postgres": {"connections": "5", "owner": "no", "extensions": ["pgvector"], "name": None}, "login": None}
    assert all_needs([service(needs=usual)], URL) == all_needs([{"name": "shop", "needs": other}], URL)


@pytest.mark.parametrize(
    "needs",
    [
        {"postgres": {"name": 'a"; DROP DATABASE orders; --'}},
        {"postgres": {"name": "shop\n"}},
        {"postgres": {"name": "shop_owner"}},
        {"postgres": {"extensions": "vector"}},
        {"postgres": {"extensions": ['a"b']}},
        {"postgres": {"connections": True}},
        {"valkey": {"memory_mb": 15}},
        {"valkey": {"memory_mb": "1G"}},
        {"rabbitmq": {"queues": ["mails-dead"]}},
        {"rabbitmq": {"queues": ["amq.mine"]}},
        {"bucket": {"public": "perhaps"}},
        {"bucket": {"quota_mb": -1}},
        {"login": {"callbacks": ["https://example.org/*"]}},
        {"login": {"callbacks": ["http://example.org/back"]}},
    ],
    ids=str,
)
def test_a_wrong_value_is_named_and_not_used(needs: dict[str, dict[str, object]]) -> None:
    ((kind, options),) = needs.items()
    found = all_needs([{"name": "shop", "needs": needs}], URL)
    (problem,) = found["problems"]
    assert problem.startswith(f"`needs.{kind}.{next(iter(options))}` of shop must be")
    assert found | {"problems": []} == all_needs([{"name": "shop", "needs": {kind: {}}}], URL)


def test_services_share_what_has_the_same_name() -> None:
    web = {"postgres": {"extensions": ["citext"]}, "rabbitmq": {"queues": ["a.b"]}, "bucket": {"public": True}}
    worker = {
        "postgres": {"name": "shop", "owner": True, "connections": 4},
        "rabbitmq": {"name": "shop", "queues": ["a.b", "c"]},
        "bucket": {"name": "shop", "public": False},
    }
    found = all_needs([service(needs=web), service("worker", needs=worker)], URL)
    (database,) = found["databases"]
    assert (database["extensions"], database["connections"], database["owner_connections"]) == (["citext"], 4, 7)
    assert [one["pattern"] for one in found["policies"]] == [r"^a\.b$", r"^a\.b\-dead$", "^c$", r"^c\-dead$", ".*"]
    assert found["problems"] == [
        "`needs.bucket.public` of the shared bucket shop is True for shop and False for worker: give it once"
    ]
    assert needs_clashes(found, "postgres", {"patroni_users": ["shop_owner", "other"]}) == [
        "`needs.postgres` of shop, worker uses the name shop_owner, and so does patroni_users"
    ]


def test_a_shared_valkey_keeps_its_ports_when_a_service_is_added() -> None:
    shop, worker = service(needs={"valkey": {}}), service("worker", number=3, needs={"valkey": {"name": "shop"}})
    ports = {"valkey_own": 100, "valkey_sentinel": 400}
    for services in ([shop], [worker, shop]):
        (one,) = own_valkeys(all_needs(services, URL), ports)
        assert (one["port"], one["sentinel_port"]) == (107, 407)


def test_services_that_share_a_valkey_must_mean_the_same_servers() -> None:
    both = [service(needs={"valkey": {"cluster": True}}), service("worker", needs={"valkey": {"name": "shop"}})]
    assert all_needs(both, URL)["problems"] == [
        "`needs.valkey` of shop and worker must have the same `cluster` and `evict`"
    ]


def test_a_callback_counts_for_each_host_of_the_routes() -> None:
    routes = [{"host": "Shop.example.org"}, {"path": "/shop/"}]
    (client,) = all_needs([service(needs={"login": {}}, routes=routes)], URL)["clients"]
    assert client["redirect_uris"] == ["https://shop.example.org/login/callback", f"{URL}/login/callback"]


def test_no_two_secrets_are_the_same_and_replicas_lack_the_owner() -> None:
    found = []
    for name in ("shop", "blog"):
        one = given(service(name, needs=EVERYTHING))[name]
        replica, owner = one["replica"]["variables"], urlsplit(one["one_off"]["variables"]["DATABASE_URL"]).password
        assert owner not in str(replica)
        found += [owner, replica["OIDC_CLIENT_SECRET"]]
        found += [urlsplit(replica[variable]).password for variable in ("DATABASE_URL", "REDIS_URL", "AMQP_URL")]
    assert len(set(found)) == len(found)


def test_no_password_is_derived_from_an_empty_secret() -> None:
    """Playbooks other than site.yml create users too."""
    with pytest.raises(ValueError, match="needs_secret is empty"):
        needs_users([{"name": "shop"}], "postgres", "", {})


@pytest.mark.parametrize(
    ("kind", "users", "variable"),
    [("postgres", "database_users", "DATABASE_URL"), ("rabbitmq", "broker_users", "AMQP_URL")],
)
def test_servers_accept_old_and_new_replicas_in_each_step_of_a_rotation(kind: str, users: str, variable: str) -> None:
    shop = service(needs=EVERYTHING)
    plan = {"needs_secret": {"old": "old", "new": "new", "way": rotation.WAYS["needs_secret"]}}
    vault: dict[str, Any] = {"needs_secret": "old", rotation.VARIABLE: {}}
    logins = []
    for step in (None, *rotation.STEPS):
        vault |= rotation.changes(step, vault, plan) if step else {}
        now = vault["needs_secret"], vault[rotation.VARIABLE]
        url = urlsplit(given(shop, *now)["shop"]["replica"]["variables"][variable])
        logins.append((url.username, url.password))
        accepted = {(one["name"], one["password"]) for one in needs_users(all_needs([shop], URL)[users], kind, *now)}
        assert set(logins[-2:]) <= accepted
    assert logins[0] not in accepted
    assert logins[0][0] == logins[-1][0] == "shop"


def test_credentials_are_secret_files_that_leave_with_the_need() -> None:
    def tree(one: dict[str, Any]) -> dict[str, list[Any]]:
        return service_files([one], {"shop": "image"}, {"shop": "image"}, {}, "CA", needs=given(one))

    files = tree(service(needs=EVERYTHING, pre_deploy=["migrate"]))["files"]
    with_password = [file for file in files if "postgresql://" in str(file)]
    assert {file["dest"].rpartition("/")[2] for file in with_password} == {
        *("needs.env", "needs-pre-deploy.env", "DATABASE_URL", "DATABASE_READ_URL")
    }
    assert all(file["secret"] and file["mode"].endswith("0") for file in with_password)
    assert {file["dest"] for file in with_password if file["dest"].endswith(".env")} < set(tree(service())["absent"])


@pytest.mark.parametrize("kind", KINDS)
def test_the_secret_is_required_exactly_where_a_password_follows_from_it(kind: str) -> None:
    shop = service(needs={kind: {}})
    assert has_passwords(all_needs([shop], URL)) == (given(shop, "one") != given(shop, "another"))


def test_only_data_that_no_service_uses_is_deleted() -> None:
    def roles(**keys: object) -> list[tuple[str, str]]:
        return [(one["role"], one["name"]) for one in unused_data(all_needs([service("blog", **keys)], URL), "shop")]

    of_needs = [(role, "shop") for role in ("patroni", "valkey", "rabbitmq", "swift", "keycloak")]
    of_volume = [("service", "shop"), ("swift", "volume-shop")]
    assert roles(needs=EVERYTHING) == of_needs + of_volume
    assert roles(needs={kind: {"name": "shop"} for kind in EVERYTHING}) == of_volume
    assert roles(volumes=["shop:/data"]) == of_needs
    for kind, wanted in (("bucket", [("swift", "shop")]), ("volume", of_volume)):
        assert [(one["role"], one["name"]) for one in unused_data(all_needs([], URL), "shop", [kind])] == wanted
