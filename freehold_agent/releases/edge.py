#!/usr/bin/python3
"""On an edge host: give a canary host its share of the requests, and count them for the leader of the release.

    canary serve CONFIG    answer leaders on the socket that systemd passes, until none has asked for HOLD_SECONDS
    canary end CONFIG      give all hosts of all services equal shares

A share ends unless its leader asks for it again, so a leader that dies leaves none behind.
"""

from __future__ import annotations

import json
import socket
import ssl
import sys
import threading
import time
from collections import Counter
from collections.abc import Collection, Mapping
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

from ..haproxy import Haproxy, NotRunningError
from ..processes import FailedError, run

# Longer than the leader's lease, so that the host has time to return to the previous image.
HOLD_SECONDS = 30
# The internal CA puts the name of the role into each certificate. Only app hosts get one with this name.
LEADER = (("organizationalUnitName", "service"),)
ANSWERS = ("hrsp_1xx", "hrsp_2xx", "hrsp_3xx", "hrsp_4xx")
# HAProxy's counters of a server. Users get an error for 5xx, no connection and no answer, but not for retried attempts.
ERRORS = ("hrsp_5xx", "econ", "eresp")
COUNTERS = {"errors": ERRORS, "failed": (*ERRORS, "wretr"), "requests": (*ANSWERS, *ERRORS, "wretr")}


class Edge(Haproxy):
    """The HAProxy of this host."""

    def __init__(self, config: Mapping[str, Any]) -> None:
        super().__init__(config["socket"])
        self._config, self._map, self._lock = config, config["map"], threading.Lock()
        self._until: dict[str, float] = {}

    def _servers(self) -> list[dict[str, str]]:
        """Return the statistics of each host in each backend, without its backup entries (`-unasked`)."""
        rows = (row for row in self.statistics("-1 4 -1") if not row["svname"].endswith("-unasked"))
        # The name of a service has no underscore, so the first one ends it.
        return [row | {"service": row["pxname"].partition("_")[0]} for row in rows]

    def _give(self, service: str, host: str, percent: int, servers: list[dict[str, str]]) -> None:
        if not (backends := [row["pxname"] for row in servers if (row["service"], row["svname"]) == (service, host)]):
            raise FailedError(f"{host} is not a host of {service} in the configuration of HAProxy")
        self._until[service] = time.monotonic() + HOLD_SECONDS
        for backend in backends:
            self.tell(f"set server {backend}/{host} weight 0")
        self.tell(f"{'set' if service in self.keys(self._map) else 'add'} map {self._map} {service} {host}:{percent}")

    def end(self, services: Collection[str] | None = None) -> None:
        """Give all hosts of these services equal shares again. The default is all services."""
        with suppress(NotRunningError):  # it starts with equal shares
            for row in self._servers():
                if row["uweight"] == "0" and (services is None or row["service"] in services):
                    self.tell(f"set server {row['pxname']}/{row['svname']} weight 100%")
            for service in self.keys(self._map):
                if services is None or service in services:
                    self.tell(f"del map {self._map} {service}")
        self._until = {name: at for name, at in self._until.items() if name not in (services or ())}

    def expire(self) -> bool:
        """End the shares whose leaders are silent, and return whether any share is left."""
        with self._lock, suppress(FailedError):  # the next call tries again
            if silent := [name for name, at in self._until.items() if at < time.monotonic()]:
                self.end(silent)
        return bool(self._until)

    def answer(self, services: list[str], host: str, percent: int | None, since: float | None) -> dict[str, Any]:
        """Give the host its share, or end that. Return the counters, and response times `since` an earlier `now`."""
        if percent is not None and percent not in range(100):
            raise FailedError(f"haproxy_canary_percents must be a list of shares from 1 to 99 (it has {percent!r})")
        with self._lock:
            if percent is None:
                self.end(services)
                return {}
            servers = [row for row in self._servers() if row["service"] in services]
            for service in services:
                self._give(service, host, percent, servers)
        counts = (Counter[str](), Counter[str]())
        for row in servers:
            counts[row["svname"] != host].update(
                {name: sum(int(row.get(one) or 0) for one in columns) for name, columns in COUNTERS.items()}
            )
        return {
            **{name: self._config[name] for name in ("percents", "seconds")},
            "now": time.time(),
            # The counters start again with each process.
            "process": next(line for line in self.ask("show info").splitlines() if line.startswith("Pid:")),
            "counts": counts,
            "times": _times(services, host, since) if since else ([], []),
        }


def _times(services: list[str], host: str, since: float) -> tuple[list[int], list[int]]:
    """Return the response times of the host, and of the others, from the log, in milliseconds."""
    found: tuple[list[int], list[int]] = ([], [])
    for line in run("journalctl", "--unit=haproxy", "--output=cat", f"--since=@{since:.6f}").splitlines():
        with suppress(ValueError):
            said = json.loads(line) if line.startswith("{") else {}
            service, _, way = str(said.get("backend", "")).partition("_")
            # Routes without a timeout are for streams, which answer only when there is something to send.
            if service in services and not way.startswith("0_") and said.get("response_ms", -1) >= 0:
                found[str(said["server"]).removesuffix("-unasked") != host].append(said["response_ms"])
    return found


def serve(config: Mapping[str, Any], listener: socket.socket) -> None:
    """Answer the leaders of releases. Return when none has asked for HOLD_SECONDS."""
    edge, asked_at = Edge(config), time.monotonic()

    class Handler(BaseHTTPRequestHandler):
        timeout = HOLD_SECONDS

        def setup(self) -> None:
            nonlocal asked_at
            asked_at = time.monotonic()
            # From the present files, because the certificate is renewed.
            tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=config["ca_file"])
            tls.verify_mode = ssl.CERT_REQUIRED
            tls.load_cert_chain(config["certificate"])
            self.request = tls.wrap_socket(self.request, server_side=True, do_handshake_on_connect=False)
            super().setup()

        def handle(self) -> None:
            with suppress(ssl.SSLEOFError, ConnectionError):  # preflight only connects
                super().handle()

        def do_POST(self) -> None:
            try:
                body = self.rfile.read(int(self.headers["Content-Length"]))
                if LEADER not in self.request.getpeercert()["subject"]:
                    raise FailedError("only an app host can lead a canary")
                status, text = 200, json.dumps(edge.answer(**json.loads(body)))
            except FailedError as error:
                status, text = 409, str(error)
            self.send_response_only(status)
            self.send_header("Content-Length", str(len(text.encode())))
            self.end_headers()
            self.wfile.write(text.encode())

        def finish(self) -> None:
            super().finish()
            self.request.close()

    with ThreadingHTTPServer(("", 0), Handler, bind_and_activate=False) as server:
        server.socket.close()
        server.socket, server.timeout = listener, 1
        while edge.expire() or time.monotonic() < asked_at + HOLD_SECONDS:
            server.handle_request()


if __name__ == "__main__":
    settings = json.loads(Path(sys.argv[2]).read_bytes())
    if sys.argv[1] == "serve":
        serve(settings, socket.socket(fileno=3))
    else:
        Edge(settings).end()
