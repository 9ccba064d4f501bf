"""Which stores the platform replaces, and which run as their containers."""

from dataclasses import replace

import pytest

from freehold.compose.record import Owner
from tests.unit.compose.projects import Shop, entries, said

PG, REDIS = "image: 'postgres:17'", "image: 'redis:7.2'"
INIT = f"{PG}, volumes: ['./init:/docker-entrypoint-initdb.d']"
LOGIN = "POSTGRES_USER=mia, POSTGRES_PASSWORD=$TOKEN"
USUAL = {"postgres": {"accept": {"database": "postgres"}, "locale": "en_US.UTF-8"}, "valkey": {"accept": {}}}
SCRIPT = 'exec redis-server --requirepass "$${REDIS_PASS:?}"'
GUARDED = {"accept": {"password": "hunter2"}}


@pytest.mark.parametrize(
    ("store", "kind", "options"),
    [
        ("image: 'postgres:17.2-alpine3.21', command: -c max_connections=200", "postgres", {"locale": None}),
        ("image: 'example.com/postgres:17-pgvector'", "postgres", {"extensions": ["vector"]}),
        ("image: 'pgvector/pgvector:0.8.0-pg17'", "postgres", {"extensions": ["vector"]}),
        ("image: 'pgautoupgrade/pgautoupgrade:17-trixie'", "postgres", {}),
        (
            "image: 'postgis/postgis:17-3.5', x-freehold: {connections: 9}",
            "postgres",
            {"extensions": ["postgis"], "connections": 9},
        ),
        (INIT, "postgres", {"init": [{"name": "1.sql", "content": "CREATE TABLE a ()"}]}),
        (
            f"{PG}, environment: [{LOGIN}, POSTGRES_DB=my_shop]",
            "postgres",
            {"accept": {"user": "mia", "password": "hunter2", "database": "my_shop"}, "database": "my_shop"},
        ),
        (
            f"{PG}, environment: [POSTGRES_PASSWORD_FILE=/etc/word], volumes: ['./word:/etc/word:ro']",
            "postgres",
            {"accept": {"user": "postgres", "password": "hunter2", "database": "postgres"}},
        ),
        (
            f"{PG}, environment: [{LOGIN}, POSTGRES_HOST_AUTH_METHOD=trust]",
            "postgres",
            {"accept": {"database": "mia"}, "database": "mia"},
        ),
        (
            f"{PG}, environment: ['POSTGRES_INITDB_ARGS=-E UTF8 --lc-collate=C --lc-ctype C']",
            "postgres",
            {"locale": "C"},
        ),
        (f"{PG}, environment: [TZ=Europe/Berlin, SHARED=1]", "postgres", {"time_zone": "Europe/Berlin"}),
        (
            f"{PG}, command: postgres -c TimeZone=asia/tokyo --default-transaction-isolation=SERIALIZABLE",
            "postgres",
            {"time_zone": "Asia/Tokyo", "isolation": "serializable"},
        ),
        (f"{REDIS}, command: redis-server --save 60 1 --requirepass $TOKEN", "valkey", GUARDED),
        (
            f"{REDIS}, environment: [REDIS_PASS=$TOKEN], command: [sh, -c, '{SCRIPT}']",
            "valkey",
            GUARDED,
        ),
        (f"{REDIS}, environment: [REDIS_PASSWORD=unread]", "valkey", {}),
        (f"{REDIS}, command: --maxmemory-policy allkeys-lru", "valkey", {}),
        (
            "image: 'valkey/valkey:8', command: --maxmemory 1gb --maxmemory-policy allkeys-lru",
            "valkey",
            {"memory_mb": 1024, "evict": True},
        ),
        (
            f"{REDIS}, command: redis-server /etc/redis.conf, volumes: ['./redis.conf:/etc/redis.conf']",
            "valkey",
            GUARDED,
        ),
        ("image: acme/cache, x-freehold: {replace: valkey}", "valkey", {}),
    ],
)
def test_a_replaced_store_is_set_up_as_its_container(shop: Shop, store: str, kind: str, options) -> None:
    shop.write({"init/1.sql": "CREATE TABLE a ()", "init/README": "a", "word": "hunter2\n"})
    shop.write({"redis.conf": 'port 6379\r\n# loadmodule a\nnotify-keyspace-events ""\n  RequirePass "hunter2"'})
    found = shop.entries(
        f"web: {{image: app, environment: [SHARED=1]}}, db: {{{store}}}, "
        "apart: {image: app, networks: [other]}, sql: {image: mariadb}"
    )
    wanted = {key: value for key, value in (USUAL[kind] | options).items() if value is not None}
    assert found["web"]["needs"] == {kind: {"name": "shop-db", "trusted": True, **wanted}}
    assert found["web"]["aliases"] == {kind: ["db"]}
    assert [key for key, entry in found.items() if "needs" in entry] == ["web"]


@pytest.mark.parametrize(
    ("store", "web", "script", "reason"),
    [
        ("image: mariadb", "", "", "no failover"),
        (f"{PG}, x-freehold: {{replace: false}}", "", "", "no failover"),
        ("image: 'postgres:14-vectorchord0.4'", "", "", "extensions of its own"),
        (f"{PG}, command: -c wal_level=logical", "", "", "sets wal_level"),
        (f"{REDIS}, command: --port 6380", "", "", "sets port"),
        (PG, "environment: ['A=postgres://db/a', 'B=postgres://db/b']", "", "several databases"),
        (PG, "command: sh -c 'rails db:create && rails server'", "", "creates its database"),
        (INIT, "", "psql -c 'create user reader'", "needs a superuser"),
        (INIT, "", "psql -c 'CREATE EXTENSION plpython3u'", "needs a superuser"),
        (f"{INIT}, environment: [LABEL=a]", "", 'psql -c "SELECT $LABEL"', "variable LABEL"),
        (INIT, "", "psql -c 'CREATE ROLE reader'", "needs a superuser"),
        (INIT, "", "psql -c 'CREATE DATABASE other'", "needs a superuser"),
        (INIT, "", "psql -c 'ALTER TABLE a OWNER TO postgres'", "needs a superuser"),
        (INIT, "", "psql -c \"COMMENT ON EXTENSION plpgsql IS 'a'\"", "needs a superuser"),
        (INIT, "", "psql -c 'CREATE SCHEMA a AUTHORIZATION postgres'", "needs a superuser"),
        (INIT, "", "psql -c 'REVOKE ALL ON SCHEMA public FROM postgres'", "needs a superuser"),
        (INIT, "", "psql -U postgres -f /seed/a.sql", "needs other files"),
        (INIT, "", "pg_restore -d a /dump", "needs other files"),
        pytest.param(INIT, "", "true\n" * 2**18, "too large", id="large"),
        (f"{PG}, environment: [POSTGRES_INITDB_ARGS=--locale=sv_SE]", "", "", "locale of its own"),
        ("image: postgres", "", "", "without a version in its tag"),
        ("image: 'postgres:18-alpine'", "", "", "newer than 17"),
        ("image: 'pgvector/pgvector:pg18'", "", "", "newer than 17"),
        ("image: 'redis:7-alpine'", "", "", "newer than 7.2"),
        ("image: 'redis:8'", "", "", "newer than 7.2"),
        ("image: 'valkey/valkey:9'", "", "", "newer than 8.1"),
        ("image: 'acme/postgres:17'", "", "", "extensions of its own"),
        (f"{PG}, command: -c standard_conforming_strings=off", "", "", "sets standard_conforming_strings"),
        (f"{PG}, environment: [POSTGRES_MULTIPLE_DATABASES=a]", "", "", "variable POSTGRES_MULTIPLE_DATABASES"),
        (f"{PG}, environment: [TZ=Mars/Olympus]", "", "", "time zone is unknown"),
        (f"{PG}, volumes: ['./init/1.sh:/etc/postgresql/pg_hba.conf:ro']", "", "a", "mounts /etc/postgresql"),
        (f"{PG}, environment: [POSTGRES_DB=a]", "environment: ['B=postgres://db/b']", "", "several databases"),
        (f"{REDIS}, command: [sh, -c, 'redis-server --requirepass $${{A:-b}}']", "", "", "a script starts it"),
        (f"{REDIS}, command: --appendfsync always", "", "", "sets appendfsync"),
        (f"{REDIS}, command: --maxmemory 1gb --maxmemory-policy volatile-ttl", "", "", "sets maxmemory-policy"),
        (f"{REDIS}, command: [sh, -c, 'seed; redis-server']", "", "", "a script starts it"),
        (PG, "environment: [DB_ADMIN_USER=postgres]", "", "application needs a superuser"),
        (PG, "build: .", "", "database.yml names several"),
        (f"{REDIS}, command: --notify-keyspace-events Ex", "", "", "sets notify-keyspace-events"),
        (
            f"{REDIS}, command: redis-server /a.conf, volumes: ['./init/1.sh:/a.conf:ro']",
            "",
            "# a\nport 6380",
            "sets port",
        ),
        ("image: 'rabbitmq:3'", "environment: ['A=amqp://db']", "", "quorum queues"),
    ],
)
def test_another_store_runs_as_its_container(shop: Shop, store: str, web: str, script: str, reason: str) -> None:
    shop.write({"init/1.sh": script, "Dockerfile": "FROM a", "config/database.yml": "a:\n  migrations_paths: b"})
    store = (
        store.replace("volumes: [", "volumes: ['data:/data', ")
        if "volumes" in store
        else f"{store}, volumes: ['data:/data']"
    )
    found = entries(plan := shop.plan(f"web: {{image: app, {web}}}, db: {{{store}, ports: [5000]}}"))
    assert (found["web"]["calls"]["db"], found["db"]["volumes"], found["db"]["routes"]) == (
        "shop-db",
        ["shop-data:/data"],
        [],
    )
    assert "needs" not in found["web"]
    assert reason in said(plan, "note")


def test_the_root_user_of_another_store_keeps_no_container(shop: Shop) -> None:
    found = shop.entries("db: {image: 'postgres:17'}, web: {image: app, environment: [MONGO_INITDB_ROOT_USERNAME=a]}")
    assert list(found) == ["web"]


def test_of_two_valkeys_the_cache_runs_as_its_container(shop: Shop) -> None:
    web = shop.entries("web: {image: app}, cache: {image: 'redis:7.2'}, queue: {image: 'redis:7.2'}")["web"]
    assert (web["aliases"], web["calls"]["cache"]) == ({"valkey": ["queue"]}, "shop-cache")


def test_the_url_of_rabbitmq_gets_the_login(shop: Shop) -> None:
    web = shop.entries(
        "web: {image: app, environment: ['A=amqp://u:p@mq']}, mq: {image: rabbitmq, x-freehold: {replace: rabbitmq}}"
    )["web"]
    assert (web["settings"], web["needs"]) == ({"A": "{needs.rabbitmq.url}"}, {"rabbitmq": {"name": "shop-mq"}})


def test_a_client_with_the_image_of_a_store_is_not_replaced(shop: Shop) -> None:
    found = shop.entries(
        "db: {image: 'postgres:17'}, dump: {image: 'postgres:17', command: pg_dump -h db -U postgres, depends_on: [db]}"
    )
    assert found["dump"]["aliases"] == {"postgres": ["db"]}


def test_a_store_stays_where_its_data_is(shop: Shop) -> None:
    def services(db: str) -> str:
        return f"web: {{image: app}}, db: {{image: 'postgres:17', {db}}}"

    shop.deploy(shop.plan(services("command: -p 5433")))
    assert "db" in shop.entries(services(""))
    chosen = shop.plan(services("x-freehold: {replace: postgres}"))
    assert "without the data of its container" in said(chosen, "question")
    shop.deploy(chosen)
    assert "db" not in shop.entries(services("command: -c wal_level=logical"))
    assert "as a container, without the data" in said(shop.plan(services("x-freehold: {replace: false}")), "question")


def test_only_the_clients_of_a_store_count(shop: Shop) -> None:
    found = shop.entries(
        f"web: {{image: app, networks: [a]}}, db: {{{PG}, networks: [a]}},"
        f"flows: {{image: temporalio/auto-setup, networks: [b]}}, flowdb: {{{PG}, networks: [b]}}"
    )
    assert sorted(found) == ["flowdb", "flows", "web"]


def named(shop: Shop, variables: str, web: str = "") -> tuple[str, str]:
    """Deploy a database, and return the name that its clients send, and that which it has in PostgreSQL."""
    shop.deploy(
        plan := shop.plan(f"web: {{image: app, environment: [{web}]}}, db: {{{PG}, environment: [{variables}]}}")
    )
    need = entries(plan)["web"]["needs"]["postgres"]
    return need["accept"]["database"], need.get("database", need["name"])


@pytest.mark.parametrize(
    "others",
    [
        {"platform_names": {"app"}},
        {"known_names": {"app"}},
        {"services": [{"name": "blog", "routes": [], "needs": {"postgres": {"name": "app"}}}]},
        {"owners": {"blog": Owner(databases={"blog-db": "app"})}},
    ],
)
def test_a_database_gets_no_name_that_is_taken(shop: Shop, others) -> None:
    shop.inventory = replace(shop.inventory, **others)
    assert named(shop, "POSTGRES_DB=app") == ("app", "shop-db")


def test_a_database_keeps_its_first_name_also_after_a_removal(shop: Shop) -> None:
    assert named(shop, "", "'URL=postgres://db/app'") == ("app", "app")
    assert named(shop, "POSTGRES_DB=other") == ("other", "app")
    shop.inventory = replace(shop.inventory, services=[], projects={})
    assert named(shop, "POSTGRES_DB=third, UNKNOWN=1") == ("third", "app")


def test_a_setting_that_leaves_the_file_leaves_the_database(shop: Shop) -> None:
    named(shop, "TZ=Asia/Tokyo")
    plan = shop.plan(f"web: {{image: app}}, db: {{{PG}}}")
    assert entries(plan)["web"]["needs"]["postgres"]["time_zone"] == "UTC"
    assert "from Asia/Tokyo to UTC?" in said(plan, "question")


def test_a_project_of_the_first_format_keeps_its_stores_and_volumes(shop: Shop) -> None:
    def stored(key, store):
        needs = {"postgres": {"name": f"shop-{store}", "owner": True}, "valkey": {"name": "shop-cache"}}
        return {"name": f"shop-{key}", "routes": [], "needs": needs, "volumes": ["shop-my-files:/a", "old-name:/b"]}

    before = [stored("web", "db"), stored("blog", "posts")]
    shop.inventory = replace(shop.inventory, services=before, projects={"shop": before})
    mounts = "volumes: ['My_Files:/a', 'other:/b']"
    plan = shop.plan(
        f"web: {{image: app, {mounts}, depends_on: [db]}}, blog: {{image: app, {mounts}, depends_on: [posts]}},"
        "db: {image: postgres, environment: [POSTGRES_DB=app]}, posts: {image: postgres}, cache: {image: redis}",
        "volumes: {My_Files: {}, other: {name: Old_Name}}",
    )
    assert not plan.questions
    for old in before:
        new = entries(plan)[str(old["name"]).removeprefix("shop-")]
        assert new["volumes"] == old["volumes"]
        assert {kind: one["name"] for kind, one in new["needs"].items()} == {
            kind: one["name"] for kind, one in old["needs"].items()
        }
        assert "database" not in new["needs"]["postgres"]
