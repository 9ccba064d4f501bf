"""In a switchover the proxy cuts connections to PostgreSQL, and for some seconds there is no primary."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager

import pytest
from psycopg import AsyncConnection
from psycopg_pool import PoolTimeout

from orders.settings import Settings
from orders.stores import postgres
from service import Platform

CONNECTIONS = 4
# Two databases of one server. The name shows which pool a connection is from.
PRIMARY, REPLICA = "orders", "postgres"


@pytest.fixture(autouse=True)
def patient(monkeypatch: pytest.MonkeyPatch) -> None:
    """Give a busy machine time to connect, and let no pause end by itself."""
    monkeypatch.setattr(postgres, "POOL_SECONDS", 3)
    monkeypatch.setattr(postgres, "QUERY_SECONDS", 30)
    monkeypatch.setattr(postgres, "REPLICAS_REST_SECONDS", 600)


@asynccontextmanager
async def opened(platform: Platform, *, has_primary: bool) -> AsyncIterator[postgres.Database]:
    """Connect without the pooler, so that PostgreSQL can cut the connections."""
    server = platform.postgres
    urls = {
        "ORDERS_DATABASE_URL": server.url(server.port if has_primary else 1, PRIMARY),
        "ORDERS_DATABASE_RO_URL": server.url(server.port, REPLICA),
    }
    database = postgres.Database(Settings.from_environment(platform.environment | urls))
    async with database.lifespan(None):
        yield database


async def backend(connection: AsyncConnection) -> int:
    await connection.execute("SELECT")
    return connection.info.backend_pid


def cut(platform: Platform, backends: list[int]) -> None:
    with platform.postgres.admin() as admin:
        admin.execute("SELECT pg_terminate_backend(pid, 30000) FROM unnest(%s::int[]) pid", [backends])


@pytest.mark.parametrize("on_primary", [False, True])
def test_idle_connections_that_were_cut_fail_no_request(platform: Platform, on_primary: bool) -> None:
    async def before_and_after() -> tuple[list[int], int]:
        together = asyncio.Barrier(CONNECTIONS)

        async def hold(connection: AsyncConnection) -> int:
            await together.wait()
            return await backend(connection)

        async with opened(platform, has_primary=on_primary) as database:
            before = await asyncio.gather(*(database.read(hold, newest=on_primary) for _ in range(CONNECTIONS)))
            cut(platform, before)
            return before, await database.read(backend, newest=on_primary)

    before, after = asyncio.run(before_and_after())
    assert len({*before, after}) == CONNECTIONS + 1


def cut_once(platform: Platform, tried: list[str]) -> Callable[[AsyncConnection], Awaitable[int]]:
    """Return a query that loses its first connection, and records each database that it runs on."""

    async def query(connection: AsyncConnection) -> int:
        tried.append(connection.info.dbname)
        if len(tried) == 1:
            cut(platform, [connection.info.backend_pid])
        return await backend(connection)

    return query


def test_without_a_primary_a_replica_is_read_again_right_after_one_failed(platform: Platform) -> None:
    tried: list[str] = []

    async def read_twice() -> None:
        async with opened(platform, has_primary=False) as database:
            with pytest.raises(PoolTimeout):
                await database.read(cut_once(platform, tried))
            await database.read(cut_once(platform, tried))

    asyncio.run(read_twice())
    assert tried == [REPLICA, REPLICA]


def test_a_read_returns_to_the_replicas_when_the_primary_fails_after_them(platform: Platform) -> None:
    first: list[str] = []
    second: list[str] = []

    async def read_twice() -> None:
        async with opened(platform, has_primary=True) as database:
            for tried in (first, second):
                await database.read(cut_once(platform, tried))

    asyncio.run(read_twice())
    assert (first, second) == ([REPLICA, PRIMARY], [PRIMARY, REPLICA])
