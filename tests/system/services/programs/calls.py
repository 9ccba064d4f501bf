"""A service for test_calls.py: `serve`, `beat` (which also serves), or `job`. It runs in the shop's image."""

import contextlib
import os
import signal
import socket
import socketserver
import sys
import threading
import time
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

WHO = f"{socket.gethostname()} {os.environ.get('VERSION', 'first')}"


def call(host: str, port: int, seconds: float = 50) -> str:
    """Return the greeting of another service."""
    with socket.create_connection((host, port), seconds) as line:
        if greeting := line.recv(200).decode():
            return greeting
    raise ConnectionError("closed")


class Greeting(socketserver.BaseRequestHandler):
    """A protocol in which the server speaks first."""

    def handle(self) -> None:
        self.request.sendall(WHO.encode())


class Page(BaseHTTPRequestHandler):
    """/SERVICE says who answers, and /SERVICE/HOST/PORT[/SECONDS] who answers there."""

    def do_GET(self) -> None:
        """Answer a health check like an application with a list of allowed hosts and a login page."""
        self.send_response(302 if self.headers["Host"] == "localhost:8000" else 400)
        self.end_headers()

    def do_POST(self) -> None:
        words = self.path.split("/")[2:]
        try:
            status, text = 200, call(words[0], *map(int, words[1:])) if words else WHO
        except OSError as error:
            status, text = 409, repr(error)
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, *_: object) -> None:
        pass


if sys.argv[1] == "job":
    print("job reached", call("api", 3306), flush=True)
    sys.exit()
if os.environ.get("VERSION") == "broken":
    sys.exit(1)
for server in (ThreadingHTTPServer(("", 8000), Page), socketserver.ThreadingTCPServer(("", 3306), Greeting)):
    threading.Thread(target=server.serve_forever, daemon=True).start()
# Like a worker that finishes its job, it goes on for a while after the signal.
end, run = float("inf"), uuid.uuid4().hex
signal.signal(signal.SIGTERM, lambda *_: globals().update(end=time.time() + 1))
with contextlib.suppress(KeyboardInterrupt):
    while time.time() < end:
        if sys.argv[1] == "beat":
            print("beat", run, time.time(), flush=True)
        time.sleep(0.2)
