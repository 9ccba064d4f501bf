"""How commands reach the platform as its users do."""

import http.client
import http.server
import ssl
import threading
from pathlib import Path

import pytest

from freehold.sample.token import trust
from tests.support.certificates import certify


@pytest.mark.parametrize(("served", "taken"), [("own", True), ("public", True), ("stranger", False)])
def test_the_edge_is_trusted_by_its_own_authority_and_by_public_ones(
    served: str, taken: bool, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """`haproxy_certificate` is a public one as a rule, and `make up` and `freehold token` come by the edge."""
    certificates = {name: certify(tmp_path, name) for name in ("own", "public", "stranger")}
    monkeypatch.setenv("SSL_CERT_FILE", str(certificates["public"]))
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificates[served])
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), http.server.SimpleHTTPRequestHandler) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        client = http.client.HTTPSConnection(
            "127.0.0.1", server.server_port, timeout=60, context=trust(certificates["own"])
        )
        try:
            client.request("GET", "/no-such-file")
            answered = client.getresponse().status == http.HTTPStatus.NOT_FOUND
        except ssl.SSLCertVerificationError:
            answered = False
        client.close()
        server.shutdown()
    assert answered is taken
