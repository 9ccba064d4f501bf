"""The DNS part of Hetzner Cloud's API, in front of the test's name server."""

from __future__ import annotations

import http.server
import json
import re
import threading
from collections.abc import Iterator
from contextlib import contextmanager

from tests.integration.containers.shared_certificate.world import ZONE, World

TOKEN, READ_ONLY = "token", "read-only"


@contextmanager
def api(world: World) -> Iterator[str]:
    """Yield the API's address. A change takes effect only when its action has ended."""
    records: dict[str, set[str]] = {}
    actions: list[tuple[str, str, set[str]]] = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            if self.path.startswith("/zones?name="):
                return self.tell(200, {"zones": [{"id": 7, "name": ZONE}] if self.path.endswith(f"={ZONE}") else []})
            name, verb, values = actions[int(self.path.removeprefix("/actions/")) - 1]
            records[name] = records.get(name, set()) | values if verb == "add" else records[name] - values
            world.dns("replace-rrset" if records[name] else "delete-rrset", ZONE, name, "TXT", *records[name])
            return self.tell(200, {"action": {"status": "success"}})

        def do_POST(self) -> None:
            body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            if self.headers["Authorization"] != f"Bearer {TOKEN}":
                return self.tell(403, {"error": {"code": "token_readonly"}})
            if not (found := re.fullmatch(r"/zones/7/rrsets/([^/]+)/TXT/actions/(add|remove)_records", self.path)):
                return self.tell(404, {"error": {"code": "not_found"}})
            actions.append((found[1], found[2], {record["value"] for record in body["records"]}))
            return self.tell(201, {"action": {"id": len(actions), "status": "running"}})

        def tell(self, status: int, content: object) -> None:
            self.send_response(status)
            self.end_headers()
            self.wfile.write(json.dumps(content).encode())

    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()
