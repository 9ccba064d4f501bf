"""Single HTTP requests to the platform's own servers."""

from __future__ import annotations

import base64
import http.client
import json
import ssl
from collections.abc import Mapping
from typing import Any


def client_tls(files: Mapping[str, Any]) -> ssl.SSLContext:
    """Return the TLS settings of a client with a `ca_file`, a `certificate` and its `key`."""
    tls = ssl.create_default_context(cafile=files["ca_file"])
    tls.load_cert_chain(files["certificate"], files["key"])
    return tls


def basic_login(username: str, password: str) -> dict[str, str]:
    """Return the header for HTTP's basic authentication."""
    return {"Authorization": f"Basic {base64.b64encode(f'{username}:{password}'.encode()).decode()}"}


def send(
    line: http.client.HTTPConnection,
    method: str,
    path: str,
    body: object = None,
    headers: Mapping[str, str] | None = None,
) -> tuple[int, str]:
    """Send a request with a body as JSON; return status and text, or close the connection and raise OSError."""
    try:
        line.request(method, path, None if body is None else json.dumps(body), headers or {})
        answer = line.getresponse()
        return answer.status, answer.read().decode(errors="replace")
    except (OSError, http.client.HTTPException) as error:
        line.close()
        if isinstance(error, OSError):
            raise
        raise OSError(f"the answer is not valid HTTP: {error!r}") from error
