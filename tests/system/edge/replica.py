"""A replica that answers with the request that it got, and behaves as the request's headers say.

| header | the replica |
|---|---|
| `X-Status: app1=503 app2=500` | answers with the status for its host |
| `X-Sleep: 2` or `edge1=2` | waits for some seconds, while it serves other requests |
| `X-Work: 0.05` | works for some seconds, on one request at a time. All other requests wait for that |
| `X-Change: a b` | changes the responses with these tags. The tag of a response is the end of its path |
| `X-Control: public` | sends this Cache-Control, and its changes if the cache asks and `X-No-Cursor` is missing |
| `X-Cut: 1` | closes the connection in the middle of the body |
| `X-Read-After: 5` | waits for some seconds before it reads the body |
| `X-Events: 5` | answers with two events, some seconds apart |
| `X-Send: 1000` | answers with this many bytes |
| `X-Page: <p>` | answers with this HTML |
"""

from __future__ import annotations

import contextlib
import http.server
import json
import time
from collections import Counter, defaultdict
from concurrent.futures import ThreadPoolExecutor

MIB = 1 << 20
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

    def skip(self, count: int) -> int:
        """Read some bytes without keeping them, and return how many arrived."""
        return sum(len(self.rfile.read(min(MIB, count - done))) for done in range(0, count, MIB))

    def read_body(self) -> int:
        """Return the length of the body."""
        time.sleep(float(self.wish("X-Read-After", "0")))
        length = self.skip(int(self.headers.get("Content-Length") or 0))
        while self.headers.get("Transfer-Encoding") == "chunked":
            length += (chunk := self.skip(int(self.rfile.readline(), 16)))
            self.rfile.readline()
            if not chunk:
                break
        return length

    def stream(self) -> None:
        """Send events or many bytes, and close the connection."""
        self.send_response(200)
        self.send_header("Connection", "close")
        self.end_headers()
        for _ in range(0, int(self.wish("X-Send", "0")), MIB):
            self.wfile.write(bytes(MIB))
        for pause in (0, float(self.wish("X-Events", "0"))):
            time.sleep(pause)
            self.wfile.write(b"data: event\n\n")

    def answer(self) -> None:
        """Send the request as JSON."""
        length = self.read_body()
        if "X-Events" in self.headers or "X-Send" in self.headers:
            self.stream()
            return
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
            "bytes": length,
            "changes": len(CHANGES),
        }
        worker = f"{self.name} {self.host}"
        seen["waiting"] = len(WAITING[worker])
        WAITING[worker].add(self)
        WORKERS[worker].submit(time.sleep, float(self.wish("X-Work", "0"))).result()
        WAITING[worker].remove(self)
        time.sleep(float(self.wish("X-Sleep", "0")))
        body = self.headers.get("X-Page", json.dumps(seen)).encode()
        self.send_response(int(self.wish("X-Status", "200")))
        if "X-Page" in self.headers:
            self.send_header("Content-Type", "text/html;charset=utf-8")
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
