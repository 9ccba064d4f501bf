"""A service for test_encryption.py. Each request encrypts a text and decrypts it again, with no retry of its own."""

import os
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import httpx

BAO = httpx.Client(base_url=os.environ["VAULT_ADDR"], headers={"X-Vault-Token": os.environ["VAULT_TOKEN"]}, timeout=10)


def use(operation: str, **body: str) -> dict[str, str]:
    answer = BAO.post(f"/v1/transit/{operation}/{os.environ['VAULT_TRANSIT_KEY']}", json=body)
    return dict(answer.raise_for_status().json()["data"])


class Handler(BaseHTTPRequestHandler):
    """Answers 200 after an error too, so that the edge does not hide it by a retry."""

    def do_GET(self) -> None:
        try:
            text = use("decrypt", ciphertext=use("encrypt", plaintext="text")["ciphertext"])["plaintext"]
        except httpx.HTTPError as error:
            text = repr(error)
            print(text, flush=True)
        self.send_response_only(200)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())


ThreadingHTTPServer(("", 8000), Handler).serve_forever()
