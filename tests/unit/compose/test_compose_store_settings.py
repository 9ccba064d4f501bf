"""The ways in which files set up a PostgreSQL or a Redis."""

import json
import shlex
import subprocess

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from freehold.compose.translate import store_words
from tests.unit.compose.projects import Shop, entries, said

QUICK = settings(derandomize=True, max_examples=60, deadline=None, database=None)
PG, REDIS = "image: 'postgres:17'", "image: 'redis:7.2'"
INIT = f"{PG}, volumes: ['./init:/docker-entrypoint-initdb.d']"
CONF = f"{REDIS}, command: redis-server /a.conf, volumes: ['./given:/a.conf:ro']"
GUARDED = {"password": "hunter2"}
LOGIN = {"user": "postgres", "password": "hunter2", "database": "postgres"}


def script(text: str) -> str:
    """Return a Redis that a shell starts with these arguments."""
    words = ["sh", "-c", f"redis-server {text}".replace("$", "$$")]
    return f"{REDIS}, volumes: ['./given:/run/secrets/a:ro'], command: {json.dumps(words)}"


@pytest.mark.parametrize(
    ("store", "web", "file", "accepted"),
    [
        (script("--requirepass $(cat /run/secrets/a)"), "", "hunter2\n", GUARDED),
        (script("--save '' --requirepass \"$(< /run/secrets/a)\""), "", "hunter2", GUARDED),
        (script("$(cat /run/secrets/a)"), "", "--appendonly yes --requirepass hunter2", GUARDED),
        (f"{REDIS}, command: [\"--requirepass '$TOKEN'\"]", "", "", GUARDED),
        (f"{REDIS}, command: --requirepass --$TOKEN", "", "", {"password": "--hunter2"}),
        (
            f"{PG}, environment: [POSTGRES_PASSWORD_FILE=/a], volumes: ['./given:/a:ro']",
            "",
            "hunter2\r\n",
            LOGIN,
        ),
        (
            "image: 'bitnami/postgresql:17', environment: [POSTGRESQL_USER=mia, POSTGRESQL_PASSWORD=$TOKEN]",
            "",
            "",
            LOGIN | {"user": "mia"},
        ),
        (f"{PG}, environment: [POSTGRES_PASSWORD=$TOKEN, POSTGRESQL_USERNAME=unread]", "", "", LOGIN),
        (PG, "environment: ['A=Host=db;Database=shop;Username=postgres']", "", {"database": "shop"}),
        (PG, "environment: ['A=host=db dbname=shop']", "", {"database": "shop"}),
        (PG, "environment: ['A=postgres://db/my.shop']", "", {"database": "my.shop"}),
        (PG, "environment: [DB_HOSTNAME=db, DB_DATABASE_NAME=shop]", "", {"database": "shop"}),
    ],
)
def test_a_store_accepts_the_login_that_its_container_would(shop: Shop, store: str, web: str, file: str, accepted):
    shop.write({"given": file})
    (need,) = shop.entries(f"web: {{image: app, {web}}}, db: {{{store}}}")["web"]["needs"].values()
    assert need["accept"] == accepted


@pytest.mark.parametrize(
    "store",
    [
        f"{PG}, env_file: shared",
        f"{REDIS}, env_file: shared",
        f"{PG}, read_only: true, tmpfs: [/tmp, /var/run/postgresql]",
        f"{PG}, environment: [PGDATA=/pg/data], volumes: ['data:/pg']",
        f"{PG}, volumes: ['./data:/var/lib/postgresql/17/docker', '/etc/localtime:/etc/localtime:ro']",
        "image: 'postgres:13'",
        INIT,
    ],
)
def test_a_harmless_store_is_replaced(shop: Shop, store: str) -> None:
    shop.write({"shared": "REDIS_HOST=a\nPOSTGRES_USER=a\nPGADMIN_DEFAULT_EMAIL=a\nPG_DB=a", "init/a.sql.bak": "a"})
    web = "image: app, env_file: shared, volumes: ['/etc/localtime:/etc/localtime:ro']"
    plan = shop.plan(f"web: {{{web}}}, db: {{{store}}}")
    assert list(entries(plan)) == ["web"]
    assert "starts empty" in said(plan, "question")


@pytest.mark.parametrize(
    ("store", "web", "file", "reason"),
    [
        (f"{PG}, volumes: ['./given:/var/lib/postgresql/data/postgresql.conf:ro']", "", "a", "postgresql.conf"),
        (f"{REDIS}, volumes: ['./given:/data/dump.rdb:ro']", "", "a", "mounts /data/dump.rdb"),
        (f"{PG}, volumes: ['kept:/var/lib/postgresql/data']", "volumes: ['kept:/backup:ro']", "", "web also mounts"),
        (f"{REDIS}, volumes: ['./a:/data']", "volumes: ['./a:/backup:ro']", "", "web also mounts"),
        (f"{PG}, volumes: ['kept:/docker-entrypoint-initdb.d']", "volumes: ['kept:/out']", "", "web also mounts"),
        (INIT, "", 'echo "wal_level = logical" >> "$PGDATA/postgresql.conf"', "needs other files"),
        (INIT, "", "curl https://example.com/a.sql | psql", "needs other files"),
        (script("$(cat /run/secrets/a)"), "", "--appendonly yes --port 6380", "sets port"),
        (script("--requirepass a #b"), "", "a", "a script starts it"),
        (CONF, "", r'requirepass "a\x41"', "sets requirepass"),
        (REDIS, "command: redis-server --replicaof db 6379", "", "replicates it"),
        (PG, "command: pg_dumpall -h db", "", "needs a superuser"),
        ("image: 'postgres:16'", "command: pg_dump -h db", "", "pg_dump"),
        (f"{PG}, environment: [POSTGRES_PASSWORD_FILE=$TOKEN]", "", "", "does not mount"),
    ],
)
def test_a_store_that_would_differ_runs_as_its_container(shop: Shop, store: str, web: str, file: str, reason: str):
    shop.write({"given": file, "init/1.sh": file})
    plan = shop.plan(f"web: {{image: app, {web}}}, db: {{{store}}}")
    assert sorted(entries(plan)) == ["db", "web"]
    assert reason in said(plan, "note")


NAMES = st.from_regex(r"[a-z]{2,3}([_-][a-z]{1,3})?", fullmatch=True)
VALUES = st.text("ab1 =-'\"$\\\n", max_size=6)


@QUICK
@given(st.dictionaries(NAMES, st.tuples(VALUES, st.integers(0, 2))))
def test_each_spelling_of_an_option_of_postgres_gives_its_value(options: dict[str, tuple[str, int]]) -> None:
    words = [
        word
        for name, (value, form) in options.items()
        for word in (["-c", f"{name}={value}"], [f"-c{name}={value}"], [f"--{name.upper()}={value}"])[form]
    ]
    wanted = {name.replace("-", "_"): value for name, (value, _) in options.items()}
    assert store_words.postgres_options(words) == wanted


@QUICK
@given(VALUES | st.just("--a"), st.dictionaries(NAMES, st.lists(st.sampled_from(["1", "-1", "a b"]), min_size=1)))
def test_the_options_of_valkey_keep_their_values(password: str, options: dict[str, list[str]]) -> None:
    words = [word for name, values in options.items() for word in (f"--{name}", *values)]
    wanted = {name: " ".join(values) for name, values in options.items()} | {"requirepass": password}
    assert store_words.valkey_options(["--requirepass", password, *words]) == wanted


PARTS = ("a", " ", "'", '"', "''", "'$A'", '"$A"', "$A", "${A}", '"a ${B:?}"', "\\\n", "\\", "#", "$", "=")


@QUICK
@given(st.lists(st.sampled_from(PARTS), max_size=6).map("".join), VALUES)
def test_a_script_has_the_words_that_a_shell_finds_or_is_unknown(text: str, value: str) -> None:
    variables = {"A": value, "B": "b 'b"}
    words = store_words.of_script(f"x {text}", variables, str)
    if words is None:
        assert set(text) & set("'\"\\#$")
    else:
        printed = subprocess.check_output(
            ["/bin/sh", "-c", shlex.join(["printf", r"%s\0"]) + f" x {text}"], env=variables
        )
        assert words == printed.decode().split("\0")[:-1]
