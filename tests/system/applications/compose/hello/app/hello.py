"""Answers with its release. Some releases, and one token, make it fail."""

import os
import signal
import socket
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

RELEASE = "release-1"
TOKEN = os.environ.get("API_TOKEN", "none")


class Handler(BaseHTTPRequestHandler):
    """The only page."""

    def do_GET(self) -> None:
        """Send the release and the token."""
        self.send_response(500 if RELEASE == "fails-requests" and self.path == "/pool" else 200)
        self.send_header("Content-Length", str(len(text := f"{RELEASE} {TOKEN}")))
        self.end_headers()
        self.wfile.write(text.encode())


if RELEASE == "exits" or TOKEN == "wrong":  # noqa: S105
    os.environ["SIGNING_KEY"]
if RELEASE == "crashes-on-one-host" and TOKEN == "none" and socket.gethostname().startswith("node2"):  # noqa: S105
    threading.Timer(8, lambda: (print("the eighth second"), os._exit(1))).start()
signal.signal(signal.SIGTERM, lambda *_: sys.exit())
ThreadingHTTPServer(("", 8000), Handler).serve_forever()
