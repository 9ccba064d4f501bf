"""Entries with `kind: task` run for requests, messages and times."""

import base64
import json
import statistics
import time
import uuid
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from threading import Event
from typing import Any

import httpx
import pytest

from tests.support import deploys, logs, people, watch
from tests.support.commands import freehold
from tests.support.needs import Loss
from tests.support.site import Site
from tests.system.services.declared import PROGRAMS, Declared

pytestmark = pytest.mark.slow("six minutes", "kinds")

PROGRAM = {"task.py": PROGRAMS / "task.py"}
TABLE = """import os, psycopg; psycopg.connect(os.environ['DATABASE_URL'], autocommit=True).execute(
'CREATE TABLE IF NOT EXISTS events (event jsonb, began float8, ended float8)')"""
CHANNEL = """import json, os, sys, pika
channel = pika.BlockingConnection(pika.URLParameters(os.environ['AMQP_URL'])).channel()
channel.confirm_delivery()
"""
SECONDS, TIMEOUT = 1200, 20
# On a busy machine, a shorter run can be over before the command that has sent its message.
LONG_RUN = "sleep 80"


def image(declared: Declared, name: str, **settings: object) -> dict[str, str]:
    return declared.image(name, PROGRAM, **{"Cmd": ["python3", "/task.py"], **settings})


def declare(declared: Declared) -> None:
    task = image(declared, "task") | {"kind": "task", "memory_mb": 96}
    stored = {**task, "needs": {"postgres": {"name": "jobs"}}}
    # On a busy machine, a container can take ten seconds to start, and as long to end.
    queued = {"queue": "work", "retries": 2, "timeout_seconds": 120}
    declared.entries |= {
        "cold": {**task, "routes": [{"path": "/cold"}], "task": {"timeout_seconds": TIMEOUT, "concurrency": 1}},
        "warm": {**task, "routes": [{"path": "/warm"}, {"path": "/ready"}], "task": {"warm": 1}},
        "jobs": {**stored, "pre_deploy": ["python3", "-c", TABLE], "task": queued},
        "timed": {**stored, **image(declared, "timed", WorkingDir="/usr"), "task": {"cron": "*/2 * * * *"}},
    }


def publish(*bodies: str) -> list[str]:
    """Put messages into the queue, and return their IDs."""
    messages = {uuid.uuid4().hex: body for body in bodies}
    send = "channel.basic_publish('', 'work', body, pika.BasicProperties(message_id=key, headers={'from': 'me'}))"
    program = f"{CHANNEL}for key, body in json.load(sys.stdin).items(): {send}"
    freehold("run", "jobs", "--", "python3", "-c", program, stdin=json.dumps(messages))
    return list(messages)


def recorded(site: Site) -> list[dict[str, Any]]:
    rows = site.sql("SELECT * FROM events ORDER BY began", "jobs")
    return [{**json.loads(event), "began": float(began), "ended": float(ended)} for event, began, ended in rows]


def runs_of(site: Site, ids: list[str]) -> list[dict[str, Any]]:
    """Return the runs of messages, once each has run as often as its ID is listed."""
    watch.wait_for(lambda: list(Counter(ids) - Counter(one["id"] for one in recorded(site))), pause=3)
    return [one for one in recorded(site) if one["id"] in ids]


def at_once(runs: list[dict[str, Any]]) -> int:
    return max(sum(1 for other in runs if other["began"] <= one["began"] < other["ended"]) for one in runs)


def containers(site: Site, name: str) -> list[int]:
    return [site.ask(host, "sudo podman ps --all").count(f"{name}.on_event") for host in site.groups["app"]]


@contextmanager
def requests_work(client: httpx.Client) -> Iterator[None]:
    """Keep a request open all the time. The edge repeats no POST, so it hides no failure."""
    stop = Event()

    def repeat() -> Counter[int]:
        return Counter(client.post("/warm", content="sleep 8").status_code for _ in iter(stop.is_set, True))

    with ThreadPoolExecutor() as pool:
        answers = pool.submit(repeat)
        try:
            yield
        finally:
            stop.set()
    print(f"answers: {answers.result()}")
    assert set(answers.result()) == {200}


def test_a_request_becomes_an_event_and_the_output_its_response(site: Site, client: httpx.Client) -> None:
    body = bytes(range(256)) * 4096
    event = client.put("/cold/é?a=%26", content=body, headers={"X-Note": "$HOME %h"}).json()
    assert (event["method"], event["path"], event["query"]) == ("PUT", "/cold/é", "a=%26")
    assert (event["headers"]["x-note"], event["headers"]["x-forwarded-proto"]) == ("$HOME %h", "https")
    assert base64.b64decode(event["body"]) == body
    assert client.put("/cold", content=body + b"!").status_code == 413
    assert client.put("/cold", content=iter([body, body])).status_code == 413
    assert client.post("/warm", content=iter([b"in ", b"chunks"])).json()["body"] == "in chunks"
    assert client.get("/ready").json()["source"] == "http"
    assert client.head("/warm").status_code == 200
    wanted = {"statusCode": 201, "headers": {"Set-Cookie": ["a=1", "b=2"]}, "body": "/w==", "isBase64Encoded": True}
    answer = client.post("/cold", content=f"print {json.dumps(wanted)}")
    assert (answer.status_code, answer.content, dict(answer.cookies)) == (201, b"\xff", {"a": "1", "b": "2"})
    assert set(containers(site, "cold")) == {0}


@pytest.mark.parametrize(
    ("command", "status"),
    [("exit 3", 502), ("yes", 502), ("trap '' TERM; sleep 600", 504)],
    ids=["failure", "output", "time"],
)
def test_a_run_ends_at_its_limits(site: Site, client: httpx.Client, command: str, status: int) -> None:
    answer = client.post("/cold", content=f"exec {command}")
    assert (answer.status_code, answer.text[:8]) == (status, "The task")
    assert set(containers(site, "cold")) == {0}


def test_a_run_has_its_memory_and_no_more(site: Site) -> None:
    """The topic `vm-host` shows that such a limit acts."""
    assert int(site.ask(site.groups["app"][0], "systemctl show -P MemoryMax 'svc-warm.on_event.*'")) == 96 * 2**20


def test_too_many_requests_are_refused(site: Site, client: httpx.Client) -> None:
    with ThreadPoolExecutor(12) as pool:
        answers = list(pool.map(lambda _: client.post("/cold", content="sleep 8"), range(12)))
    assert {(one.status_code, one.headers.get("retry-after")) for one in answers} == {(200, None), (503, "5")}
    assert at_once([one.json() for one in answers if one.is_success]) == len(site.groups["app"])


def test_a_warm_container_begins_sooner(site: Site, client: httpx.Client) -> None:
    """The hosts of a lab have the clock of this machine."""
    times: dict[str, list[tuple[float, float]]] = {"cold": [], "warm": []}
    for name in list(times) * 7:
        time.sleep(1.5)
        sent = time.time()
        times[name].append((client.get(f"/{name}").json()["began"] - sent, time.time() - sent))
    ms = {name: [round(1000 * statistics.median(one)) for one in zip(*times[name], strict=True)] for name in times}
    print(f"median ms until the code has the event, and until the response: {ms}")
    assert ms["warm"][0] < ms["cold"][0] / 5
    watch.wait_for(lambda: [] if set(containers(site, "warm")) == {1} else ["not one warm container on each host"])


def test_each_message_runs_once(site: Site) -> None:
    ids = publish(*["sleep 3"] * 18)
    runs = runs_of(site, ids)
    assert [(one["attempt"], one["headers"]) for one in runs] == [(1, {"from": "me"})] * len(ids)
    assert 2 < at_once(runs) <= 2 * len(site.groups["app"])
    watch.wait_for(lambda: [] if logs.lines(site, f'service:=jobs "recorded {ids[0]}"') else ["no log line"])
    counted = f'sum(freehold_task_runs_total{{service="jobs", result="worked"}}) >= {len(ids)}'
    watch.wait_for(lambda: [] if watch.query(site, counted) else [counted])
    assert "runners   1 on" in freehold("status", "jobs")


def test_a_failed_message_is_retried_later_and_ends_in_the_dead_letters(site: Site) -> None:
    once, always, large = publish("fail 1", "fail 99", "x" * (2**20 + 1))
    first, second, third = runs_of(site, [always] * 3)
    assert second["began"] - first["ended"] >= 5
    assert third["began"] - second["ended"] >= 30
    assert [one["attempt"] for one in runs_of(site, [once] * 2)] == [1, 2]
    read = """for _, p, body in channel.consume('work-dead', auto_ack=True, inactivity_timeout=10):
        print(p.message_id, len(body), p.headers['from'], p.headers['x-freehold-reason']) if p else sys.exit()"""
    assert freehold("run", "jobs", "--", "python3", "-c", CHANNEL + read).splitlines() == [
        f"{large} 1048577 me has more than 1048576 bytes",
        f"{always} 7 me failed with status 1",
    ]


def test_a_run_that_is_stopped_from_outside_is_repeated(site: Site) -> None:
    ids = publish(LONG_RUN)
    watch.wait_for(lambda: [] if any(containers(site, "jobs")) else ["no run"])
    site.ask_all(site.groups["app"], "sudo systemctl stop 'svc-jobs.on_event.*'")
    assert [one["attempt"] for one in runs_of(site, ids)] == [2]


def test_a_host_that_cannot_start_containers_uses_no_retries(site: Site) -> None:
    host, file = site.groups["app"][-1], "/run/freehold-services/jobs-1/settings.env"
    site.ask(host, f"sudo mv {file} {file}.away")
    try:
        assert [one["attempt"] for one in runs_of(site, publish(*["work"] * 6))] == [1] * 6
    finally:
        site.ask(host, f"sudo mv {file}.away {file}")
    assert "Podman failed" in site.ask(host, "sudo journalctl -I -u svc-jobs@1")


def test_a_time_runs_once_and_needs_no_runner(site: Site) -> None:
    def times() -> list[str]:
        return [one["id"] for one in recorded(site) if (one["source"], one["attempt"]) == ("schedule", 1)]

    watch.wait_for(lambda: [] if times() else ["no run"])
    assert set(Counter(times()).values()) == {1}
    assert "runners   none" in freehold("status", "timed")
    site.ask_all(site.groups["app"], "sudo systemctl start freehold-prune-images")
    assert "recorded" in freehold("run", "timed", "--schedule=cron")


def test_a_deploy_interrupts_no_run(site: Site, client: httpx.Client, declared: Declared) -> None:
    version = uuid.uuid4().hex
    archive = image(declared, "new", Cmd=["env", f"VERSION={version}", "python3", "/task.py"])["archive"]
    # Enough for the longest deploy, so that each host has runs when its turn comes.
    since, ids = int(time.time()), publish(*["sleep 45"] * (SECONDS // 45 * 2 * len(site.groups["app"])))
    with requests_work(client):
        freehold("deploy", "warm,jobs", "task", f"--archive={archive}", seconds=SECONDS)
    assert {client.get("/warm").json()["version"] for _ in range(6)} == {version}
    purge = "print(channel.queue_purge('work').method.message_count)"
    left = int(freehold("run", "jobs", "--", "python3", "-c", CHANNEL + purge))

    def attempts() -> list[int]:
        return [one["attempt"] for one in recorded(site) if one["id"] in ids]

    watch.wait_for(lambda: [] if len(attempts()) + left >= len(ids) else ["runs have not ended"], pause=3)
    assert (left > 0, attempts()) == (True, [1] * (len(ids) - left))
    # A run that the stop of its runner interrupts is repeated as the same attempt, so only the log shows it.
    for host in site.groups["app"]:
        said = site.ask(host, f"sudo journalctl --unit=svc-jobs@1 --since=@{since} --output=cat")
        assert {line.split()[3] for line in said.splitlines() if line.startswith("queue event")} == {"worked"}


def test_an_image_that_cannot_wait_is_not_deployed(client: httpx.Client, declared: Declared) -> None:
    with requests_work(client):
        status, printed = deploys.run("warm", "task", Path(image(declared, "hasty", Cmd=["true"])["archive"]))
    assert status
    assert "must first read standard input" in " ".join(printed.split())


def during_change(declared: Declared) -> Iterator[None]:
    """One task leaves, and one becomes a web service."""
    site = declared.site
    web = {"kind": "web", "task": {}, "port": 8000, "drain_seconds": 1, "command": ["python3", "-m", "http.server"]}
    declared.entries["cold"] |= web
    del declared.entries["timed"]
    yield
    with people.browser(site) as client:
        watch.wait_for(lambda: [] if "File not found" in (text := client.get("/cold").text) else [text])
    left = "systemctl list-units --all --type=service,timer; sudo podman ps --all; find /etc/systemd/system"
    found = str(site.ask_all(site.groups["app"], left))
    assert [name for name in ("svc-timed", "cold.on_event") if name in found] == []


def during_drain(declared: Declared, host: str) -> Iterator[None]:
    """It does not wait for warm containers."""
    site = declared.site
    assert not site.ask(host, "sudo /usr/local/lib/freehold/replicas/jobs.py wait 100")
    with people.browser(site) as client, requests_work(client):
        yield
        assert "warm.on_event" not in site.ask(host, "sudo podman ps --all")


def during_power_cut(declared: Declared, _: Loss) -> Iterator[None]:
    """No message is lost."""
    site, ids = declared.site, publish(*[LONG_RUN] * 2 * len(declared.site.groups["app"]))
    watch.wait_for(lambda: [] if all(containers(site, "jobs")) else ["a host has no run"])
    yield
    print(f"{len(ids)} messages ran {len(runs_of(site, ids))} times")
    yield
    watch.wait_for(lambda: [] if set(containers(site, "warm")) == {1} else ["the runner has not started"])
