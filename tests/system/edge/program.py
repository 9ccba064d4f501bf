"""A service that answers each request with what it got, and with a number that no other answer has.

The query chooses the status, and headers of the answer: `?status=401&Cache-Control=public`. `size` adds bytes.
The header X-Status chooses the status for the same address.
With the argument `lines`, it is a TCP service that puts the client's address and its own ID before each line.
With `tls`, it speaks HTTPS with the key and certificate in /opt/own.pem.
"""

from __future__ import annotations

import json
import socket
import ssl
import sys
import uuid
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from socketserver import StreamRequestHandler
from urllib.parse import parse_qsl, urlsplit

HEADERS = ("Cache-Control", "Cache-Tag", "Set-Cookie", "Vary")


class Handler(BaseHTTPRequestHandler):
    """Answers all methods alike."""

    protocol_version = "HTTP/1.1"
    wbufsize = -1

    def answer(self) -> None:
        """Send the answer."""
        body = self.rfile.read(int(self.headers.get("Content-Length") or 0))
        query = dict(parse_qsl(urlsplit(self.path).query))
        got = {"path": self.path, "headers": {name.lower(): value for name, value in self.headers.items()}}
        more = {"length": len(body), "number": uuid.uuid4().hex, "padding": "x" * int(query.get("size", 0))}
        content = json.dumps(got | more).encode()
        self.send_response(int(self.headers.get("X-Status") or query.get("status", "200")))
        for name in HEADERS:
            if name in query:
                self.send_header(name, query[name])
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    do_GET = do_POST = do_PUT = do_DELETE = answer  # noqa: N815

    def log_message(self, *_: object) -> None:
        """Log nothing: the tests look for texts of requests in the logs."""


class Lines(StreamRequestHandler):
    """Reads version 2 of the PROXY protocol, and then lines."""

    identity = uuid.uuid4().hex

    def handle(self) -> None:
        """Answer each line."""
        with suppress(ConnectionError):
            addresses = self.rfile.read(int.from_bytes(self.rfile.read(16)[14:]))
            for line in self.rfile:
                self.wfile.write(f"{socket.inet_ntoa(addresses[:4])} {self.identity} ".encode() + line)


if __name__ == "__main__":
    server = ThreadingHTTPServer(("", 8000), Lines if sys.argv[1:] == ["lines"] else Handler)
    if sys.argv[1:] == ["tls"]:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain("/opt/own.pem")
        server.socket = context.wrap_socket(server.socket, server_side=True)
    server.serve_forever()
