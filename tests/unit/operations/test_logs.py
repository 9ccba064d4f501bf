"""`logs` without a log store, and with `--follow`. Programs stand in for ssh and journalctl."""

import json
import os
import time
from pathlib import Path

import pytest

from freehold.inventory import resolved
from freehold.operations.monitoring import logs

PROGRAMS = {
    "ssh": 'export HOST="${@: -2:1}"; [ "$HOST" != dead ] || exit 255; exec sh -c "${@: -1}"',
    "sudo": 'shift; exec "$@"',
    # A followed journal ends after its lines, as if the connection broke.
    "journalctl": 'case "$*" in *--reverse*) exec tac "$0.$HOST";; *) exec cat "$0.$HOST";; esac',
}


@pytest.fixture
def write(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    """Return a function that adds a line to the journal of the host a or b."""
    for name, text in PROGRAMS.items():
        (tmp_path / name).write_text(f"#!/bin/bash\n{text}\n")
        (tmp_path / name).chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    hosts = {name: resolved.Host(name, "", ["app"], ["ssh", name]) for name in ("a", "b", "dead")}
    platform = resolved.Platform(hosts, {"victorialogs": 1}, "", "", "", [], "")
    monkeypatch.setattr(resolved, "platform", lambda _: platform)

    def add(host: str, unit: str, message: object, **more: str) -> None:
        entry = {"__REALTIME_TIMESTAMP": str(time.time_ns() // 1000), "_SYSTEMD_UNIT": unit, "MESSAGE": message}
        with (tmp_path / f"journalctl.{host}").open("a") as file:
            print(json.dumps(entry | more), file=file)

    return add


def test_journals_are_merged_and_an_application_has_only_its_own_services(write) -> None:
    write("a", "svc-blog-web@1.service", "too old")
    write("b", "svc-blog-web@2.service", list(b"colour \x1b \xff\n"))
    write("a", "svc-blog-web-admin@1.service", "of another")
    write("a", "init.scope", "Stopped", _PID="1", UNIT="svc-blog-web.report.service")
    write("b", "svc-blog-web-admin@1.service", "forged", _PID="7", UNIT="svc-blog-web@1.service")

    def found(service: str, text: str = "", *exactly: str) -> list[tuple[str, ...]]:
        return [line[1:] for line in logs.find("lab", logs.Wanted(service, "", "1d", text, 2, exactly))]

    assert found("", "", "blog-web") == [
        ("b", "svc-blog-web@2: colour \x1b \ufffd"),
        ("a", "svc-blog-web.report: Stopped"),
    ]
    assert found("blog", "another") == [("a", "svc-blog-web-admin@1: of another")]
    assert found("blog-web@2", "old") == []


def test_follow_prints_each_line_once_although_connections_break(write, monkeypatch: pytest.MonkeyPatch) -> None:
    write("a", "svc-blog@1.service", "0")
    write("b", "other.service", "unwanted")
    printed: list[str] = []

    def answer(lines: list[logs.Line]) -> None:
        printed.extend(f"{host} {text}" for _, host, text in lines)
        if len(printed) == 4:
            raise KeyboardInterrupt
        write("ab"[len(printed) // 2], "svc-blog@1.service", str(len(printed)))

    monkeypatch.setattr(logs, "_print", answer)
    monkeypatch.setattr(logs, "RETRY_SECONDS", 0.1)
    assert logs.follow("lab", logs.Wanted("blog", "", "1d", "", 10)) == 130
    assert printed == [f"{host} svc-blog@1: {number}" for number, host in enumerate("aabb")]
