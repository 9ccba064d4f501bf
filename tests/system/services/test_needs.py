"""An entry of `services` says what it needs, and an ordinary Django application gets it.

See docs/reference/services.md#needs.
"""

import base64
import html
import json
import re
import time
import uuid
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

import httpx
import pytest

from tests.support import buckets, deploys, faults, people, watch
from tests.support.commands import freehold
from tests.support.needs import (
    WRITABLE_SECONDS,
    Answer,
    Loss,
    asked,
    deletes,
    eventually,
    inside,
)
from tests.support.site import HostError, Site
from tests.system.services import application
from tests.system.services.application import NAME, NUMBER, WORKER
from tests.system.services.declared import IDLE, Declared

pytestmark = pytest.mark.slow("four minutes", "needs")

PLAIN = "plain"
STARTED = f"systemctl show --property=InvocationID --value svc-{NAME}@1 svc-{WORKER}@1"
TABLE = """import os, psycopg
psycopg.connect(os.environ["DATABASE_URL"], autocommit=True).execute("CREATE TABLE IF NOT EXISTS made AS SELECT 1")"""
BROWSERS = 2


def declare(declared: Declared) -> None:
    """`plain` has neither a port nor a health check."""
    application.declare(declared)
    command = ["sh", "-c", 'sleep 1; test -z "$BROKEN" && exec sleep infinity']
    keys = {"command": command, "pre_deploy": ["python3", "-c", TABLE], "needs": {"postgres": {"connections": 2}}}
    declared.entries[PLAIN] = declared.image(PLAIN) | IDLE | keys


def sql(site: Site, service: str, *statements: str, database: str = NAME) -> str:
    """Return the first value of the last statement, run in one session with a replica's DATABASE_URL."""
    connect = f"psycopg.connect(os.environ['DATABASE_URL'], dbname={database!r}, autocommit=True)"
    run = f"print([c.execute(one) for one in {statements!r}][-1].fetchone()[0])"
    return inside(site, service, f"import psycopg\nc = {connect}\n{run}")


def test_the_owner_migrates_and_the_replicas_only_read_and_write(site: Site, client: httpx.Client) -> None:
    key = uuid.uuid4().hex
    client.post(f"/notes/rows/{key}", content="café").raise_for_status()
    eventually(client, f"/notes/rows/{key}", "café")
    assert sql(site, NAME, "SELECT tableowner FROM pg_tables WHERE tablename = 'django_session'") == f"{NAME}_owner"
    assert sql(site, NAME, "SELECT ('[0,3]'::vector <-> '[4,0]') * similarity('a', 'a')") == "5.0"
    with pytest.raises(HostError, match="must be owner"):
        sql(site, NAME, "DROP TABLE django_session")
    assert "_owner" not in inside(site, NAME, "print(os.environ, open('/run/secrets/DATABASE_URL').read())")


def test_a_second_service_shares_the_database_as_its_owner(site: Site, client: httpx.Client) -> None:
    """It keeps its connection for the whole session, and PgBouncer resets it afterwards."""
    key = uuid.uuid4().hex
    client.post(f"/notes/rows/{key}", content="shared").raise_for_status()
    copy = "CREATE TEMP TABLE t AS TABLE django_session"
    assert sql(site, WORKER, copy, f"TABLE t ORDER BY session_key != '{key}'") == key
    assert sql(site, WORKER, "SELECT to_regclass('t')") == "None"


def test_a_worker_without_health_check_is_not_deployed_if_it_ends(site: Site, declared: Declared) -> None:
    broken = declared.image("broken", Env=["PATH=/usr/bin:/bin", "PYTHONPATH=/opt/orders/lib", "BROKEN=1"])
    status, printed = deploys.run(PLAIN, broken["image"], Path(broken["archive"]), service_ready_seconds=20)
    assert status != 0
    assert "exits at each start" in printed or "does not keep running" in printed, deploys.complaint(printed)
    running = site.ask_all(site.groups["app"], f"sudo podman inspect --format '{{{{.ImageName}}}}' {PLAIN}-1")
    assert all(isinstance(image, str) and "broken" not in image for image in running.values()), running


def test_a_rejected_message_becomes_a_dead_letter(client: httpx.Client) -> None:
    text = uuid.uuid4().hex
    client.post("/notes/messages/mails", content=text).raise_for_status()
    assert client.delete("/notes/messages/mails").text == text
    eventually(client, "/notes/messages/mails-dead", text)


def test_boto3_finds_the_bucket_and_operators_get_its_key(client: httpx.Client) -> None:
    key = uuid.uuid4().hex
    client.post(f"/notes/objects/{key}", content="text").raise_for_status()
    assert client.get(f"/files/{NAME}/{key}").text == "text"
    assert buckets.contents(buckets.client(buckets.access(NAME)), key, NAME) == {"": b"text"}


def test_users_log_in(site: Site, client: httpx.Client) -> None:
    user = people.new_user()
    with people.browser(site) as other:
        assert people.sign_up(other, user)
    page = client.get("/notes/login", follow_redirects=True).text
    action = html.unescape(re.findall(r'action="([^"]+)"', page)[0])
    assert client.post(action, data={"username": user, "password": people.PASSWORD}, follow_redirects=True).text == user


def test_credentials_open_nothing_else(site: Site) -> None:
    with pytest.raises(HostError, match="permission denied for database"):
        sql(site, NAME, "SELECT 1", database="orders")
    other = f"os.environ['AMQP_URL'].removesuffix({NAME!r}) + 'orders'"
    with pytest.raises(HostError, match="NOT_ALLOWED"):
        inside(site, NAME, f"import pika\npika.BlockingConnection(pika.URLParameters({other}))")
    with pytest.raises(HostError, match=r"NoSuchBucket|AccessDenied"):
        inside(site, NAME, f"import boto3\nboto3.client('s3').list_objects_v2(Bucket={buckets.PUBLIC!r})")
    for gateway in (f"10.89.{NUMBER}.1", f"10.89.{NUMBER + 1}.1"):
        with pytest.raises(HostError, match="timed out"):
            inside(site, WORKER, f"import socket\nsocket.create_connection(({gateway!r}, 15471), 2)")


def test_containers_trust_the_platform_and_the_public_authorities(site: Site) -> None:
    bundle = inside(site, NAME, "print(open(os.environ['REQUESTS_CA_BUNDLE']).read())")
    assert site.authority.read_text(encoding="ascii").strip() in bundle
    assert bundle.count("BEGIN CERTIFICATE") > 100


def test_status_shows_the_replicas_and_the_needs(site: Site, client: httpx.Client) -> None:
    client.post("/notes/messages/mails", content="waits").raise_for_status()
    watch.wait_for(lambda: [] if "mails 1," in (shown := freehold("status", NAME)) else [shown])
    eventually(client, "/notes/messages/mails", "waits")
    found = json.loads(freehold("status", NAME, "--json"))
    assert found["replicas"] == {host: {"1": "running"} for host in site.groups["app"]}
    assert found["needs"]["postgres"].startswith(f"database {NAME} on {site.primary()}, ")


def test_a_dump_is_imported_as_a_whole_or_not_at_all(site: Site, tmp_path: Path) -> None:
    table, dump = f"t{uuid.uuid4().hex}", tmp_path / "dump.sql"
    rows = f"CREATE TABLE {table} (name text);\nCOPY {table} FROM stdin;\ncafé\n\\.\n"
    dump.write_text(f"{rows}SELECT no_such_function();\n", encoding="utf-8")
    with pytest.raises(AssertionError, match="no_such_function"):
        freehold("import", NAME, str(dump))
    assert sql(site, NAME, f"SELECT to_regclass('{table}')") == "None"
    dump.write_text(rows, encoding="utf-8")
    freehold("import", NAME, str(dump))
    assert sql(site, NAME, f"TABLE {table}") == "café"
    assert f"{NAME}_owner" in freehold("psql", WORKER, stdin="SELECT session_user")


@pytest.mark.parametrize("options", ["--format=custom", "--no-owner --no-acl", "--no-owner --no-acl --compress=gzip"])
def test_a_dump_of_pg_dump_is_imported_unless_it_is_cut_off(site: Site, tmp_path: Path, options: str) -> None:
    table, dump = f"t{uuid.uuid4().hex}", tmp_path / "dump"
    site.sql(f"CREATE TABLE {table} AS SELECT md5(n::text) FROM generate_series(1, 20000) n", "postgres")  # noqa: S608
    whole = base64.b64decode(site.ask(site.primary(), f"sudo -u postgres pg_dump {options} -t {table} | base64"))
    site.sql(f"DROP TABLE {table}", "postgres")
    dump.write_bytes(whole[: len(whole) // 2])
    with pytest.raises(AssertionError, match=r"end.of.(file|stream)|cut off"):
        freehold("import", NAME, str(dump))
    dump.write_bytes(whole)
    freehold("import", NAME, str(dump))
    assert sql(site, NAME, f"SELECT count(*) FROM {table}") == "20000"  # noqa: S608


def test_a_service_does_not_take_over_a_database_of_somebody_else(site: Site, declared: Declared) -> None:
    site.sql("CREATE DATABASE occupied", "postgres")
    try:
        with (
            declared.trying(PLAIN, needs={"postgres": {"name": "occupied"}}),
            pytest.raises(AssertionError, match="its owner is postgres instead of occupied_owner"),
        ):
            watch.configure("patroni", "postgres")
    finally:
        site.sql("DROP DATABASE occupied", "postgres")


def during_change(declared: Declared) -> Iterator[None]:
    """A running service that gets another database is migrated."""
    declared.entries[PLAIN]["needs"]["postgres"]["name"] = name = f"n{declared.began}"
    yield
    assert declared.site.sql("TABLE made", name) == [["1"]]


@contextmanager
def reading(site: Site) -> Iterator[list[Answer]]:
    page = f"/notes/rows/{uuid.uuid4().hex}"
    with people.browser(site) as client:
        client.post(page, content="kept").raise_for_status()
        eventually(client, page, "kept")
    with asked(site, "GET", page, "kept") as reads:
        yield reads


def during_cut_off(declared: Declared, loss: Loss) -> Iterator[None]:
    """No read fails, although they go to the standbys."""
    with reading(declared.site) as reads:
        yield
    assert loss.failures(reads) == []


def new_users(site: Site, count: int) -> dict[str, str]:
    """Return the subjects of new users. Keycloak's connections then are in a process that checks no server."""
    subjects = {}
    for user in (people.new_user() for _ in range(count)):
        with people.browser(site) as client:
            subjects[user] = people.sign_up(client, user)
    assert all(subjects.values())
    faults.insist(site, site.groups["identity"], "sudo systemctl reload host-proxy")
    return subjects


def during_drain(declared: Declared, host: str) -> Iterator[None]:
    """No login fails."""
    site, subjects = declared.site, new_users(declared.site, BROWSERS)
    with ExitStack() as stack:
        logins = {user: stack.enter_context(people.logging_in(site, user, pause=2)) for user in subjects}
        yield
    assert site.primary() != host
    assert {user: set(some) for user, some in logins.items()} == {user: {one} for user, one in subjects.items()}


def during_power_cut(declared: Declared, loss: Loss) -> Iterator[None]:
    """No read fails, writes and logins come back, and nothing restarts for that."""
    site = declared.site
    others, ((user, subject),) = [one for one in site.groups["app"] if one != loss.host], new_users(site, 1).items()
    started = site.ask_all(others, STARTED)

    def refusals() -> list[str]:
        with people.browser(site) as client:
            client.timeout = httpx.Timeout(5)
            try:
                return [] if people.log_in(client, user) == subject else ["the login gave no session"]
            except httpx.TransportError as error:
                return [repr(error)]

    with reading(site) as reads, asked(site, "POST", "/notes/rows/{}", "") as writes:
        yield
    # Keycloak must connect to the new primary, and the proxies must find it ready.
    watch.wait_for(refusals, loss.cut + WRITABLE_SECONDS + 35 - time.monotonic(), pause=1)
    application.uses_its_needs(site)
    print(f"PostgreSQL took the first write after {loss.pause(writes):.1f} s")
    assert loss.failures(reads) == []
    assert loss.pause(writes) < WRITABLE_SECONDS
    yield
    assert site.ask_all(others, STARTED) == started


def during_removal(declared: Declared) -> Iterator[None]:
    """Data stays until its deletion is confirmed."""
    site, key = declared.site, uuid.uuid4().hex
    with people.browser(site) as client:
        for page in (f"rows/{key}", f"objects/é %25{key}", "messages/mails"):
            client.post(f"/notes/{page}", content=key).raise_for_status()
    with pytest.raises(AssertionError, match=f"First remove {NAME}"):
        freehold("remove", NAME)
    assert not deletes(site, NAME)
    yield
    host = site.primary()
    assert [key] in site.sql("SELECT session_data FROM django_session", NAME)
    assert "mails\t1" in site.ask(host, f"sudo rabbitmqctl list_queues --vhost {NAME}")
    assert site.ask(host, f"sudo grep -rl --include='*.data' {key} /var/lib/swift")
    with pytest.raises(AssertionError, match="must be the name of the environment"):
        freehold("remove", NAME, "--delete-data")
    assert [deletes(site, NAME), deletes(site, NAME)] == [True, False]
    assert [NAME] not in site.sql("SELECT datname FROM pg_database UNION SELECT rolname FROM pg_roles", "postgres")
    assert NAME not in site.ask(
        host, "sudo rabbitmqctl list_vhosts; sudo rabbitmqctl list_users; sudo ls /var/lib/valkey/own"
    )
    assert [NAME] not in site.sql("SELECT client_id FROM client", "keycloak")
    assert not site.ask(host, f"sudo grep -rlx --include='*.data' {key} /var/lib/swift || test $? = 1")
    # What the inventory lists is not the data of a need.
    assert [name for name in ("orders", "pictures", "keycloak") if deletes(site, name)] == []
