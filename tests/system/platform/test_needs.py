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
from pathlib import Path

import httpx
import pytest

from freehold.connect import playbooks
from freehold.sample import app_image
from tests.support import buckets, deploys, health, images, people, watch
from tests.support.commands import freehold
from tests.support.needs import (
    PAUSE_SECONDS,
    VIP_SECONDS,
    WRITABLE_SECONDS,
    asked,
    converge,
    eventually,
    inside,
    variables_file,
)
from tests.support.site import HostError, Site

pytestmark = pytest.mark.slow("fifteen minutes", "needs")

SOURCE = Path(__file__).with_name("notes")
NAME, ADMIN = "my-notes", "notes-admin"
STARTED = f"systemctl show --property=InvocationID --value svc-{NAME}@1"


def entries(site: Site, folder: Path) -> list[dict[str, object]]:
    """Return the application, and a worker without a port that shares its database."""
    archive = folder / "notes.tar"
    added = {"opt/lib": app_image.site_packages(SOURCE / "requirements.txt"), "opt/notes.py": SOURCE / "notes.py"}
    digest = images.variant(
        site.lab.state / "artifacts" / "orders.tar",
        archive,
        "notes",
        added,
        Cmd=["python3", "-m", "granian", "--interface=wsgi", "--host=0.0.0.0", "--port=8000", "notes:application"],
        Env=["PATH=/usr/bin:/bin", "PYTHONPATH=/opt:/opt/lib:/opt/orders/lib"],
    )
    both = {"image": f"notes@{digest}", "archive": str(archive)}
    return [
        {
            **both,
            "name": NAME,
            "number": 78,
            "port": 8000,  # like the sample shop
            "health": "/health",
            "routes": [
                {"path": "/notes/", "timeout_ms": 20000},
                {"path": "/notes/rows/", "method": "GET", "retries": 3, "retry_timeouts": True},
            ],
            "pre_deploy": ["python3", "-m", "notes", "migrate"],
            "needs": {
                "postgres": {"extensions": ["pgvector", "pg_trgm"]},
                "rabbitmq": {"queues": ["mails"]},
                "bucket": {"public": True},
                "login": None,
            },
        },
        {
            **both,
            "name": ADMIN,
            "number": 79,
            "memory_mb": 64,
            "command": ["sh", "-c", 'sleep 1; test -z "$BROKEN" && exec sleep infinity'],
            "drain_seconds": 1,
            "needs": {"postgres": {"name": NAME, "owner": True}},
        },
    ]


@pytest.fixture(scope="module")
def notes(site: Site, tmp_path_factory: pytest.TempPathFactory) -> Iterator[httpx.Client]:
    """Add the entries to the inventory, converge, and return a browser."""
    added = {"services": "{{ topology_order_services + notes }}", "notes": entries(site, tmp_path_factory.mktemp("n"))}
    variables_file(site).write_text(json.dumps(added), encoding="utf-8")
    try:
        converge()
        with people.browser(site) as browser:
            watch.wait_for(lambda: [] if browser.get("/notes/login").is_redirect else ["the edge has no replica"])
            yield browser
    finally:
        variables_file(site).unlink(missing_ok=True)


def sql(site: Site, service: str, *statements: str, database: str = NAME) -> str:
    """Return the first value of the last statement, run in one session with a replica's DATABASE_URL."""
    connect = f"psycopg.connect(os.environ['DATABASE_URL'], dbname={database!r}, autocommit=True)"
    run = f"print([c.execute(one) for one in {statements!r}][-1].fetchone()[0])"
    return inside(site, service, f"import psycopg\nc = {connect}\n{run}")


def test_the_owner_migrates_and_the_replicas_only_read_and_write(site: Site, notes: httpx.Client) -> None:
    key = uuid.uuid4().hex
    notes.post(f"/notes/rows/{key}", content="café").raise_for_status()
    eventually(notes, f"/notes/rows/{key}", "café")
    assert sql(site, NAME, "SELECT tableowner FROM pg_tables WHERE tablename = 'django_session'") == f"{NAME}_owner"
    assert sql(site, NAME, "SELECT ('[0,3]'::vector <-> '[4,0]') * similarity('a', 'a')") == "5.0"
    with pytest.raises(HostError, match="must be owner"):
        sql(site, NAME, "DROP TABLE django_session")
    assert "_owner" not in inside(site, NAME, "print(os.environ, open('/run/secrets/DATABASE_URL').read())")


def test_a_second_service_shares_the_database_as_its_owner(site: Site, notes: httpx.Client) -> None:
    """It keeps its connection for the whole session, and PgBouncer resets it afterwards."""
    key = uuid.uuid4().hex
    notes.post(f"/notes/rows/{key}", content="shared").raise_for_status()
    copy = "CREATE TEMP TABLE t AS TABLE django_session"
    assert sql(site, ADMIN, copy, f"TABLE t ORDER BY session_key != '{key}'") == key
    assert sql(site, ADMIN, "SELECT to_regclass('t')") == "None"


@pytest.mark.usefixtures("notes")
def test_a_worker_without_health_check_is_not_deployed_if_it_ends(site: Site, tmp_path: Path) -> None:
    source, archive = site.lab.state / "artifacts" / "orders.tar", tmp_path / "broken.tar"
    digest = images.variant(source, archive, "broken", Env=["PATH=/usr/bin:/bin", "BROKEN=1"])
    status, printed = deploys.run(ADMIN, f"notes@{digest}", archive, service_ready_seconds=20)
    assert status != 0
    assert "exits at each start" in printed or "does not keep running" in printed, deploys.complaint(printed)
    running = site.ask_all(site.groups["app"], f"sudo podman inspect --format '{{{{.ImageName}}}}' {ADMIN}-1")
    assert all(isinstance(image, str) and digest not in image for image in running.values()), running


def test_a_rejected_message_becomes_a_dead_letter(notes: httpx.Client) -> None:
    text = uuid.uuid4().hex
    notes.post("/notes/messages/mails", content=text).raise_for_status()
    assert notes.delete("/notes/messages/mails").text == text
    eventually(notes, "/notes/messages/mails-dead", text)


def test_boto3_finds_the_bucket_and_operators_get_its_key(notes: httpx.Client) -> None:
    key = uuid.uuid4().hex
    notes.post(f"/notes/objects/{key}", content="text").raise_for_status()
    assert notes.get(f"/files/{NAME}/{key}").text == "text"
    assert buckets.contents(buckets.client(buckets.access(NAME)), key, NAME) == {"": b"text"}


def test_users_log_in(site: Site, notes: httpx.Client) -> None:
    user = people.new_user()
    with people.browser(site) as other:
        assert people.sign_up(other, user)
    page = notes.get("/notes/login", follow_redirects=True).text
    action = html.unescape(re.findall(r'action="([^"]+)"', page)[0])
    assert notes.post(action, data={"username": user, "password": people.PASSWORD}, follow_redirects=True).text == user


@pytest.mark.usefixtures("notes")
def test_credentials_open_nothing_else(site: Site) -> None:
    with pytest.raises(HostError, match="permission denied for database"):
        sql(site, NAME, "SELECT 1", database="orders")
    other = f"os.environ['AMQP_URL'].removesuffix({NAME!r}) + 'orders'"
    with pytest.raises(HostError, match="NOT_ALLOWED"):
        inside(site, NAME, f"import pika\npika.BlockingConnection(pika.URLParameters({other}))")
    with pytest.raises(HostError, match=r"NoSuchBucket|AccessDenied"):
        inside(site, NAME, f"import boto3\nboto3.client('s3').list_objects_v2(Bucket={buckets.PUBLIC!r})")
    for gateway in ("10.89.78.1", "10.89.79.1"):
        with pytest.raises(HostError, match="timed out"):
            inside(site, ADMIN, f"import socket\nsocket.create_connection(({gateway!r}, 15471), 2)")


@pytest.mark.usefixtures("notes")
def test_containers_trust_the_platform_and_the_public_authorities(site: Site) -> None:
    bundle = inside(site, NAME, "print(open(os.environ['REQUESTS_CA_BUNDLE']).read())")
    assert site.authority.read_text(encoding="ascii").strip() in bundle
    assert bundle.count("BEGIN CERTIFICATE") > 100


def test_status_shows_the_replicas_and_the_needs(site: Site, notes: httpx.Client) -> None:
    notes.post("/notes/messages/mails", content="waits").raise_for_status()
    watch.wait_for(lambda: [] if "mails 1," in (shown := freehold("status", NAME)) else [shown])
    eventually(notes, "/notes/messages/mails", "waits")
    found = json.loads(freehold("status", NAME, "--json"))
    assert found["replicas"] == {host: {"1": "running"} for host in site.groups["app"]}
    assert found["needs"]["postgres"].startswith(f"database {NAME} on {site.primary()}, ")


@pytest.mark.usefixtures("notes")
def test_a_second_run_changes_nothing() -> None:
    assert converge() == set()


@pytest.mark.usefixtures("notes")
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
    assert f"{NAME}_owner" in freehold("psql", ADMIN, stdin="SELECT session_user")


@pytest.mark.usefixtures("notes")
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


@pytest.mark.parametrize("role", ["primary", "standby"])
def test_a_power_cut_fails_no_read_and_needs_no_restart(site: Site, notes: httpx.Client, role: str) -> None:
    health.wait_until_whole(site)
    primary, page = site.primary(), f"/notes/rows/{uuid.uuid4().hex}"
    host = primary if role == "primary" else next(one for one in site.groups["data"] if one != primary)
    others, has_vip = [one for one in site.groups["app"] if one != host], site.holds_vip(host)
    started = site.ask_all(others, STARTED)
    notes.post(page, content="kept").raise_for_status()
    eventually(notes, page, "kept")
    with asked(site, "GET", page, "kept") as reads, asked(site, "POST", "/notes/rows/{}", "") as writes:
        time.sleep(3)
        began = time.monotonic()
        site.lab.power_cut(host)
        cut = time.monotonic()
        try:
            time.sleep(WRITABLE_SECONDS + 10)
            with people.browser(site) as client:
                client.post("/notes/messages/mails", content=role).raise_for_status()
                eventually(client, "/notes/messages/mails", role)
                client.post(f"/notes/objects/{role}", content=role).raise_for_status()
        except BaseException:
            site.lab.power_on(host)
            raise
    site.lab.power_on(host)
    in_flight = [one for one in reads if has_vip and one.ended > began and one.sent < cut + VIP_SECONDS]
    failed = [round(one.sent - cut, 1) for one in reads if not one.is_right and one not in in_flight]
    pause = min(one.ended for one in writes if one.is_right and one.sent > cut) - cut
    print(f"power cut of a {role}: {len(failed)} of {len(reads)} reads failed, first write after {pause:.1f} s")
    health.wait_until_whole(site)
    assert len(reads) - len(in_flight) > WRITABLE_SECONDS / PAUSE_SECONDS
    assert failed == []
    assert pause < WRITABLE_SECONDS
    assert site.ask_all(others, STARTED) == started


def test_a_running_service_that_gets_a_database_is_migrated(site: Site, notes: httpx.Client) -> None:
    """But it does not take over a database that somebody else owns."""
    before, name = variables_file(site).read_text(encoding="utf-8"), f"n{uuid.uuid4().hex}"
    changed = json.loads(before)
    changed["notes"][0]["needs"]["postgres"] = {"name": name}
    variables_file(site).write_text(json.dumps(changed), encoding="utf-8")
    try:
        site.sql(f"CREATE DATABASE {name}", "postgres")
        assert f"its owner is postgres instead of {name}_owner" in deploys.converge("--limit", site.primary())[2]
        site.sql(f"DROP DATABASE {name}", "postgres")
        converge()
        notes.post("/notes/rows/first", content="text").raise_for_status()
        assert site.sql("SELECT session_key FROM django_session", name) == [["first"]]
    finally:
        variables_file(site).write_text(before, encoding="utf-8")
    converge()


def test_data_stays_until_its_deletion_is_confirmed(site: Site, notes: httpx.Client) -> None:
    key = uuid.uuid4().hex
    for page in (f"rows/{key}", f"objects/é %25{key}", "messages/mails"):
        notes.post(f"/notes/{page}", content=key).raise_for_status()
    with pytest.raises(AssertionError, match=f"First remove {NAME}"):
        freehold("remove", NAME)
    variables_file(site).unlink()
    assert f"remove {NAME} --delete-data" in freehold("remove", NAME, seconds=900)
    assert site.ask_all(site.groups["app"], "ls /etc/freehold/services") == dict.fromkeys(
        site.groups["app"], "orders-api\norders-worker\n"
    )
    host = site.primary()
    assert [key] in site.sql("SELECT session_data FROM django_session", NAME)
    assert "mails\t1" in site.ask(host, f"sudo rabbitmqctl list_queues --vhost {NAME}")
    assert site.ask(host, f"sudo grep -rl --include='*.data' {key} /var/lib/swift")
    delete, confirm = ("remove", NAME, "--delete-data"), f"--confirm={Path(site.inventory).name}"
    with pytest.raises(AssertionError, match="must be the name of the environment"):
        freehold(*delete)
    assert "is deleted" in freehold(*delete, confirm, seconds=900)
    assert [NAME] not in site.sql("SELECT datname FROM pg_database UNION SELECT rolname FROM pg_roles", "postgres")
    assert NAME not in site.ask(host, "sudo rabbitmqctl list_vhosts; sudo rabbitmqctl list_users")
    assert [NAME] not in site.sql("SELECT client_id FROM client", "keycloak")
    assert not site.ask(host, f"sudo grep -rlx --include='*.data' {key} /var/lib/swift || test $? = 1")
    # What the inventory lists is not the data of a need.
    for name in (NAME, "orders", "pictures", "keycloak"):
        recap = playbooks.play(
            site.inventory, "remove", variables={"service": name, "confirm": Path(site.inventory).name}
        )
        assert not any(seen.changed for seen in recap.values()), name
