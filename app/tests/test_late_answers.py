"""A busy process or store answers late. That must not cause more work, which would make it later still."""

import asyncio
import re
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

import psycopg
import pytest
import uvloop

from orders.settings import Settings
from orders.stores.cache import REST_SECONDS, Hints
from orders.stores.postgres import deadline
from orders.stores.valkey import PREFIX
from servers import START_SECONDS, TRIES, Valkey, frozen
from service import Platform


async def store(hints: Hints, key: str) -> None:
    """Return when the cache has confirmed a value for the key."""
    async with asyncio.timeout(START_SECONDS):
        while not await hints.remember({key: b"value"}, 60):  # noqa: ASYNC110  (the cache has no event for this)
            await asyncio.sleep(0.1)


@asynccontextmanager
async def cache(platform: Platform, cluster: Valkey, key: str) -> AsyncIterator[Hints]:
    """Yield a client of the cluster that has stored the key."""
    hints = Hints(Settings.from_environment({**platform.environment, "ORDERS_VALKEY_CACHE_NODES": cluster.addresses}))
    hints.start()
    try:
        await store(hints, key)
        yield hints
    finally:
        await hints.stop()


def owner(cluster: Valkey, key: str) -> int:
    (port,) = (port for port in cluster.primaries() if cluster.cli(port, "keys", PREFIX + key).strip())
    return port


def accepted(cluster: Valkey) -> list[int]:
    """Return how many connections each node has accepted, including the one that asks."""
    said = [cluster.cli(port, "info", "stats") for port in cluster.ports]
    return [int(re.findall(r"total_connections_received:(\d+)", each)[0]) for each in said]


def test_a_late_answer_of_valkey_opens_no_connection(platform: Platform, name: str) -> None:
    cluster = platform.valkey

    async def opened() -> int:
        async with cache(platform, cluster, name) as hints:
            await asyncio.sleep(2 * REST_SECONDS)
            node = cluster.nodes[owner(cluster, name) - cluster.ports[0]]
            before = sum(accepted(cluster))
            with frozen(node):
                assert await hints.get(name) is None
            await store(hints, name)
            await asyncio.sleep(REST_SECONDS)
            return sum(accepted(cluster)) - before - len(cluster.ports)

    # A service that another test has started may connect meanwhile.
    assert any(uvloop.run(opened()) == 0 for _ in range(TRIES))


def test_the_cache_finds_the_replica_that_replaces_a_silent_node(platform: Platform, name: str) -> None:
    cluster = platform.valkey_sessions  # this one has replicas

    async def replaced() -> None:
        async with cache(platform, cluster, name) as hints:
            with frozen(cluster.nodes[owner(cluster, name) - cluster.ports[0]]):
                assert await hints.get(name) is None
                await store(hints, name)
                assert await hints.get(name) == b"value"

    try:
        uvloop.run(replaced())
    finally:
        cluster.wait()


def test_an_answer_of_postgresql_counts_if_only_this_process_was_late(platform: Platform) -> None:
    settings = Settings.from_environment(platform.environment)

    async def read(query: str, busy_seconds: float) -> object:
        async with await psycopg.AsyncConnection.connect(
            settings.conninfo(settings.database_url), autocommit=True
        ) as connection:
            await connection.execute("SELECT")
            with deadline(connection, 0.3):
                asyncio.get_running_loop().call_later(0.01, time.sleep, busy_seconds)
                found = await (await connection.execute(query)).fetchone()
            await connection.execute("SELECT")
            return found

    assert uvloop.run(read("SELECT 1 FROM pg_sleep(0.1)", 1.5)) == (1,)
    with pytest.raises(psycopg.OperationalError):
        uvloop.run(read("SELECT 1 FROM pg_sleep(3)", 0.5))
