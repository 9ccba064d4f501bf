"""The edge publishes a TCP service and the stores, for allowed addresses only (docs/deploy/domains.md#tcp-ports)."""

import socket
import ssl
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from pathlib import Path

import httpx
import pika
import psycopg
import pytest

from freehold.lab.machine import run
from tests.support import watch
from tests.support.commands import freehold
from tests.support.site import Site
from tests.system.edge.conftest import PARTNER, STORES

pytestmark = [pytest.mark.slow("four minutes", "edge"), pytest.mark.usefixtures("variables")]

LINES, SEALED, IDLE_SECONDS = 7777, 7778, 5


def connect(site: Site, source: str = "") -> ssl.SSLSocket:
    context = ssl.create_default_context(cafile=site.authority)
    return context.wrap_socket(socket.create_connection((site.vip, LINES), 20, (source, 0)), server_hostname=site.vip)


def say(connection: ssl.SSLSocket, text: str) -> list[str]:
    connection.sendall(f"{text}\n".encode())
    return connection.recv(1000).decode().split()


@contextmanager
def as_partner(site: Site, stranger: Callable[..., str]) -> Iterator[None]:
    """Send from the allowed address: the clients of the stores cannot choose theirs."""
    bridge = run("ip", "-brief", "address", "show", "to", address := stranger(PARTNER)).split()[0]
    run("ip", "route", "add", site.vip, "dev", bridge, "src", address)
    try:
        yield
    finally:
        run("ip", "route", "delete", site.vip, "dev", bridge)


def database(site: Site, store: str) -> psycopg.Connection[tuple[object, ...]]:
    login = {"user": "orders", "dbname": "orders", "password": site.secret("orders_database_password")}
    tls = {"host": "postgres.freehold.internal", "sslmode": "verify-full", "sslrootcert": str(site.authority)}
    return psycopg.connect(psycopg.conninfo.make_conninfo("", hostaddr=site.vip, port=STORES[store], **login, **tls))


def broker(site: Site) -> pika.BlockingConnection:
    tls = pika.SSLOptions(ssl.create_default_context(cafile=site.authority), "rabbitmq.freehold.internal")
    login = pika.PlainCredentials("orders", site.secret("orders_rabbitmq_password"))
    return pika.BlockingConnection(
        pika.ConnectionParameters(site.vip, STORES["rabbitmq"], "orders", login, ssl_options=tls)
    )


def test_a_service_gets_plain_lines_and_the_client_s_address(site: Site, stranger: Callable[..., str]) -> None:
    source, replicas = stranger(), set()

    def missing() -> list[str]:
        with connect(site, source) as connection:
            address, replica, text = say(connection, "Grüße")
        assert (address, text) == (source, "Grüße")
        replicas.add(replica)
        return ["a replica"] * (len(site.groups["app"]) - len(replicas))

    watch.wait_for(missing, pause=0.1)


def test_tls_passes_through_to_a_service_with_its_own_certificate(site: Site, own_certificate: Path) -> None:
    with httpx.Client(verify=ssl.create_default_context(cafile=own_certificate), trust_env=False) as client:
        answer = client.get(f"https://{site.vip}:{SEALED}/a", extensions={"sni_hostname": "sealed"}).json()
    assert (answer["path"], "x-forwarded-for" in answer["headers"]) == ("/a", False)


def test_only_idle_connections_are_closed(site: Site) -> None:
    with connect(site) as connection:
        for _ in range(3):
            time.sleep(IDLE_SECONDS / 2)
            assert say(connection, "a")[-1] == "a"
        assert connection.recv(1) == b""


def test_the_stores_answer_only_an_allowed_address(site: Site, stranger: Callable[..., str]) -> None:
    with as_partner(site, stranger):
        for store, is_standby in (("postgres", False), ("postgres_read", True)):
            with database(site, store) as connection:
                assert connection.execute("SELECT pg_is_in_recovery()").fetchone() == (is_standby,)
        with closing(broker(site)) as line:
            assert line.channel().is_open
    with pytest.raises(psycopg.OperationalError, match=r"closed the connection|reset by peer"):
        database(site, "postgres")
    with pytest.raises((pika.exceptions.AMQPConnectionError, ssl.SSLError, ConnectionError)):
        broker(site)


def test_no_new_connection_fails_while_the_replicas_are_replaced(site: Site) -> None:
    seen: list[str] = []
    with ThreadPoolExecutor(1) as pool:
        replacing = pool.submit(freehold, "restart", "lines")
        while not replacing.done():
            with connect(site) as connection:
                seen.append(say(connection, "a")[1])
            time.sleep(0.1)
        replacing.result()
    print(f"none of {len(seen)} connections failed")
    assert len(set(seen)) == 2 * len(site.groups["app"])
