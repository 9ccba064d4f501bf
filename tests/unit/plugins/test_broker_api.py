"""The client of RabbitMQ's management interface, with a server that closes idle connections as RabbitMQ does."""

from __future__ import annotations

import http.server
import importlib.util
import ssl
import sys
import threading
import time
from pathlib import Path

import pytest

from tests import ROOT
from tests.support.certificates import certify

IDLE_SECONDS = 0.2
PROGRAM = ROOT / "ansible/plugins/module_utils/rabbitmq_spread.py"
spec = importlib.util.spec_from_file_location("rabbitmq_spread", PROGRAM)
assert spec is not None
assert spec.loader is not None
rabbitmq_spread = importlib.util.module_from_spec(spec)
sys.modules[spec.name] = rabbitmq_spread
spec.loader.exec_module(rabbitmq_spread)


def test_a_connection_that_was_closed_while_idle_is_opened_again(tmp_path: Path) -> None:
    """The declaration of many queues takes longer than RabbitMQ keeps the first connection."""
    answered = []

    class Handler(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"
        timeout = IDLE_SECONDS

        def do_POST(self) -> None:
            self.rfile.read(int(self.headers["Content-Length"]))
            answered.append(self.client_address)
            self.send_response(http.HTTPStatus.NO_CONTENT)
            self.end_headers()

    file = certify(tmp_path, "broker")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(file)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        api = rabbitmq_spread.Api("127.0.0.1", server.server_port, user="u", password="", ca_file=str(file))
        api.call("POST", "definitions", body={"users": []})
        time.sleep(5 * IDLE_SECONDS)
        api.call("POST", "definitions", body={"bindings": []})
        api.close()
        server.shutdown()
    first, second = answered
    assert first != second
    with pytest.raises(rabbitmq_spread.ApiError, match="refused"):
        api.call("POST", "definitions", body={})
