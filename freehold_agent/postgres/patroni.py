"""The client of Patroni's REST API."""

from __future__ import annotations

import json
from collections.abc import Mapping
from contextlib import closing
from http.client import HTTPSConnection
from typing import Any

from ..web import basic_login, client_tls, send


class Patroni:
    """The API of all members, each at its ADDRESS:PORT. `files` are those of `client_tls`."""

    def __init__(self, files: Mapping[str, Any], config_file: str) -> None:
        self._tls, self._config_file = client_tls(files), config_file

    def ask(self, at: str, path: str, method: str = "GET", body: object = None, seconds: float = 5) -> tuple[int, str]:
        """Return status and text of a member's answer; raise OSError if there is none."""
        with closing(HTTPSConnection(at, timeout=seconds, context=self._tls)) as line:
            return send(line, method, path, body, {} if method == "GET" else self._login())

    def get(self, at: str, path: str) -> Any:  # noqa: ANN401  (JSON of any kind)
        """Return what a member reports."""
        return json.loads(self.ask(at, path)[1])

    def _login(self) -> dict[str, str]:
        """Return the header that a change needs. The inventory may already have another password than this host."""
        import yaml  # noqa: PLC0415  (comes with Patroni, which check mode may not have yet)

        with open(self._config_file, encoding="utf-8") as file:
            login = yaml.safe_load(file)["restapi"].get("authentication")
        return basic_login(login["username"], login["password"]) if login else {}
