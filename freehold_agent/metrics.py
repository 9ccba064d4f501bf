"""Answer Prometheus, whose requests the host proxy forwards."""

from __future__ import annotations

import json
import threading
from collections.abc import Callable, Iterable, Mapping
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


def serve(port: int, metrics: Callable[[], Iterable[str]], documents: Mapping[str, Callable[[], object]]) -> None:
    """Start to answer on loopback, in the background: with JSON at the paths of `documents`, else with the metrics."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            try:
                if self.path in documents:
                    kind, lines = "application/json", [json.dumps(documents[self.path]())]
                else:
                    kind, lines = "text/plain; version=0.0.4", list(metrics())
            except OSError as error:
                self.send_error(HTTPStatus.SERVICE_UNAVAILABLE, str(error).replace("\n", " "))
                return
            data = "".join(f"{line}\n" for line in lines).encode()
            self.send_response(HTTPStatus.OK)
            self.send_header("Content-Type", kind)
            self.send_header("Content-Length", str(len(data)))
            self.end_headers()
            self.wfile.write(data)

        def log_message(self, *_: object) -> None:
            """Do not log each request."""

    threading.Thread(target=ThreadingHTTPServer(("127.0.0.1", port), Handler).serve_forever, daemon=True).start()
