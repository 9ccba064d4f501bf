"""Ordinary clients use the stores of needs with `trusted`, and nobody else does (docs/reference/services.md#needs)."""

import json
import textwrap
from collections.abc import Iterator
from typing import Any

import pytest

from tests.integration.containers.trusted_stores import Servers, running
from tests.support import watch

pytestmark = pytest.mark.slow("three minutes", "programs")

TRUSTED = {"trusted": True}
INIT = [
    {"name": "1.sql", "content": "CREATE EXTENSION vector;\nCREATE TABLE seen (line text DEFAULT '{ü} $HOME');"},
    {"name": "2 rows.sh", "content": "psql -U postgres -d app <<EOF\nINSERT INTO seen DEFAULT VALUES;\nEOF"},
]
WORD = "a b,ü'#"
LOGIN = {"user": "mia", "password": WORD, "database": "My_Blog"}
BLOG = {"accept": LOGIN, "locale": "en_US.UTF-8", "time_zone": "Europe/Berlin", "isolation": "serializable"}
SHOP = {"postgres": TRUSTED | {"extensions": ["vector", "postgis"], "init": INIT}, "valkey": TRUSTED}
SERVICES: list[dict[str, Any]] = [
    {"name": "shop", "needs": SHOP, "aliases": {"postgres": ["db"], "valkey": ["redis"]}},
    *({"name": f"app{number}", "needs": {"postgres": TRUSTED}} for number in range(2, 6)),
    # It shares both stores, but is not trusted.
    {"name": "plain", "needs": {"postgres": {"name": "shop"}, "valkey": {"name": "shop"}}},
    {
        "name": "blog",
        "needs": {
            "postgres": TRUSTED | BLOG | {"database": "My_Blog", "connections": 5},
            "valkey": TRUSTED | {"name": "shop", "accept": {"password": WORD}},
        },
    },
    {"name": "copy", "needs": {"postgres": TRUSTED | {"accept": {"database": "wiki"}, "connections": 5}}},
]
GATEWAY, PLAIN, CHECKED, RENAMED = "10.89.1.1", 6, 7, 8
MIA = r"user=mia password='a b,ü\'#'"
WHO = "SELECT current_user, current_database()"


@pytest.fixture(scope="module")
def servers(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Servers]:
    with running(tmp_path_factory.mktemp("trusted"), SERVICES) as started:
        eventually(started, "SELECT 1", "1")
        yield started


def sql(servers: Servers, query: str, login: str = "user=postgres", service: int = 1) -> str:
    """Return the answer to a query from a service, or the error."""
    psql = ["psql", "--quiet", "-At", f"host=10.89.{service}.1 connect_timeout=5 {login}", "--command", query]
    return servers.run("sh", "-c", '"$@" 2>&1 || test $? -le 2', "sh", *psql, service=service)


def eventually(servers: Servers, query: str, answer: str) -> None:
    watch.wait_for(lambda: [] if (found := sql(servers, query)) == answer else [found], 60, pause=0.5)


def python(servers: Servers, program: str) -> str:
    """Return what a program prints in the service shop."""
    head = f"import asyncio, socket, sys, time, asyncpg, psycopg2, redis\nHOST = {GATEWAY!r}\n"
    return servers.run("python3", "-", service=1, data=head + textwrap.dedent(program))


@pytest.mark.parametrize(
    "login",
    [
        "user=postgres",
        "user=app password=changeme dbname=app_production sslmode=disable",
        "user=app2_owner dbname=app2",
        "user='a b' dbname=template1",
    ],
)
def test_any_login_leads_to_the_own_database(servers: Servers, login: str) -> None:
    assert sql(servers, WHO, login) == "shop_owner|shop"
    assert sql(servers, WHO, login, service=3) == "app3_owner|app3"


@pytest.mark.parametrize(
    ("login", "said"),
    [
        (f"{MIA} dbname=My_Blog", "blog_owner|My_Blog"),
        ("user=mia password=wrong dbname=My_Blog", "password authentication failed"),
        ("user=mia password=wrong dbname=other", "password authentication failed"),
        ("user=mia dbname=My_Blog", "no password supplied"),
        (f"{MIA} user=postgres dbname=My_Blog", "password authentication failed"),
        (f"{MIA} dbname=blog_test", 'database "blog_test" does not exist'),
        (MIA, 'database "mia" does not exist'),
    ],
)
def test_only_the_accepted_login_leads_to_the_database(servers: Servers, login: str, said: str) -> None:
    assert said in sql(servers, WHO, login, CHECKED)


def test_drivers_get_the_errors_of_postgresql(servers: Servers) -> None:
    program = f"""
        import asyncio, asyncpg
        async def main():
            for change in ({{}}, {{"password": "x"}}, {{"database": "x"}}):
                try:
                    print(await (await asyncpg.connect(host="10.89.7.1", **{LOGIN!r} | change)).fetchval("SELECT 1"))
                except asyncpg.PostgresError as error:
                    print(error.sqlstate)
        asyncio.run(main())
    """
    printed = servers.run("python3", "-", service=CHECKED, data=textwrap.dedent(program))
    assert printed.split() == ["1", "28P01", "3D000"]


def test_the_database_postgres_changes_no_table_and_creates_no_other_database(servers: Servers) -> None:
    assert sql(servers, "CREATE TABLE posts ()", f"{MIA} dbname=My_Blog", CHECKED) == ""
    upkeep = f"{MIA} dbname=postgres"
    assert "read-only" in sql(servers, "DROP TABLE posts", upkeep, CHECKED)
    assert "already exists" in sql(servers, 'CREATE DATABASE "My_Blog"', upkeep, CHECKED)
    assert "cannot execute CREATE DATABASE" in sql(servers, "CREATE DATABASE blog_test", upkeep, CHECKED)
    assert sql(servers, "SELECT 1 FROM pg_database WHERE datname = 'My_Blog'", upkeep, CHECKED) == "1"


def test_a_client_that_misses_its_database_can_create_it(servers: Servers) -> None:
    commands = ("-c", "SELECT count(*) FROM pg_database WHERE datname = 'wiki'", "-c", "CREATE DATABASE wiki")
    psql = ("psql", "--quiet", "-At", "--set=ON_ERROR_STOP=1", "host=10.89.8.1 user=a dbname=postgres")
    assert servers.run(*psql, *commands, service=RENAMED) == "0"
    assert sql(servers, WHO, "user=wiki", RENAMED) == "copy_owner|copy"


def test_a_database_has_its_order_time_zone_and_isolation(servers: Servers) -> None:
    names = "SELECT string_agg(name, ' ' ORDER BY name) FROM unnest('{Zoe,adam,Émil}'::text[]) AS name"
    query = f"SELECT ({names}), current_setting('timezone'), current_setting('transaction_isolation')"
    assert sql(servers, query, f"{MIA} dbname=My_Blog", CHECKED) == "adam Émil Zoe|Europe/Berlin|serializable"
    assert sql(servers, query).replace("Etc/", "") == "Zoe adam Émil|UTC|read committed"


def test_a_database_with_data_keeps_its_name_and_its_order(servers: Servers) -> None:
    first = {"name": "old", "owner": "old_owner", "keep_owner": True}
    assert "created the database old" in servers.converge(first)["did"]
    assert servers.converge(first | {"locale": "en_US.UTF-8"})["did"] == []
    assert "is in the database old, not in young" in servers.converge(first | {"name": "young"})["msg"]


def test_the_connection_between_hosts_is_encrypted(servers: Servers) -> None:
    assert sql(servers, "SELECT ssl, version FROM pg_stat_ssl WHERE pid = pg_backend_pid()") == "t|TLSv1.3"


def test_startup_parameters_arrive(servers: Servers) -> None:
    login = "user=app application_name=web options='-c search_path=a,b -c statement_timeout=7s -c app.tenant=5'"
    names = "{application_name, search_path, statement_timeout, app.tenant}"
    assert sql(servers, f"SELECT current_setting(unnest('{names}'::text[]))", login).split() == [
        "web",
        "a,b",
        "7s",
        "5",
    ]


def test_a_session_keeps_its_state_and_can_be_cancelled(servers: Servers) -> None:
    program = """
        async def main():
            one, other = [await asyncpg.connect(host=HOST, user="app", password="x") for _ in range(2)]
            heard = asyncio.Queue()
            await one.add_listener("news", lambda *all: heard.put_nowait(all[-1]))
            prepared = await one.prepare("SELECT pg_try_advisory_lock($1)")
            print(await prepared.fetchval(1), await other.fetchval("SELECT pg_try_advisory_lock(1)"))
            await other.execute("NOTIFY news, 'hello'")
            print(await asyncio.wait_for(heard.get(), 10))
            try:
                await one.execute("SELECT pg_sleep(600)", timeout=0.5)
            except TimeoutError:
                print(await asyncio.wait_for(prepared.fetchval(2), 20))
        asyncio.run(main())
    """
    assert python(servers, program).split() == ["True", "False", "hello", "True"]


@pytest.mark.parametrize("first", [b"GET / HTTP/1.1\r\n\r\n", b"\0\0\0\x08\0\2\0\0", b"\0\0\0\x40\0\3\0\0user\0"])
def test_what_is_no_complete_startup_message_does_not_reach_postgresql(servers: Servers, first: bytes) -> None:
    program = f"""
        line = socket.create_connection((HOST, 5432), timeout=10)
        line.sendall({first!r})
        line.shutdown(socket.SHUT_WR)
        try:
            print(line.recv(100))
        except ConnectionResetError:
            print(b"")
    """
    assert python(servers, program) == "b''"


def test_five_applications_fill_their_pools_and_one_that_leaks_stops_no_other(servers: Servers) -> None:
    program = """
        import ctypes, os
        pools = []
        for number in range(1, 6):
            assert not ctypes.CDLL(None).setns(os.open(f"/run/netns/service{number}", os.O_RDONLY), 0)
            pool = []
            try:
                while len(pool) < 100:
                    pool.append(psycopg2.connect(host=f"10.89.{number}.1", user="app", connect_timeout=30))
            except psycopg2.OperationalError as error:
                assert "too many connections" in str(error), error
            pools.append(pool)
        print(*map(len, pools))
    """
    assert python(servers, program).split() == ["63"] * 5
    eventually(servers, "SELECT count(*) FROM pg_stat_activity WHERE usename ~ '_owner$'", "1")


@pytest.mark.parametrize(("service", "gateway"), [(0, GATEWAY), (2, GATEWAY), (PLAIN, GATEWAY), (PLAIN, "10.89.6.1")])
@pytest.mark.parametrize("port", [5432, 6379])
def test_the_host_and_other_services_do_not_get_in(servers: Servers, service: int, gateway: str, port: int) -> None:
    connect = f"import socket; socket.create_connection(({gateway!r}, {port}), timeout=1)"
    said = servers.refusal("runuser", "-u", "nobody", "--", "python3", "-c", connect, service=service)
    assert ("timed out" if service else "Connection refused") in said


def test_the_proxy_refuses_programs_of_the_host_without_the_firewall_too(servers: Servers) -> None:
    servers.run("nft", "delete table inet freehold")
    try:
        said = servers.refusal("psql", f"host={GATEWAY} sslmode=disable", "-c", WHO)
        assert "server closed the connection" in said or "Connection reset" in said
        assert "Error" in servers.refusal("valkey-cli", "-e", "-h", GATEWAY, "ping")
    finally:
        servers.run("nft", "--file", "/given/firewall.nft")


@pytest.mark.parametrize(
    ("unit", "login", "said"),
    [
        ("valkey", "user=shop_owner dbname=shop", "certificate authentication failed"),
        ("host_proxy", "user=shop_owner dbname=app2", "no pg_hba.conf entry"),
        ("host_proxy", "user=postgres dbname=shop", "rejects connection"),
    ],
)
def test_only_a_host_proxy_is_believed_and_only_as_an_owner(servers: Servers, unit: str, login: str, said: str) -> None:
    certificate = f"sslcert=/etc/freehold/pki/{unit}.crt sslkey=/etc/freehold/pki/{unit}.key"
    assert said in servers.refusal("psql", f"host=192.0.2.49 sslmode=require {certificate} {login}", "-c", WHO)


def test_programs_use_the_extensions(servers: Servers) -> None:
    create = "".join(f"CREATE EXTENSION IF NOT EXISTS {name};" for name in ("vector", "postgis", "pg_trgm"))
    query = "SELECT '[0,0]'::vector <-> '[3,4]', ST_SRID(ST_Transform('SRID=4326;POINT(1 1)'::geometry, 3857))"
    assert sql(servers, f"SET client_min_messages = warning; {create} {query}") == "5|3857"


@pytest.mark.parametrize("query", ["CREATE EXTENSION vector", '-- Migration 1\ncreate extension "postgis"; SELECT 1'])
def test_a_migration_can_create_an_extension_of_the_need(servers: Servers, query: str) -> None:
    assert "already exists, skipping" in sql(servers, query)
    assert "permission denied" in sql(servers, query, "user=app dbname=postgres", service=2)


def test_rails_finds_that_its_database_exists(servers: Servers) -> None:
    program = """
        settings = {adapter: "postgresql", host: "10.89.2.1", username: "zammad", database: "zammad_production"}
        ActiveRecord::Base.establish_connection(settings)
        ActiveRecord::Tasks::DatabaseTasks.create(ActiveRecord::Base.connection_db_config)
    """
    ruby = ["sh", "-c", 'ruby -ractive_record -e "$0" 2>&1', program]
    assert servers.run(*ruby, service=2) == "Database 'zammad_production' already exists"


def test_only_commands_are_changed_and_never_data(servers: Servers) -> None:
    program = """
        import io, random
        async def main():
            one = await asyncpg.connect(host=HOST, user="app", database="postgres")
            try:
                await one.fetch("CREATE DATABASE app")
            except asyncpg.DuplicateDatabaseError:
                print("exists")
            words = ["CREATE DATABASE app;", "CREATE EXTENSION vector;", "create"]
            texts = [word * random.randrange(1, size) for word in words for size in (2, 400, 4000) for _ in range(50)]
            print(all([await one.fetchval("SELECT $1::text", text) == text for text in texts]))
            print(all([await one.fetchval(f"SELECT '{text}'") == text for text in texts]))
            await one.execute("CREATE TEMPORARY TABLE copied (line text)")
            await one.copy_records_to_table("copied", records=[[text] for text in texts * 5])
            print(sorted(row[0] for row in await one.fetch("SELECT * FROM copied")) == sorted(texts * 5))
        asyncio.run(main())
    """
    assert python(servers, program).split() == ["exists", *["True"] * 3]


def test_init_scripts_have_run_once(servers: Servers) -> None:
    assert servers.converge()["did"] == []
    query = "SELECT line, tableowner, has_table_privilege('shop', 'seen', 'INSERT') FROM seen, pg_tables"
    assert sql(servers, f"{query} WHERE tablename = 'seen'") == "{ü} $HOME|shop_owner|t"


def new(database: str, name: str, content: str, **more: object) -> dict[str, Any]:
    scripts = [{"name": "0.sql", "content": "CREATE TABLE first ()"}, {"name": name, "content": content}]
    return {"name": database, "owner": f"{database}_owner", "keep_owner": True, "init": scripts, **more}


@pytest.mark.parametrize(
    ("name", "content", "said"),
    [
        (
            "a.sql",
            "SELECT 1;\nSELEKT 2;\nSELECT 3;",
            'a.sql failed:\npsql:a.sql:2: ERROR:  syntax error at or near "SE',
        ),
        ("a.sql", "\nCREATE USER other;", "a.sql:2: ERROR:  permission denied to create role"),
        ("-b $x.sh", "true\n\nmissing\ntrue", "-b $x.sh:3: status 127"),
        ("c.sh", "yes | head -c 50000000\nexit 1", "c.sh failed:"),
    ],
)
def test_a_failed_script_is_named_and_leaves_nothing(servers: Servers, name: str, content: str, said: str) -> None:
    assert said in servers.converge(new("broken", name, content))["msg"]
    assert sql(servers, "SELECT count(*) FROM pg_database WHERE datname ~ 'broken'") == "0"


def test_a_failed_script_stops_no_deploy_of_another_service_and_runs_again(servers: Servers) -> None:
    result = servers.converge(new("later", "a.sh", "false", is_awaited=False))
    assert not result.get("failed")
    assert "a.sh:1: status 1" in str(result["warnings"])
    assert "created the database later with its init scripts" in servers.converge(new("later", "a.sh", "true"))["did"]
    assert sql(servers, "SELECT datname FROM pg_database WHERE datname ~ 'later'") == "later"


def test_a_script_sees_nothing_of_the_host(servers: Servers) -> None:
    content = r"""
        \! echo "user $(id -u) files" /etc/* /run/*/ /var/* /dev/shm/*
        \! echo "processes $(cat /proc/[0-9]*/comm | grep -c postgres)"
        \! echo "network" $(awk -F: 'NR > 2 { print $1 }' /proc/net/dev) "end"
        \! touch /usr/written /run/postgresql/written /tmp/written; ls /tmp
        SELEKT;
    """
    said = servers.converge(new("curious", "a.sql", content))["msg"]
    user, _, seen = said.partition("user ")[2].partition(" ")
    assert 61184 <= int(user) <= 65519, "the range of systemd's dynamic users"
    files = "/etc/alternatives /run/host/ /run/postgresql/ /run/systemd/ /var/tmp /dev/shm/*"
    assert seen.startswith(f"files {files}\nprocesses 0\nnetwork lo end")
    assert seen.count("Read-only file system") == 2
    assert "\nwritten\n" in seen


@pytest.mark.parametrize(
    "login",
    ["", "password='changeme'", "username='app', password='x y'", "protocol=3", "protocol=3, password='changeme'"],
)
def test_any_login_leads_to_the_own_valkey(servers: Servers, login: str) -> None:
    program = f"""
        client = redis.Redis(HOST, db=15, client_name="web", {login})
        client.set("large", "x" * 1000000)
        print(len(client.get("large")), client.acl_whoami(), client.client_info()["db"])
    """
    assert python(servers, program).replace("b'default'", "default") == "1000000 default 15"


@pytest.mark.parametrize("protocol", [2, 3])
@pytest.mark.parametrize(
    ("login", "works"),
    [
        ({"password": WORD}, True),
        ({"username": "default", "password": WORD}, True),
        ({"username": "other", "password": WORD}, False),
        ({"password": "wrong"}, False),
        ({}, False),
    ],
)
def test_only_the_accepted_password_leads_to_the_valkey(servers: Servers, login, works, protocol) -> None:
    program = f"""
        import redis
        try:
            print(redis.Redis("10.89.7.1", protocol={protocol}, **{login!r}).set("a", "b"))
        except redis.AuthenticationError:
            print(False)
    """
    assert servers.run("python3", "-", service=CHECKED, data=textwrap.dedent(program)) == str(works)


def test_a_valkey_shows_its_settings_and_grows(servers: Servers) -> None:
    program = """
        client = redis.Redis(HOST, decode_responses=True)
        settings = client.config_get("*")
        for number in range(200):
            client.setrange(f"large{number}", 2**20, "x")
        print(settings["maxmemory-policy"], len(client.keys("large?*")), client.flushdb())
        copy = redis.Redis(HOST, port=15479, username=settings["primaryuser"], password=settings["primaryauth"])
        for command in ("PING", "REPLICAOF NO ONE", "PUBLISH __sentinel__:hello a", "CONFIG REWRITE"):
            try:
                print(copy.execute_command(*command.split()))
            except redis.exceptions.NoPermissionError:
                print("refused")
    """
    assert python(servers, program).split() == ["noeviction", "200", "True", "True", *["refused"] * 3]


@pytest.mark.parametrize(
    ("parts", "answer"),
    [
        ([b"", b"PING\r\n"], b"+PONG\r\n"),
        ([b"auth changeme\r\nPING\r\n"], b"+OK\r\n+PONG\r\n"),
        ([b"*2\r", b"\n$4\r\nAU", b"TH\r\n$2\r\na", b"b\r", b"\nPING\r\n"], b"+OK\r\n+PONG\r\n"),
        ([b"*3\r\n$3\r\nSET\r\n$1\r\na\r\n$99999\r\n" + b"x" * 99999 + b"\r\nSTRLEN a\r\n"], b"+OK\r\n:99999\r\n"),
        ([b"BLPOP nothing 1\r\n"], b"*-1\r\n"),
    ],
    ids=["silent at first", "inline", "in pieces", "large", "slow"],
)
def test_a_first_command_can_arrive_in_any_way(servers: Servers, parts: list[bytes], answer: bytes) -> None:
    program = f"""
        line = socket.create_connection((HOST, 6379), timeout=10)
        for part in {parts!r}:
            line.sendall(part)
            time.sleep(0.2 if part else 4)
        line.sendall(b"QUIT\\r\\n")
        print(line.makefile("rb").read())
    """
    assert python(servers, program) == repr(answer + b"+OK\r\n")


def test_the_client_of_sidekiq_and_rails_works(servers: Servers) -> None:
    program = f"""
        client = RedisClient.config(url: "redis://:changeme@{GATEWAY}/3", id: "worker").new_client
        client.call("LPUSH", "queue", "job")
        puts client.blocking_call(5, "BRPOP", "queue", 1), client.call("EVAL", "return 7", 0)
    """
    assert servers.run("ruby", "-rredis-client", "-e", program, service=1).split() == ["queue", "job", "7"]


def test_celery_runs_a_job(servers: Servers) -> None:
    program = """
        from celery import Celery
        from celery.contrib.testing.worker import start_worker
        app = Celery("jobs", broker=f"redis://{HOST}/1", backend=f"redis://:changeme@{HOST}/2")
        @app.task
        def double(number):
            return 2 * number
        with start_worker(app, perform_ping_check=False):
            print(double.delay(21).get(timeout=30), len(app.control.ping(timeout=5, limit=1)), file=sys.__stdout__)
    """
    assert python(servers, program) == "42 1"


def test_the_commands_of_job_queues_and_caches_are_allowed(servers: Servers) -> None:
    allowed = ["INFO", "CLIENT LIST", "CLIENT SETINFO lib-name a", "CLIENT ID", "KEYS *", "FLUSHDB", "FLUSHALL", "TIME"]
    allowed += ["SCRIPT LOAD return", "FUNCTION LIST", "COMMAND COUNT", "MEMORY USAGE a", "PUBLISH /0.celery.pidbox a"]
    for command in allowed:
        servers.run("valkey-cli", "-e", "-h", GATEWAY, *command.split(), service=1)
    assert "NOPERM" in servers.refusal("valkey-cli", "-e", "-h", GATEWAY, "CONFIG", "SET", "dir", "/", service=1)


def test_the_port_with_a_password_still_needs_it(servers: Servers) -> None:
    assert "NOAUTH" in servers.refusal("valkey-cli", "-e", "-h", "10.89.6.1", "-p", "15479", "PING", service=PLAIN)


def test_the_database_still_has_its_port_with_a_password(servers: Servers) -> None:
    users = json.loads((servers.folder / "member.json").read_text())["users"]
    password = {one["name"]: one["password"] for one in users}
    for user, service in (("shop_owner", 1), ("shop", PLAIN)):
        login = f"port=15432 dbname=shop sslmode=require user={user}"
        assert sql(servers, WHO, f"{login} password={password[user]}", service) == f"{user}|shop"
        assert "authentication failed" in sql(servers, WHO, f"{login} password=changeme", service)
    login = f"port=15432 dbname=blog sslmode=require user=blog_owner password={password['blog_owner']}"
    assert sql(servers, WHO, login, CHECKED) == "blog_owner|My_Blog"


@pytest.mark.parametrize(("port", "first"), [(5432, r"\0\0\0\x09\0\3\0\0\0"), (15432, "any"), (6379, r"PING\r\n")])
def test_a_client_is_let_go_if_its_server_dies_while_it_connects(servers: Servers, port: int, first: str) -> None:
    """The default of psycopg waits 130 s for such a connection, and most clients for ever."""
    rule = (
        "add table inet dead; add chain inet dead out { type filter hook output priority 0; }; add rule inet dead out"
    )
    servers.run("nft", f"{rule} meta skuid haproxy ip daddr 192.0.2.0/24 drop")
    program = f"""
        line = socket.create_connection((HOST, {port}), timeout=40)
        line.sendall(b"{first}")
        try:
            print(line.recv(9))
        except ConnectionResetError:
            print(b"")
    """
    try:
        assert python(servers, program) == "b''"
    finally:
        servers.run("nft", "delete table inet dead")
        eventually(servers, "SELECT 1", "1")


def test_clients_follow_the_primary_also_after_a_reload(servers: Servers) -> None:
    servers.run("systemd-run", "--uid=postgres", "patroni", "/etc/data2.yml")
    members = ["patronictl", "--config-file=/etc/freehold/patroni/patroni.yml"]
    watch.wait_for(lambda: [] if "Quorum Standby" in (found := servers.run(*members, "list")) else [found], pause=1)
    waiting = ["ip", "netns", "exec", "service1", "psql", f"host={GATEWAY}", "--command=SELECT pg_sleep(600)"]
    servers.run("systemd-run", "--unit=waiting", *waiting)
    sleeping = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'"
    eventually(servers, sleeping, "1")
    servers.run("systemctl", "kill", "--kill-whom=main", "--signal=USR2", "host-proxy")
    watch.wait_for(lambda: [] if servers.run("pgrep", "--count", "haproxy") == "3" else ["no new process"], pause=0.2)
    eventually(servers, sleeping, "1")
    servers.run(*members, "switchover", "--candidate=data2", "--force")
    eventually(servers, "INSERT INTO seen VALUES ('') RETURNING inet_server_addr()", "192.0.2.50")
    assert servers.run("systemctl", "show", "--property=ActiveState", "--value", "waiting") == "failed"
