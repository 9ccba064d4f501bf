"""Tell the other edge hosts what this one has, and ask them. Nothing that a client sends changes anything."""

from __future__ import annotations

import json
import socket
import socketserver
import ssl
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from .certificates import Certificate
from .settings import Settings

SECONDS = 5
MAX_BYTES = 1 << 20
# The internal CA puts the name of the service into each certificate. Only edge hosts get one with this name.
SERVICE = ("organizationalUnitName", "haproxy")


@dataclass(frozen=True)
class Failure:
    """An order that failed."""

    at: float
    """By this host's monotonic clock. Hosts exchange ages, so their clocks need not agree."""
    checked: bool
    """Whether all names led to the edge at that time."""


@dataclass(frozen=True)
class Report:
    """What one edge host has and does."""

    ordering: bool
    request: list[str]
    certificate: Certificate | None
    failures: list[Failure]

    def encode(self) -> bytes:
        """Return it as JSON."""
        fields = {
            "ordering": self.ordering,
            "request": self.request,
            "certificate": self.certificate and self.certificate.fields(),
            "failures": [{"age": time.monotonic() - one.at, "checked": one.checked} for one in self.failures],
        }
        return json.dumps(fields).encode()

    @classmethod
    def decode(cls, data: bytes) -> Report:
        """Return the report of another host; raise ValueError if it is none."""
        try:
            fields = json.loads(data)
            return cls(
                bool(fields["ordering"]),
                fields["request"],
                Certificate.parse(**fields["certificate"]) if fields["certificate"] else None,
                [Failure(time.monotonic() - one["age"], bool(one["checked"])) for one in fields["failures"]],
            )
        except (AttributeError, KeyError, TypeError) as error:
            raise ValueError(f"its answer is invalid: {error!r}") from error


def _context(settings: Settings, protocol: int) -> ssl.SSLContext:
    """Return TLS settings from the present files, which change when the internal certificate is renewed."""
    context = ssl.SSLContext(protocol)
    context.minimum_version, context.verify_mode = ssl.TLSVersion.TLSv1_3, ssl.CERT_REQUIRED
    context.load_cert_chain(settings.internal_certificate)
    context.load_verify_locations(settings.internal_authority)
    return context


def _require_edge_host(settings: Settings, connection: ssl.SSLSocket) -> None:
    """Raise PermissionError unless the other side is one of the inventory's edge hosts."""
    found: dict[str, Any] = connection.getpeercert() or {}
    names = [name for kind, name in found.get("subjectAltName", ()) if kind == "DNS"]
    if (SERVICE,) not in found["subject"] or settings.peers.keys().isdisjoint(names):
        raise PermissionError(f"its certificate is not that of an edge host's HAProxy (it names {', '.join(names)})")


def ask(settings: Settings, name: str) -> Report:
    """Return the report of another edge host; raise OSError or ValueError if it gives none."""
    context = _context(settings, ssl.PROTOCOL_TLS_CLIENT)
    with (
        socket.create_connection((settings.peers[name], settings.port), SECONDS) as plain,
        context.wrap_socket(plain, server_hostname=name) as connection,
    ):
        _require_edge_host(settings, connection)
        with connection.makefile("rb") as answer:
            if not (data := answer.read(MAX_BYTES)):
                raise PermissionError("it does not know this host as an edge host")
    return Report.decode(data)


def listen(settings: Settings, report: Callable[[], Report]) -> None:
    """Start to answer the other edge hosts, in the background."""

    class Handler(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            self.request.settimeout(SECONDS)
            try:
                context = _context(settings, ssl.PROTOCOL_TLS_SERVER)
                with context.wrap_socket(self.request, server_side=True) as connection:
                    _require_edge_host(settings, connection)
                    connection.sendall(report().encode())
            except OSError as error:
                print(f"{self.client_address[0]} gets no answer: {error}")

    class Server(socketserver.ThreadingTCPServer):
        allow_reuse_address = daemon_threads = True

    threading.Thread(target=Server((settings.address, settings.port), Handler).serve_forever, daemon=True).start()
