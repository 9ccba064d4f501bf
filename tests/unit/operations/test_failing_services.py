"""`status` is wrong while a service has no replica that passes its check, or a schedule has failed."""

import json
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Thread
from typing import Any

import pytest

from freehold.inventory import inventory_cache, resolved
from freehold.operations.monitoring import probe, service_status, status, status_page
from freehold_agent.waiting import wait_for
from tests.unit.operations.test_status import ANSWERS, HOSTS

WEB = resolved.Service("notes-web", "notes", 1, "app", [], 1, False, False, False, False, {}, [], [])
FAILS = "notes-web has no replica that passes its check"


@contextmanager
def serving(address: str, pages: dict[str, tuple[int, str]]) -> Iterator[int]:
    """Yield the port of a server that has a status and a text for each path."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            code, text = pages[self.path]
            self.send_response(code)
            self.end_headers()
            self.wfile.write(text.encode())

    with ThreadingHTTPServer((address, 0), Handler) as server:
        Thread(target=server.serve_forever, args=(0.01,)).start()
        try:
            yield server.server_port
        finally:
            server.shutdown()


def test_the_probe_knows_which_replicas_pass_their_check(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The host proxy checks web services. The probe asks workers itself."""
    metrics = [
        'freehold_schedule_failed{service="web",schedule="report"} 1',
        'freehold_schedule_failed{service="web",schedule="clean"} 0',
        'freehold_replicas_wanted{service="mails"} 2',
    ]
    pages = {"/metrics": (200, "\n".join(metrics)), "/good": (200, ""), "/bad": (500, "")}
    kinds = {"web": "web /good", "web-2": "web /bad", "mails": "worker /good", "sms": "worker /bad", "plain": "worker "}
    monkeypatch.chdir(tmp_path)  # the path of a socket must be short
    with serving("127.0.0.1", pages) as agent, serving("127.0.0.11", pages) as port:
        entries = {
            name: {"service": {"name": name, "kind": kind, "health": health, "network": "127.0.0", "port": port}}
            for name, (kind, health) in ((name, text.split(" ")) for name, text in kinds.items())
        }
        for name, content in {"AGENT": {"port": agent}, "RELEASES": {"socket": "admin", "services": entries}}.items():
            Path(name).write_text(json.dumps(content), "utf-8")
            monkeypatch.setattr(probe, name, name)
        backends = (
            f"backend service-{name}\n option httpchk GET {path}\n server r1 127.0.0.11:{port} check inter 50 fall 1\n"
            for name, path in (("web", "/good"), ("web-2", "/bad"))
        )
        Path("cfg").write_text(f"global\n stats socket unix@admin\n{''.join(backends)}", "utf-8")
        units = [{"unit": f"svc-{name}@1.service", "sub": "running"} for name in kinds]
        units.append({"unit": "svc-plain@2.service", "sub": "auto-restart"})
        wanted = {name: {"ready": int("bad" not in kinds[name]), "wanted": 0, "failed_schedules": []} for name in kinds}
        wanted["web"]["failed_schedules"], wanted["mails"]["wanted"] = ["report"], 2
        with subprocess.Popen(["haproxy", "-db", "-f", "cfg"]) as proxy:
            try:
                wait_for(lambda: probe.tell(probe.checks, lambda: units) == wanted, 60)
                assert probe.checks(lambda: units) == wanted
                assert list(probe.checks(lambda: units, "web")) == ["web"]
            finally:
                proxy.kill()


def host(ready: int, running: int = 1, wanted: int = 1, failed: tuple[str, ...] = (), **more: object) -> dict[str, Any]:
    return {
        "services": {WEB.name: {"image": "notes:1", "running": running, "cpus": 0, "bytes": 0}},
        "replicas": {"1": "running"} if running else {},
        "checks": {WEB.name: {"wanted": wanted, "ready": ready, "failed_schedules": [*failed]}},
    } | more


@pytest.mark.parametrize(
    ("keys", "hosts", "first"),
    [
        ({}, [host(0), host(0)], FAILS),
        ({}, [host(0), host(1)], ""),
        ({}, [host(0, 0), host(0, 0)], "notes-web has no replica that runs"),
        ({}, [host(0), host(0, checks="ConnectionRefusedError")], ""),
        ({}, [host(0, 0, failed=("report",), stopped=[WEB.name])] * 2, ""),
        ({}, [host(1, failed=("report",))] * 2, "the schedule report of notes-web has failed"),
        ({"is_job": True}, [host(0, 0)] * 2, ""),
        ({"is_task": True}, [host(0)] * 2, ""),
        ({"is_scaled": True}, [host(0, 0, 0)] * 2, ""),
        ({"is_scaled": True}, [host(0), host(0, 0, 0)], FAILS),
    ],
)
def test_both_pages_lead_with_the_service(
    keys: dict[str, Any],
    hosts: list[dict[str, Any]],
    first: str,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    service = replace(WEB, **keys)
    answers = {name: ANSWERS[name] | more for name, more in zip(ANSWERS, hosts, strict=True)}
    monkeypatch.setattr(inventory_cache, "read", lambda *_: [{}, [], [vars(service)], {}])
    monkeypatch.setattr(resolved.Platform, "of", lambda _: HOSTS)
    monkeypatch.setattr(resolved, "platform", lambda _: HOSTS)
    monkeypatch.setattr(resolved, "service", lambda *_: service)
    monkeypatch.setattr(status, "ask", lambda *_: answers)
    assert status_page.show("lab") == bool(first)
    assert capsys.readouterr().out.startswith(f"wrong: {first}" if first else "All is healthy")
    assert service_status.summarise(service, answers).problems == [first] * bool(first)
