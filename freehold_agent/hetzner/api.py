"""The client of Hetzner Cloud's API."""

from __future__ import annotations

import json
import urllib.error
import urllib.request
from dataclasses import dataclass
from typing import Any

from ..waiting import attempts

URL = "https://api.hetzner.cloud/v1"


class RefusedError(Exception):
    """The API refused a request, or an action failed."""

    def __init__(self, what: str, error: dict[str, Any], status: int = 0) -> None:
        self.code, self.status = str(error.get("code", "")), status
        super().__init__(f"{what}: {error.get('message', 'no reason given')} ({self.code or 'no code'})")


@dataclass(frozen=True)
class Api:
    """The project of a token. Each request may take `seconds`."""

    url: str
    token: str
    seconds: float

    def ask(self, method: str, path: str, **body: object) -> dict[str, Any]:
        """Return the API's answer; raise RefusedError with its reason."""
        request = urllib.request.Request(  # noqa: S310
            f"{self.url}/{path}",
            method=method,
            data=None if method == "GET" else json.dumps(body).encode(),
            headers={"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"},
        )
        try:
            with urllib.request.urlopen(request, timeout=self.seconds) as answer:  # noqa: S310
                return dict(json.load(answer))
        except urllib.error.HTTPError as refusal:
            try:
                error = dict(json.load(refusal)["error"])
            except (KeyError, TypeError, ValueError):
                error = {"message": refusal.reason}
            raise RefusedError(f"Hetzner answers {method} {path} with {refusal.code}", error, refusal.code) from refusal

    def act(self, what: str, seconds: float, path: str, **body: object) -> None:
        """Start an action, and wait for its end. Raise RefusedError unless it succeeds in time."""
        action: dict[str, Any] = {}
        for _ in attempts(seconds, 1):
            answer = self.ask("GET", f"actions/{action['id']}") if action else self.ask("POST", path, **body)
            if (action := answer["action"])["status"] != "running":
                break
        if action["status"] != "success":
            unfinished = {
                "message": f"action {action['id']} has not succeeded in {seconds} s",
                "code": action["status"],
            }
            raise RefusedError(f"Hetzner could not {what}", action.get("error") or unfinished)
