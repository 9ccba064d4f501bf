"""A program keeps the logins of its Compose file. tests/integration/containers has the details."""

import json
import shlex
from collections.abc import Iterator
from datetime import UTC, datetime

import pytest

from tests.support import watch
from tests.support.commands import freehold
from tests.support.needs import Loss, deletes
from tests.support.site import HostError, Site
from tests.system.services import application
from tests.system.services.application import TRUSTED as NAME
from tests.system.services.application import TRUSTED_DATABASE as DATABASE
from tests.system.services.application import keeps_its_logins as works
from tests.system.services.declared import Declared

pytestmark = pytest.mark.slow("two minutes", "needs")

GATEWAY = f"10.89.{application.TRUSTED_NUMBER}.1"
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


def declare(declared: Declared) -> None:
    application.declare(declared)


def test_each_replica_uses_its_stores(site: Site) -> None:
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


def during_rest(declared: Declared, _: list[str]) -> Iterator[None]:
    """Its database goes back alone, and that can be undone. test_service_restore.py has the details."""
    site = declared.site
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
    yield
    (kept,) = json.loads(freehold("backups", "--json"))["databases"]
    assert f"--undo {kept}" in printed

    printed = freehold("restore", f"--service={NAME}", f"--undo={kept}", confirm)
    site.sql("ALTER TABLE migrated RENAME TO seen", DATABASE)
    works(site, site.groups["app"])
    freehold(*shlex.split(printed.rpartition("freehold ")[2]), confirm)
    assert site.sql("SELECT count(*) FROM pg_database WHERE datname ~ '_until_'") == [["0"]]


def during_power_cut(declared: Declared, loss: Loss) -> Iterator[None]:
    site = declared.site
    yield
    works(site, [one for one in site.groups["app"] if one != loss.host])
    yield
    works(site, site.groups["app"])


def during_removal(declared: Declared) -> Iterator[None]:
    yield
    assert deletes(declared.site, NAME)
    names = declared.site.sql("SELECT datname FROM pg_database UNION ALL SELECT rolname FROM pg_roles", "postgres")
    assert not [name for (name,) in names if name.startswith((NAME, DATABASE))]
