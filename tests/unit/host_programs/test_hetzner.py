"""The program that moves a floating IP of Hetzner Cloud, with a server that plays the provider's API."""

from __future__ import annotations

import http.server
import json
import os
import subprocess
import sys
import threading
from collections.abc import Iterator
from typing import Any
from urllib.parse import parse_qs, urlsplit

import pytest

from tests.support import agent

TOKEN, READER, SERVER = "token with spaces", "only reads", 42


class Provider(http.server.BaseHTTPRequestHandler):
    """Has two pages of floating IPs, and the number of this server."""

    floating: dict[int, dict[str, Any]]

    def is_refused(self) -> bool:
        """Refuse a wrong token, and a change with the one that only reads."""
        self.body = json.loads(self.rfile.read(int(self.headers["Content-Length"] or 0)) or "null")
        token = self.headers["Authorization"].removeprefix("Bearer ")
        if token not in (TOKEN, READER):
            self.tell(401, {"error": {"code": "unauthorized", "message": "who are you"}})
        elif token == READER and self.command != "GET":
            self.tell(403, {"error": {"code": "token_readonly", "message": "it only reads"}})
        else:
            return False
        return True

    def do_GET(self) -> None:
        """List a page of the floating IPs, end an action, or tell which server asks."""
        url = urlsplit(self.path)
        _, kind, number = [*url.path.split("/"), ""][:3]
        if number == "instance-id":
            return self.tell(200, SERVER if kind == "metadata" else SERVER + 1)
        if self.is_refused():
            return None
        if kind == "servers":
            return self.tell(200, {}) if number == str(SERVER) else self.tell(404, {"error": {"code": "not_found"}})
        if kind == "actions":
            chosen = self.floating[int(number)]
            if error := chosen.get("fails"):
                return self.tell(200, {"action": {"id": chosen["id"], "status": "error", "error": error}})
            chosen["server"] = chosen.pop("next")
            return self.tell(200, {"action": {"id": chosen["id"], "status": "success", "error": None}})
        page = int(parse_qs(url.query)["page"][0])
        found = [self.floating[page]]
        return self.tell(200, {"floating_ips": found, "meta": {"pagination": {"next_page": 2 if page == 1 else None}}})

    def do_POST(self) -> None:
        """Start to assign a floating IP."""
        if self.is_refused():
            return None
        chosen = self.floating[int(self.path.split("/")[2])]
        if chosen["server"] == self.body["server"]:
            return self.tell(422, {"error": {"code": "floating_ip_assigned"}})
        chosen["next"] = self.body["server"]
        return self.tell(201, {"action": {"id": chosen["id"], "status": "running"}})

    def do_PUT(self) -> None:
        """Update a floating IP."""
        if self.is_refused():
            return None
        chosen = self.floating[int(self.path.split("/")[2])]
        if "next" in chosen:
            return self.tell(423, {"error": {"code": "locked"}})
        chosen.update(self.body)
        return self.tell(200, {"floating_ip": chosen})

    def tell(self, status: int, content: object) -> None:
        """Send an answer."""
        self.send_response(status)
        self.end_headers()
        self.wfile.write(json.dumps(content).encode())

    def log_message(self, *_: object) -> None:
        """Keep quiet."""


@pytest.fixture
def provider() -> Iterator[tuple[str, dict[int, dict[str, Any]]]]:
    """Return the provider's address and its floating IPs."""
    floating = {
        1: {"id": 1, "ip": "203.0.113.1", "server": None},
        2: {"id": 2, "ip": "203.0.113.2", "server": 7},
    }
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), type("This", (Provider,), {"floating": floating})) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}", floating
        server.shutdown()


def claim(api: str, *words: str, token: str = TOKEN, metadata: str = "metadata") -> subprocess.CompletedProcess[str]:
    """Run the program as keepalived's host does."""
    given = {"HCLOUD_ENDPOINT": api, "HCLOUD_METADATA": f"{api}/{metadata}", "CLAIM_TOKEN": token}
    return subprocess.run(
        [sys.executable, agent.installed("hetzner.floating_ip"), *words],
        env=os.environ | given,
        capture_output=True,
        text=True,
        check=False,
    )


def test_a_floating_ip_is_moved_once(provider: tuple[str, dict[int, dict[str, Any]]]) -> None:
    """Also from the second page. The next call finds it here, and does nothing."""
    api, floating = provider
    first, second = claim(api, "203.0.113.2"), claim(api, "203.0.113.2")
    assert (first.returncode, first.stdout) == (0, "203.0.113.2 leads to this server now (before: 7)\n")
    assert (second.returncode, second.stdout) == (0, "")
    assert [one["server"] for one in floating.values()] == [None, SERVER]


def test_a_wrong_address_or_token_fails(provider: tuple[str, dict[int, dict[str, Any]]]) -> None:
    """And says so."""
    api, floating = provider
    unknown, refused = claim(api, "203.0.113.9"), claim(api, "203.0.113.1", token="old")  # noqa: S106
    assert (unknown.returncode, refused.returncode) == (1, 1)
    assert "no floating IP 203.0.113.9" in unknown.stderr
    assert "401" in refused.stderr
    assert [one["server"] for one in floating.values()] == [None, 7]


def test_the_reason_of_a_failure_is_reported(provider: tuple[str, dict[int, dict[str, Any]]]) -> None:
    """An action can fail after the API has accepted it."""
    api, floating = provider
    floating[2]["fails"] = {"code": "action_failed", "message": "no route"}
    refused, failed = claim(api, "203.0.113.1", token=READER), claim(api, "203.0.113.2")
    assert [(one.returncode, one.stdout) for one in (refused, failed)] == [(1, "")] * 2
    assert refused.stderr.endswith("with 403: it only reads (token_readonly)\n")
    assert failed.stderr == "Hetzner could not move 203.0.113.2: no route (action_failed)\n"


def test_a_check_changes_nothing_and_finds_what_would_stop_a_move(
    provider: tuple[str, dict[int, dict[str, Any]]],
) -> None:
    """Also where the address leads here already. A move of another host that is under way is no failure."""
    api, floating = provider
    floating[1]["server"], floating[2]["next"] = SERVER, 8
    before = json.dumps(floating)
    assert [claim(api, "--check", one["ip"]).returncode for one in floating.values()] == [0, 0]
    reader = claim(api, "--check", "203.0.113.1", token=READER)
    stranger = claim(api, "--check", "203.0.113.1", metadata="of-another-project")
    assert (reader.returncode, "token_readonly" in reader.stderr) == (1, True)
    assert (stranger.returncode, "not_found" in stranger.stderr) == (1, True)
    assert json.dumps(floating) == before
