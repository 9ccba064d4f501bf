"""A replica that answers with the request that it got, and behaves as the request's headers say.

| header | the replica |
|---|---|
| `X-Status: app1=503 app2=500` | answers with the status for its host |
| `X-Sleep: 2` or `edge1=2` | waits for some seconds, while it serves other requests |
| `X-Work: 0.05` | works for some seconds, on one request at a time. All other requests wait for that |
| `X-Change: a b` | changes the responses with these tags. The tag of a response is the end of its path |
| `X-Control: public` | sends this Cache-Control, and its changes if the cache asks and `X-No-Cursor` is missing |
| `X-Cut: 1` | closes the connection in the middle of the body |
"""

from __future__ import annotations

import contextlib
import http.server
import json
import time
from collections import Counter, defaultdict
from concurrent.futures import ThreadPoolExecutor

# All replicas share these, as they would share a database.
ARRIVALS: Counter[str] = Counter()
CHANGES: list[list[str]] = []
WORKERS: dict[str, ThreadPoolExecutor] = defaultdict(lambda: ThreadPoolExecutor(1))
WAITING: dict[str, set[object]] = defaultdict(set)


class Server(http.server.ThreadingHTTPServer):
    """Accepts bursts of connections."""

    request_queue_size = 1024


class Replica(http.server.BaseHTTPRequestHandler):
    """Answers as the program `name` on `host`."""

    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    name = host = ""

    def wish(self, header: str, default: str) -> str:
        """Return what a header asks of this host."""
        wishes = dict(word.rpartition("=")[::2] for word in self.headers.get(header, "").split())
        return wishes.get(self.host, wishes.get("", default))

    def caching(self) -> dict[str, str]:
        """Return the headers for the cache."""
        if "X-Control" not in self.headers:
            return {}
        found = {"Cache-Control": self.headers["X-Control"], "Cache-Tag": f"all, {self.path.rpartition('/')[2]}"}
        if (cursor := self.headers.get("Cache-Cursor", "")) and "X-No-Cursor" not in self.headers:
            changes = CHANGES[:]
            tags = [tag for change in changes[int(cursor) :] for tag in change] if cursor.isdecimal() else ["*"]
            found |= {"Cache-Cursor": str(len(changes))} | ({"Cache-Purge": ", ".join(tags)} if tags else {})
        return found

    def answer(self) -> None:
        """Send the request as JSON."""
        self.rfile.read(int(self.headers.get("Content-Length") or 0))
        ARRIVALS[self.path] += 1
        if "X-Change" in self.headers:
            CHANGES.append(self.headers["X-Change"].split())
        caching = self.caching()
        seen = {
            "reached": self.name,
            "host": self.host,
            "path": self.path,
            "headers": {name.lower(): ", ".join(self.headers.get_all(name, [])) for name in self.headers},
            "arrivals": ARRIVALS[self.path],
            "changes": len(CHANGES),
        }
        worker = f"{self.name} {self.host}"
        seen["waiting"] = len(WAITING[worker])
        WAITING[worker].add(self)
        WORKERS[worker].submit(time.sleep, float(self.wish("X-Work", "0"))).result()
        WAITING[worker].remove(self)
        time.sleep(float(self.wish("X-Sleep", "0")))
        body = json.dumps(seen).encode()
        self.send_response(int(self.wish("X-Status", "200")))
        for name, value in {"Content-Length": str(len(body)), **caching}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body[:5] if "X-Cut" in self.headers else body)
        self.close_connection |= "X-Cut" in self.headers

    def handle(self) -> None:
        """Serve a connection. Health checks end theirs with a reset."""
        with contextlib.suppress(ConnectionError):
            super().handle()

    def log_message(self, *_: object) -> None:
        """Log nothing."""

    do_GET = do_POST = answer  # noqa: N815
