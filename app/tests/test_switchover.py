"""In a switchover the proxy cuts connections to PostgreSQL, and for some seconds there is no primary."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

import psycopg
import pytest
from psycopg import AsyncConnection
from psycopg_pool import PoolTimeout

from orders.settings import Settings
from orders.stores import postgres
from service import Platform

CONNECTIONS = 4


@pytest.fixture(autouse=True)
def patient(monkeypatch: pytest.MonkeyPatch) -> None:
    """Give a busy machine time to connect, and let no pause end by itself."""
    monkeypatch.setattr(postgres, "POOL_SECONDS", 3)
    monkeypatch.setattr(postgres, "QUERY_SECONDS", 30)
    monkeypatch.setattr(postgres, "REPLICAS_REST_SECONDS", 600)


@asynccontextmanager
async def opened(platform: Platform, *, has_primary: bool) -> AsyncIterator[postgres.Database]:
    """Connect without the pooler, so that PostgreSQL can cut the connections."""
    url, nowhere = platform.postgres.url(platform.postgres.port), platform.postgres.url(port=1)
    urls = {"ORDERS_DATABASE_URL": url if has_primary else nowhere, "ORDERS_DATABASE_RO_URL": url}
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


def test_without_a_primary_a_replica_is_read_again_right_after_one_failed(platform: Platform) -> None:
    async def interrupted(connection: AsyncConnection) -> int:
        cut(platform, [await backend(connection)])
        return await backend(connection)

    async def next_read() -> int:
        async with opened(platform, has_primary=False) as database:
            with pytest.raises((PoolTimeout, psycopg.OperationalError)):
                await database.read(interrupted)
            return await database.read(backend)

    assert asyncio.run(next_read()) > 0
