"""A program keeps the logins of its Compose file while the platform changes its own. test_clients.py has the rest."""

import json
import shlex
from collections.abc import Iterator
from datetime import UTC, datetime

import pytest

from tests.support import deploys, health, images, watch
from tests.support.commands import freehold
from tests.support.needs import converge, variables_file
from tests.support.site import HostError, Site

pytestmark = pytest.mark.slow("ten minutes", "applications")

NAME, DATABASE, GATEWAY = "ordinary", "Its_Data", "10.89.91.1"
INIT = [{"name": "1.sql", "content": "CREATE EXTENSION vector; CREATE TABLE seen AS SELECT '[3,4]'::vector AS place;"}]
ENTRY = {
    "name": NAME,
    "number": 91,
    "memory_mb": 96,
    "command": ["sleep", "infinity"],
    "drain_seconds": 1,
    "settings": {"DATABASE_URL": "postgres://app:changeme@db/app", "REDIS_URL": "redis://:changeme@redis/2"},
    "aliases": {"postgres": ["db"], "valkey": ["redis"]},
    "needs": {
        "postgres": {"trusted": True, "extensions": ["vector"], "init": INIT, "database": DATABASE}
        | {"locale": "en_US.UTF-8", "accept": {"user": "app", "password": "changeme", "database": "app"}},
        "valkey": {"trusted": True, "accept": {"password": "changeme"}},
        "rabbitmq": {},
    },
}
PROGRAM = """
import os, psycopg, valkey
pool = [psycopg.connect(os.environ["DATABASE_URL"], autocommit=True, connect_timeout=10) for _ in range(20)]
print(*pool[-1].execute("UPDATE seen SET place = place RETURNING current_user, place <-> '[0,0]'").fetchall())
other = valkey.Valkey("redis", db=2, password="changeme")
print(valkey.from_url(os.environ["REDIS_URL"]).set("key", 1), other.get("key"))
assert pool[0].execute("SELECT 'adam' < 'Zoe'").fetchone() == (True,)
"""
RETURNING = """
import os, pika
channel = pika.BlockingConnection(pika.URLParameters(os.environ["AMQP_URL"])).channel()
channel.queue_declare("own", durable=True)
channel.confirm_delivery()
channel.basic_publish("", "own", b"kept")
for _, (delivery, _, body) in zip(range(25), channel.consume("own", inactivity_timeout=10)):
    channel.basic_nack(delivery.delivery_tag)
print(body.decode())
"""


@pytest.fixture(scope="module", autouse=True)
def _service(site: Site, tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    archive = tmp_path_factory.mktemp("trusted") / "image.tar"
    environment = ["PATH=/usr/bin:/bin", "PYTHONPATH=/opt/orders/lib"]
    digest = images.variant(site.lab.state / "artifacts/orders.tar", archive, NAME, {}, Env=environment)
    added = [ENTRY | {"image": f"{NAME}@{digest}", "archive": str(archive)}]
    variables = {"services": "{{ topology_order_services + added }}", "added": added}
    variables_file(site).write_text(json.dumps(variables), encoding="utf-8")
    try:
        converge()
        yield
    finally:
        variables_file(site).unlink(missing_ok=True)


def works(site: Site, hosts: list[str]) -> None:
    """Wait until the replicas of these hosts write to both stores."""

    def complaints() -> list[str]:
        found = site.ask_all(hosts, f"sudo podman exec --interactive {NAME}-1 python3 -", PROGRAM)
        right = f"('{NAME}_owner', 5.0)\nTrue b'1'"
        return [f"{host}: {text}" for host, text in found.items() if str(text).strip() != right]

    watch.wait_for(complaints)


def test_each_replica_uses_its_stores_and_a_second_run_changes_nothing(site: Site) -> None:
    assert converge() == set()
    works(site, site.groups["app"])


def test_its_own_queue_keeps_a_message_that_is_returned_and_is_watched(site: Site) -> None:
    assert "kept" in site.ask(site.groups["app"][0], f"sudo podman exec --interactive {NAME}-1 python3 -", RETURNING)
    used = 'rabbitmq_detailed_queue_messages_bytes{queue="own"} > 0 and on (vhost) freehold_queue_quota_bytes'
    watch.wait_for(lambda: [] if watch.query(site, used) else ["no size of the queue"])


@pytest.mark.parametrize("port", [5432, 6379])
def test_the_host_and_another_service_do_not_get_in(site: Site, port: int) -> None:
    host, connect = site.groups["app"][0], f"import socket; socket.create_connection(('{GATEWAY}', {port}), 2)"
    with pytest.raises(HostError, match="Connection refused"):
        site.ask(host, "python3 -", connect)
    with pytest.raises(HostError, match="timed out"):
        site.ask(host, "sudo podman exec --interactive orders-api-1 python3 -", connect)


def test_its_database_goes_back_alone_and_that_can_be_undone(site: Site) -> None:
    """tests/integration/servers/test_service_restore.py has the details."""
    done = 'freehold_backup_done_timestamp_seconds{part="database"}'
    watch.wait_for(lambda: [] if watch.query(site, done) else ["no backup yet"])
    moment, confirm = datetime.now(UTC).isoformat(" "), f"--confirm={site.inventory}"
    site.sql("ALTER TABLE seen RENAME TO migrated", DATABASE)
    standby = next(host for host in site.groups["data"] if host != site.primary())
    site.ask(
        standby, f"sudo systemd-run --collect --unit=reader --uid=postgres psql -c 'SELECT pg_sleep(600)' {DATABASE}"
    )

    printed = freehold("restore", f"--service={NAME}", f"--to={moment}", confirm, seconds=300)
    works(site, site.groups["app"])
    watch.wait_for(lambda: site.ask(standby, "systemctl list-units --plain --no-legend reader.service").splitlines())
    assert converge() == set()
    (kept,) = json.loads(freehold("backups", "--json"))["databases"]
    assert f"--undo {kept}" in printed

    printed = freehold("restore", f"--service={NAME}", f"--undo={kept}", confirm)
    site.sql("ALTER TABLE migrated RENAME TO seen", DATABASE)
    works(site, site.groups["app"])
    freehold(*shlex.split(printed.rpartition("freehold ")[2]), confirm)
    assert site.sql("SELECT count(*) FROM pg_database WHERE datname ~ '_until_'") == [["0"]]


def test_it_survives_a_power_cut_of_the_primary(site: Site) -> None:
    health.wait_until_whole(site)
    host = site.primary()
    site.lab.power_cut(host)
    try:
        works(site, [one for one in site.groups["app"] if one != host])
    finally:
        site.lab.power_on(host)
    health.wait_until_whole(site)
    works(site, site.groups["app"])


def test_it_survives_a_new_certificate(site: Site) -> None:
    host = site.groups["app"][0]
    site.ask(host, "sudo rm /etc/freehold/pki/host_proxy.crt /etc/freehold/pki/series/host_proxy.json")
    recap, _, printed = deploys.converge("--tags", "certificates", "--limit", host)
    assert recap[host].changed, deploys.complaint(printed)
    works(site, [host])


@pytest.mark.slow("half an hour", "encryption-rotation")
def test_it_survives_new_passwords(site: Site) -> None:
    freehold("secrets", "rotate", seconds=3600)
    works(site, site.groups["app"])


def test_its_database_is_deleted_on_request(site: Site) -> None:
    variables_file(site).unlink()
    freehold("remove", NAME, "--delete-data", f"--confirm={site.inventory}", seconds=1200)
    names = site.sql("SELECT datname FROM pg_database UNION ALL SELECT rolname FROM pg_roles", "postgres")
    assert not [name for (name,) in names if name.startswith((NAME, DATABASE))]
