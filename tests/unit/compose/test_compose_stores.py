"""Which stores the platform replaces, and which run as their containers."""

import pytest

from tests.unit.compose.projects import Shop, entries, said

INIT = "image: postgres, volumes: ['./init:/docker-entrypoint-initdb.d']"


@pytest.mark.parametrize(
    ("store", "kind", "options"),
    [
        ("image: 'postgres:17.2-alpine3.21', command: -c max_connections=200", "postgres", {}),
        ("image: 'example.com/postgres:17-pgvector'", "postgres", {"extensions": ["vector"]}),
        ("image: 'pgvector/pgvector:pg17'", "postgres", {"extensions": ["vector"]}),
        (
            "image: 'postgis/postgis:17-3.5', x-freehold: {connections: 9}",
            "postgres",
            {"extensions": ["postgis"], "connections": 9},
        ),
        (INIT, "postgres", {"init": [{"name": "1.sql", "content": "CREATE TABLE a ()"}]}),
        ("image: redis, command: redis-server --requirepass $TOKEN", "valkey", {}),
        (
            "image: valkey/valkey, command: --maxmemory 1gb --maxmemory-policy allkeys-lru",
            "valkey",
            {"memory_mb": 1024, "evict": True},
        ),
        ("image: redis, volumes: ['./redis.conf:/etc/redis.conf']", "valkey", {}),
        ("image: acme/cache, x-freehold: {replace: valkey}", "valkey", {}),
    ],
)
def test_a_replaced_store_needs_no_other_variables(
    shop: Shop, store: str, kind: str, options: dict[str, object]
) -> None:
    shop.write({"init/1.sql": "CREATE TABLE a ()", "init/README": "a"})
    shop.write(
        {"redis.conf": 'port 6379\n# loadmodule a\nnotify-keyspace-events ""\ncluster-enabled no\nlocale-collate ""'}
    )
    found = shop.entries(
        f"web: {{image: app, environment: ['DATABASE_URL=a://db/a']}}, db: {{{store}}}, "
        "apart: {image: app, networks: [other]}, sql: {image: mariadb}"
    )
    assert found["web"]["needs"] == {kind: {"name": "shop-db", "trusted": True, **options}}
    assert (found["web"]["aliases"], found["web"]["settings"]) == ({kind: ["db"]}, {"DATABASE_URL": "a://db/a"})
    assert [key for key, entry in found.items() if "needs" in entry] == ["web"]


@pytest.mark.parametrize(
    ("store", "web", "script", "reason"),
    [
        ("image: mariadb", "", "", "no failover"),
        ("image: postgres, x-freehold: {replace: false}", "", "", "no failover"),
        ("image: 'postgres:14-vectorchord0.4'", "", "", "extensions of its own"),
        ("image: postgres, command: -c wal_level=logical", "", "", "sets wal_level"),
        ("image: redis, command: --port 6380", "", "", "another port"),
        ("image: postgres", "environment: ['A=postgres://db/a', 'B=postgres://db/b']", "", "several databases"),
        ("image: postgres", "command: sh -c 'rails db:create && rails server'", "", "creates its database"),
        (INIT, "", "psql -c 'create user reader'", "needs a superuser"),
        (INIT, "", "psql -c 'CREATE EXTENSION plpython3u'", "needs a superuser"),
        (f"{INIT}, environment: [LABEL=a]", "", 'psql -c "SELECT $LABEL"', "container's variables"),
        (INIT, "", "psql -c 'CREATE ROLE reader'", "needs a superuser"),
        (INIT, "", "psql -c 'CREATE DATABASE other'", "needs a superuser"),
        (INIT, "", "psql -c 'ALTER TABLE a OWNER TO postgres'", "needs a superuser"),
        (INIT, "", "psql -c \"COMMENT ON EXTENSION plpgsql IS 'a'\"", "needs a superuser"),
        (INIT, "", "psql -c 'CREATE SCHEMA a AUTHORIZATION postgres'", "needs a superuser"),
        (INIT, "", "psql -c 'REVOKE ALL ON SCHEMA public FROM postgres'", "needs a superuser"),
        (INIT, "", "psql -U postgres -f /seed/a.sql", "needs other files"),
        (INIT, "", "pg_restore -d a /dump", "needs other files"),
        pytest.param(INIT, "", "true\n" * 2**18, "too large", id="large"),
        ("image: postgres, environment: [POSTGRES_INITDB_ARGS=--locale=C]", "", "", "sets locale"),
        ("image: postgres", "environment: [DB_ADMIN_USER=postgres]", "", "application needs a superuser"),
        ("image: postgres", "build: .", "", "database.yml names several"),
        ("image: redis, command: --notify-keyspace-events Ex", "", "", "sets notify-keyspace-events"),
        ("image: redis, volumes: ['./init/1.sh:/etc/redis.conf']", "", "# a\nport 6380", "another port"),
        ("image: rabbitmq", "environment: [MQ_HOST=db]", "", "from a URL"),
        ("image: rabbitmq", "environment: ['A=amqp://db'], command: celery worker", "", "quorum queues"),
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
    found = shop.entries("db: {image: postgres}, web: {image: app, environment: [MONGO_INITDB_ROOT_USERNAME=a]}")
    assert list(found) == ["web"]


def test_of_two_valkeys_the_cache_runs_as_its_container(shop: Shop) -> None:
    web = shop.entries("web: {image: app}, cache: {image: redis}, queue: {image: redis}")["web"]
    assert (web["aliases"], web["calls"]["cache"]) == ({"valkey": ["queue"]}, "shop-cache")


def test_the_url_of_rabbitmq_gets_the_login(shop: Shop) -> None:
    web = shop.entries("web: {image: app, environment: ['A=amqp://u:p@mq']}, mq: {image: 'rabbitmq:4-management'}")[
        "web"
    ]
    assert (web["settings"], web["needs"]) == ({"A": "{needs.rabbitmq.url}"}, {"rabbitmq": {"name": "shop-mq"}})


def test_a_client_with_the_image_of_a_store_is_not_replaced(shop: Shop) -> None:
    found = shop.entries(
        "db: {image: postgres}, dump: {image: postgres, command: pg_dump -h db -U postgres, depends_on: [db]}"
    )
    assert found["dump"]["aliases"] == {"postgres": ["db"]}


def test_a_store_stays_where_its_data_is(shop: Shop) -> None:
    def services(db: str) -> str:
        return f"web: {{image: app}}, db: {{image: postgres, {db}}}"

    shop.deploy(shop.plan(services("command: -p 5433")))
    assert "db" in shop.entries(services(""))
    chosen = shop.plan(services("x-freehold: {replace: postgres}"))
    assert "without its data?" in said(chosen, "question")
    shop.deploy(chosen)
    assert "db" not in shop.entries(services("command: -c wal_level=logical"))
    assert "as a container, without the data" in said(shop.plan(services("x-freehold: {replace: false}")), "question")
