"""What containers do under `docker compose up` works here too. The project `habits` is deployed twice, at the end."""

import asyncio
import hashlib
import os
import time
import uuid
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from typing import Any

import aiohttp
import httpx
import pytest

from freehold.sample.token import trust
from tests.support import watch
from tests.support.site import Site
from tests.system.applications.projects import FIRST, SECOND, Project, removed_afterwards

pytestmark = pytest.mark.slow("fifteen minutes", "habits")

WWW_DATA = 33


class HabitError(Exception):
    """A habit failed in its container. The message is the traceback there."""


def do(project: Project, habit: str, *arguments: object, at: str = "") -> Any:  # noqa: ANN401
    """Return the result of a function of program.py in the public service, or in the service that it calls as `at`."""
    if at:
        return do(project, "call", at, habit, arguments)
    with project.browser(60) as client:
        result = client.post(f"/habits/{habit}", json=arguments).raise_for_status().json()
    if "error" in result:
        raise HabitError(result["error"])
    return result["value"]


def runs(habits: Project, job: str, since: float = 0) -> int:
    """Return how often a job has started."""
    found = do(habits, "sql", "SELECT job, date_part('epoch', at) FROM run")
    return sum(name == job and at > since for name, at in found)


@pytest.fixture(scope="module")
def began(site: Site) -> Iterator[float]:
    """Yield the time before the first deploy. The database can have rows of an earlier run."""
    with removed_afterwards(site, "habits", "neighbour"):
        yield time.time()


@pytest.fixture(scope="module")
def habits(site: Site, began: float) -> Project:
    project = Project(site, "habits")
    project.deploy(FIRST)
    return project


@pytest.fixture(scope="module")
def neighbour(habits: Project) -> Project:
    project = Project(habits.site, "neighbour")
    project.deploy(FIRST)
    return project


class TestContainer:
    def test_an_entry_point_chowns_and_drops_root(self, habits: Project) -> None:
        process = do(habits, "process")
        assert (process["user"], process["group"], process["pid"]) == (WWW_DATA, WWW_DATA, 1)

    def test_the_file_chooses_user_folder_init_and_shared_memory(self, habits: Project) -> None:
        process = do(habits, "process", at="guest")
        assert [process[key] for key in ("user", "group", "folder", "shm_mb")] == [1000, 1000, "/srv", 128]
        assert process["pid"] > 1

    def test_the_file_takes_capabilities_and_writes_away(self, habits: Project) -> None:
        assert "CapBnd:\t0000000000000000" in do(habits, "read", "/proc/self/status", at="guest")
        with pytest.raises(HabitError, match="Read-only file system"):
            do(habits, "write", "/app/note", "text", at="guest")

    @pytest.mark.parametrize(
        "folder",
        ["/app", "/app/cache", "/var/spool/program"],
        ids=["next to its code", "made at the start", "VOLUME of the image"],
    )
    def test_it_writes(self, habits: Project, folder: str) -> None:
        do(habits, "write", f"{folder}/note", text := uuid.uuid4().hex)
        assert do(habits, "read", f"{folder}/note") == text

    def test_it_writes_a_large_temporary_file(self, habits: Project) -> None:
        assert do(habits, "temporary_file", 300) == 300

    def test_it_uses_locks_and_shared_memory(self, habits: Project) -> None:
        assert do(habits, "shared_memory", 32) == 32

    def test_it_uses_the_memory_that_is_free(self, habits: Project) -> None:
        """A lab on cgroups of version 1 enforces no limit, so this can fail only on other machines."""
        assert do(habits, "memory", 600) == 600

    @pytest.mark.parametrize(
        ("path", "text"),
        [
            ("/app/templates/mail/welcome.txt", "Grüße\n"),
            ("/etc/motto", "{{ 6 * 7 }} $HOME %h"),
            ("/run/secrets/token", "only-for-this-test"),
        ],
        ids=["mounted folder", "config", "secret"],
    )
    def test_it_reads(self, habits: Project, path: str, text: str) -> None:
        assert do(habits, "read", path) == text

    def test_it_reads_a_mounted_settings_file(self, habits: Project) -> None:
        assert do(habits, "read", "/etc/api.ini", at="api") == f"version = {habits.release}\n"

    def test_it_knows_extra_hosts(self, habits: Project) -> None:
        assert do(habits, "resolve", "legacy") == "198.51.100.7"

    def test_a_service_without_a_count_runs_once(self, habits: Project) -> None:
        assert Counter(key for key, _ in habits.replicas()) == {"web": 1, "api": 1, "guest": 1, "keeper": 1}

    def test_it_starts_again_after_a_crash(self, habits: Project) -> None:
        before = time.time()
        do(habits, "crash", at="guest")
        time.sleep(1)
        watch.wait_for(lambda: [] if do(habits, "greeting", "guest") else ["guest does not answer"], 90, pause=1)
        assert do(habits, "process", at="guest")["started"] > before


class TestStores:
    def test_postgres_needs_no_tls_and_takes_the_login_in_the_code(self, habits: Project) -> None:
        assert do(habits, "sql", "SELECT 6 * 7") == [[42]]

    def test_a_pool_gets_twenty_connections(self, habits: Project) -> None:
        assert do(habits, "pool", 20) == 20

    def test_the_image_s_extension_is_there(self, habits: Project) -> None:
        assert do(habits, "sql", "SELECT '[0,3]'::vector <-> '[4,0]'") == [[5]]

    def test_redis_needs_no_password(self, habits: Project) -> None:
        key = uuid.uuid4().hex
        assert [do(habits, "count", key), do(habits, "count", key, at="api")] == [1, 2]


class TestCalls:
    @pytest.mark.parametrize("name", ["web", "api", "guest"])
    def test_by_http_and_on_a_port_that_no_file_declares(self, habits: Project, name: str) -> None:
        assert do(habits, "process", at=name)["name"] == do(habits, "greeting", name) == f"habits {name}"

    def test_networks_separate(self, habits: Project) -> None:
        assert do(habits, "greeting", "web", at="guest") == do(habits, "greeting", "web", at="api") == "habits web"
        assert do(habits, "greeting", "api", at="guest") == do(habits, "greeting", "guest", at="api") == ""
        with pytest.raises(HabitError, match="OperationalError"):
            do(habits, "sql", "SELECT 1", at="guest")

    def test_a_neighbour_has_its_own_api_and_db(self, habits: Project, neighbour: Project) -> None:
        assert [do(one, "greeting", "api") for one in (habits, neighbour)] == ["habits api", "neighbour api"]
        has_table = "SELECT to_regclass('run') IS NOT NULL"
        assert [do(one, "sql", has_table) for one in (habits, neighbour)] == [[[True]], [[False]]]

    def test_a_neighbour_reaches_no_service(self, habits: Project, neighbour: Project) -> None:
        """The address under which `habits` knows a service may lead the neighbour to one of its own."""
        hosts = ["web", "habits-web", "habits-api", *(do(habits, "resolve", name) for name in ("web", "api"))]
        assert {host: said for host in hosts if "habits" in (said := do(neighbour, "greeting", host))} == {}


@dataclass(frozen=True)
class Waiting:
    """The requests that take long. All run at the same time."""

    job: str
    slow: asyncio.Task[tuple[int, str]]
    polls: list[asyncio.Task[tuple[int, str]]]
    events: asyncio.Task[dict[str, float]]
    echo: asyncio.Task[list[str]]


async def wait(habits: Project) -> Waiting:
    """Send the requests that take long, and return when all have ended."""
    connector = aiohttp.TCPConnector(limit=0, ssl=trust(habits.site.authority))
    session = aiohttp.ClientSession(f"https://{habits.site.vip}", connector=connector, headers={"Host": habits.domain})

    async def get(path: str, delay: float = 0) -> tuple[int, str]:
        await asyncio.sleep(delay)
        async with session.get(path, server_hostname=habits.domain) as answer:
            return answer.status, await answer.text()

    async def events() -> dict[str, float]:
        async with session.get("/events/70", server_hostname=habits.domain) as answer:
            return {line.decode().strip(): time.monotonic() async for line in answer.content if line.strip()}

    async def echo() -> list[str]:
        async with session.ws_connect("/echo", server_hostname=habits.domain) as line:
            await line.send_str("before")
            first = await line.receive_str()
            await asyncio.sleep(70)
            await line.send_str("after")
            return [first, await line.receive_str()]

    async with session:
        job, start = uuid.uuid4().hex, asyncio.create_task
        # Within 10 s, because the lab's firewall limits how fast one address opens connections.
        polls = [start(get("/slow/40", number / 20)) for number in range(200)]
        waiting = Waiting(job, start(get(f"/slow/65?job={job}")), polls, start(events()), start(echo()))
        await asyncio.wait([waiting.slow, *polls, waiting.events, waiting.echo])
    return waiting


@pytest.fixture(scope="module")
def waiting(habits: Project) -> Waiting:
    return asyncio.run(wait(habits))


class TestEdge:
    @pytest.mark.parametrize("megabytes", [60, 1024])
    def test_an_upload(self, habits: Project, megabytes: int) -> None:
        parts, checksum = [os.urandom(2**20)] * megabytes, hashlib.sha256()
        for part in parts:
            checksum.update(part)
        with habits.browser(120) as client:
            answer = client.post("/upload", content=iter(parts), headers={"Content-Length": str(megabytes * 2**20)})
        assert answer.raise_for_status().text == checksum.hexdigest()

    def test_a_request_of_a_minute_runs_once(self, habits: Project, waiting: Waiting) -> None:
        assert waiting.slow.result() == (200, "done")
        assert runs(habits, waiting.job) == 1

    def test_two_hundred_long_polls(self, waiting: Waiting) -> None:
        assert Counter(poll.result() for poll in waiting.polls) == {(200, "done"): 200}

    def test_events_arrive_when_they_are_sent(self, waiting: Waiting) -> None:
        arrived = waiting.events.result()
        assert arrived["data: second"] - arrived["data: first"] > 60

    def test_a_websocket_outlasts_silence(self, waiting: Waiting) -> None:
        assert waiting.echo.result() == ["before", "after"]


@dataclass(frozen=True)
class Change:
    """The second deploy: when it began, a text that was stored before it, and the results of calls during it."""

    began: float
    text: str
    calls: list[str]


@pytest.fixture(scope="module")
def change(habits: Project) -> Change:
    """Change the mounted file of `api` and a variable of `keeper`, while `web` calls `api` five times a second."""
    change = Change(time.time(), uuid.uuid4().hex, [])
    do(habits, "write", "/srv/my files/note", change.text, at="keeper")

    def call() -> None:
        try:
            change.calls.append(do(habits, "read", "/etc/api.ini", at="api"))
        except (HabitError, httpx.HTTPError) as error:
            change.calls.append(f"{time.strftime('%T')} {str(error)[-200:]}")

    with ThreadPoolExecutor(20) as pool:
        deploying = pool.submit(habits.deploy, SECOND)
        while not deploying.done():
            pool.submit(call)
            time.sleep(0.2)
        deploying.result()
    return change


class TestSecondDeploy:
    def test_no_call_fails_while_the_callee_is_replaced(self, change: Change) -> None:
        assert set(change.calls) == {f"version = {FIRST}\n", f"version = {SECOND}\n"}

    def test_a_changed_file_restarts_only_its_service(self, habits: Project, change: Change) -> None:
        assert do(habits, "read", "/etc/api.ini", at="api") == f"version = {SECOND}\n"
        assert do(habits, "process")["started"] < change.began < do(habits, "process", at="api")["started"]

    def test_a_mounted_data_folder_keeps_its_files(self, habits: Project, change: Change) -> None:
        assert do(habits, "process", at="keeper")["name"] == f"habits keeper {SECOND}"
        assert do(habits, "read", "/srv/my files/note", at="keeper") == change.text

    def test_a_job_runs_once_for_each_deploy(self, habits: Project, began: float, change: Change) -> None:
        assert [runs(habits, "migrate", since) for since in (began, change.began)] == [2, 1]

    @pytest.mark.usefixtures("change")
    def test_an_init_script_has_run_once(self, habits: Project) -> None:
        assert runs(habits, "schema") == 1
