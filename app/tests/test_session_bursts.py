"""Many browsers use their sessions at the same moment, for example after a pause of the process."""

import asyncio
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

import pytest
import uvloop

from orders.access.store import DEADLINE_SECONDS, MOST_CALLS, WAIT_MS, Store
from orders.http.errors import UnavailableError
from orders.settings import Settings
from servers import START_SECONDS, TRIES, frozen
from service import Platform
from test_late_answers import accepted, owner

BROWSERS = 120


async def keep(store: Store, key: str) -> None:
    """Return when the store has confirmed a value for the key."""
    async with asyncio.timeout(START_SECONDS):
        while True:
            try:
                await store.write(key, ("SET", key, "EX", 300))
            except UnavailableError:
                await asyncio.sleep(0.1)
            else:
                return


@asynccontextmanager
async def sessions(platform: Platform, *keys: str) -> AsyncIterator[Store]:
    """Yield a client of the session store, in which each key has itself as its value."""
    store = Store(Settings.from_environment(platform.environment))
    store.start()
    try:
        for key in keys:
            await keep(store, key)
        yield store
    finally:
        await store.stop()


def test_a_burst_of_reads_fails_none_and_opens_no_connection(platform: Platform, name: str) -> None:
    cluster, keys = platform.valkey_sessions, [f"{name}-{number}" for number in range(BROWSERS)]

    async def failed_and_opened() -> tuple[int, int]:
        async with sessions(platform, *keys) as store:
            before = sum(accepted(cluster))
            found = await asyncio.gather(*(store.read(key, ("GET",)) for key in keys), return_exceptions=True)
            failed = sum(each != [key.encode()] for key, each in zip(keys, found, strict=True))
            return failed, sum(accepted(cluster)) - before - len(cluster.ports)

    # A service that another test has started may connect meanwhile.
    assert (0, 0) in [uvloop.run(failed_and_opened()) for _ in range(TRIES)]


def test_calls_over_the_limit_are_refused_and_the_others_succeed(platform: Platform, name: str) -> None:
    async def answers() -> list[object]:
        async with sessions(platform, name) as store:
            calls = [store.read(name, ("GET",)) for _ in range(MOST_CALLS + 10)]
            return [type(each) for each in await asyncio.gather(*calls, return_exceptions=True)]

    assert any(uvloop.run(answers()) == [list] * MOST_CALLS + [UnavailableError] * 10 for _ in range(TRIES))


def test_writes_wait_together_for_a_silent_replica_and_reads_do_not_wait(platform: Platform, name: str) -> None:
    cluster = platform.valkey_sessions

    async def works() -> bool:
        cluster.wait()
        primaries = cluster.primaries()
        replicas = [node for port, node in zip(cluster.ports, cluster.nodes, strict=True) if port not in primaries]
        async with sessions(platform, name) as store:
            with frozen(*replicas):
                writes = [asyncio.create_task(store.write(name, ("EXPIRE", 300))) for _ in range(BROWSERS)]
                await asyncio.sleep(WAIT_MS / 1000 / 4)
                read = await asyncio.gather(store.read(name, ("GET",)), return_exceptions=True)
                await asyncio.sleep(0.005)
                was_first = not any(write.done() for write in writes)
                written = await asyncio.gather(*writes, return_exceptions=True)
        return was_first and read[0] == [name.encode()] and written == [[1]] * BROWSERS

    assert any(uvloop.run(works()) for _ in range(TRIES))


def test_a_late_answer_opens_no_connection(platform: Platform, name: str) -> None:
    cluster = platform.valkey_sessions

    async def opened() -> int:
        async with sessions(platform, name) as store:
            await asyncio.sleep(2)
            node = cluster.nodes[owner(cluster, name) - cluster.ports[0]]
            before = sum(accepted(cluster))
            with frozen(node), pytest.raises(UnavailableError):
                await store.read(name, ("GET",))
            await keep(store, name)
            await asyncio.sleep(1)
            return sum(accepted(cluster)) - before - len(cluster.ports)

    assert any(uvloop.run(opened()) == 0 for _ in range(TRIES))


def test_an_answer_counts_if_only_this_process_was_late(platform: Platform, name: str) -> None:
    cluster = platform.valkey_sessions

    async def read() -> object:
        async with sessions(platform, name) as store:
            with frozen(cluster.nodes[owner(cluster, name) - cluster.ports[0]]):
                asked = asyncio.create_task(store.read(name, ("GET",)))
                await asyncio.sleep(0.05)
            time.sleep(2 * DEADLINE_SECONDS)  # noqa: ASYNC251  (this makes the process late)
            return await asked

    assert uvloop.run(read()) == [name.encode()]
