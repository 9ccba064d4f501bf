"""Entries with `kind: task`, and the parts of a runner that need no host."""

import json
import re
import subprocess

import pytest
from ansible_collections.freehold.platform.plugins.filter.needs import all_needs

from freehold_agent.tasks.pool import Pool
from freehold_agent.tasks.run import FAILED, TIMED_OUT, WORKED, exchange
from freehold_agent.tasks.web import JSON, TEXT, Application, response_of
from tests import ROOT

ENTRY = {"name": "thumbs", "kind": "task", "routes": [{}]}


@pytest.mark.parametrize(
    ("wrong", "message"),
    [
        ({"routes": []}, "nothing starts"),
        ({"port": 80}, "`port` of thumbs has no effect"),
        ({"drain_seconds": 5}, "`drain_seconds` of thumbs has no effect"),
        ({"kind": "web", "task": {"warm": 1}}, "needs `kind: task`"),
        ({"task": "uploads"}, "must be a mapping"),
        ({"task": {"timeout": 5}}, "(it has timeout)"),
        ({"task": {"warm": True}}, "from 0 to 16 (it is True)"),
        ({"task": {"warm": 3}}, "at most its concurrency"),
        ({"task": {"warm": 1, "cron": "@daily"}, "routes": []}, "no effect on `task.cron`"),
        ({"task": {"timeout_seconds": 241}}, "at most 240"),
        ({"task": {"queue": ["a", "b"]}}, "must be one name"),
        ({"task": {"queue": "a"}, "needs": {"rabbitmq": True}}, "`needs.rabbitmq` of thumbs must be a mapping"),
    ],
)
def test_a_mistake_is_named(wrong: dict[str, object], message: str) -> None:
    (problem,) = all_needs([ENTRY | wrong], "")["problems"]
    assert message in problem


def test_retries_wait_in_queues_that_lead_back() -> None:
    shop = {"name": "shop", "needs": {"rabbitmq": {"queues": ["up"]}}}
    task = ENTRY | {"task": {"queue": " up", "retries": "10"}, "needs": {"rabbitmq": {"name": "shop"}}}
    needs = all_needs([shop, task], "")
    assert (needs["vhosts"], needs["problems"]) == (["shop"], [])
    found = [tuple(map(one["definition"].get, ("message-ttl", "dead-letter-routing-key"))) for one in needs["policies"]]
    assert found == [(None, "up-dead"), (None, None), (5000, "up"), (30_000, "up"), (300_000, "up"), (None, None)]


@pytest.mark.parametrize(
    ("command", "seconds", "result", "length"),
    [
        ("cat", 300, WORKED, 3_000_000),
        ("echo", 300, WORKED, 1),
        ("exit 1", 300, FAILED, 0),
        ("exec yes", 300, FAILED, 0),
        ("exec sleep 600", 0.1, TIMED_OUT, 0),
        ("exec sleep 600 <&- >&-", 0.1, TIMED_OUT, 0),
    ],
)
def test_no_program_blocks_the_runner(command: str, seconds: float, result: str, length: int) -> None:
    with subprocess.Popen(["sh", "-c", command], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        outcome = exchange(process, b"x" * 3_000_000, seconds, is_logged=False)
        process.kill()
    assert (outcome.result, len(outcome.output)) == (result, length)


def test_a_probe_of_the_edge_is_no_event() -> None:
    (sent,) = re.findall(r"X-Request-ID: (\w+)", (ROOT / "roles/haproxy/files/overload.lua").read_text("utf-8"))
    pool = Pool({"warm": 0, "concurrency": 1}, lambda: pytest.fail("it starts a container"))
    request = {"HTTP_X_REQUEST_ID": sent, "REQUEST_METHOD": "GET", "PATH_INFO": "/ready"}
    assert Application(pool, str, has_routes=True)(request, lambda *_: len) == [b"ready\n"]


@pytest.mark.parametrize(("output", "kind"), [(b"<b>", TEXT), (b"\xff", TEXT), (b"", TEXT), (b'{"status": 1}', JSON)])
def test_ordinary_output_is_the_body(output: bytes, kind: str) -> None:
    assert response_of(output) == (200, [("Content-Type", kind)], output)


def test_a_program_cannot_choose_where_its_response_ends() -> None:
    printed = {"statusCode": "404", "headers": {"content-length": 1, "Transfer-Encoding": "chunked"}, "body": "é"}
    assert response_of(json.dumps(printed).encode()) == (404, [("Content-Type", TEXT)], "é".encode())


@pytest.mark.parametrize(
    ("wrong", "message"),
    [
        ({"statusCode": 101}, "from 200 to 599"),
        ({"headers": {"a": "b\r\nc: d"}}, "does not allow"),
        ({"headers": {"a: b": "c"}}, "does not allow"),
        ({"headers": ["a"]}, "an object"),
        ({"body": {}}, "a string"),
        ({"body": "?", "isBase64Encoded": True}, "base64"),
    ],
)
def test_an_invalid_response_is_refused(wrong: dict[str, object], message: str) -> None:
    with pytest.raises((TypeError, ValueError), match=message):
        response_of(json.dumps({"statusCode": 200} | wrong).encode())
