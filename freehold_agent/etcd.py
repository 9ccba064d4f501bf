"""The client of etcd's JSON gateway. An endpoint is the ADDRESS:PORT of a member."""

from __future__ import annotations

import base64
import json
import random
from collections.abc import Iterator, Mapping
from contextlib import closing, contextmanager, suppress
from http.client import OK, HTTPResponse, HTTPSConnection
from typing import Any

from .web import client_tls, send

Json = dict[str, Any]
TIMEOUT_SECONDS = 3


class RefusedError(OSError):
    """A member answered with an error."""


class UnreachableError(Exception):
    """No member gave a usable answer."""


class Etcd:
    """A cluster. `connection` has the files of `client_tls` and, for `call`, the `endpoints`, `user` and `password`."""

    def __init__(self, connection: Mapping[str, Any], seconds: float = TIMEOUT_SECONDS) -> None:
        self._connection, self._seconds = connection, seconds
        self._token = ""
        self._lines: dict[str, HTTPSConnection] = {}

    def _open(self, endpoint: str, seconds: float) -> HTTPSConnection:
        # The certificate may have been renewed since the last connection.
        return HTTPSConnection(endpoint, timeout=seconds, context=client_tls(self._connection))

    def post(self, endpoint: str, path: str, body: Json | None = None, *, keep: bool = False) -> Json:
        """Return one member's answer; raise RefusedError, or OSError if there is none. `keep` leaves the line open."""
        headers = {"Content-Type": "application/json"} | ({"Authorization": self._token} if self._token else {})
        line = self._lines.pop(endpoint, None) or self._open(endpoint, self._seconds)
        status, text = send(line, "POST", path, body or {}, headers)
        if keep:
            self._lines[endpoint] = line
        else:
            line.close()
        try:
            answer: Json = json.loads(text)
        except ValueError as error:
            raise RefusedError(f"HTTP {status}: {text}") from error
        if status != OK:
            raise RefusedError(answer.get("message") or answer.get("error") or text)
        return answer

    def is_healthy(self, endpoint: str) -> bool:
        """Return whether a member takes part in the cluster. etcd finds out by a read of its own."""
        with closing(self._open(endpoint, TIMEOUT_SECONDS)) as line, suppress(OSError, ValueError):
            status, text = send(line, "GET", "/health")
            return status == OK and json.loads(text).get("health") == "true"
        return False

    def log_in(self, endpoint: str, user: str, password: str, *, keep: bool = False) -> bool:
        """Make further requests as a user, or raise RefusedError. Return False if the cluster has no users yet."""
        self._token, login = "", {"name": user, "password": password}
        try:
            self._token = self.post(endpoint, "/v3/auth/authenticate", login, keep=keep)["token"]
        except RefusedError as error:
            if "authentication is not enabled" not in str(error):
                raise
        return bool(self._token)

    def hand_over(self, endpoint: str) -> str | None:
        """Move the leadership from a member to a healthy one, and return that one's name.

        The name is empty if no other member is healthy, and None if this one does not lead.
        """
        status = self.post(endpoint, "/v3/maintenance/status")
        if (leader := status.get("leader")) != status["header"]["member_id"]:
            return None
        for member in self.post(endpoint, "/v3/cluster/member/list", {"linearizable": False})["members"]:
            other = next(iter(member.get("clientURLs", [])), "").removeprefix("https://")
            if member["ID"] != leader and not member.get("isLearner") and other and self.is_healthy(other):
                self.post(endpoint, "/v3/maintenance/transfer-leadership", {"targetID": member["ID"]})
                return str(member["name"])
        return ""

    def _authorize(self, endpoint: str) -> None:
        """Log in unless that is done. Checking a password costs etcd as much as many requests."""
        user, password = self._connection["user"], self._connection["password"]
        if not self._token and not self.log_in(endpoint, user, password, keep=True):
            raise RefusedError("authentication is not enabled")

    def call(self, path: str, body: Json) -> Json:
        """Return the answer of the first member that sends a valid one. After a failure, it logs in again."""
        others = [endpoint for endpoint in self._connection["endpoints"] if endpoint not in self._lines]
        random.shuffle(others)
        problems = []
        for endpoint in [*self._lines, *others]:
            try:
                self._authorize(endpoint)
                return self.post(endpoint, path, body, keep=True)
            except OSError as error:
                self._token = ""
                problems.append(f"{endpoint}: {error}")
        raise UnreachableError("; ".join(problems))

    def get(self, key: str) -> tuple[str, str]:
        """Return the value and the revision of a key. Those of a missing key are empty and 0."""
        pairs = self.call("/v3/kv/range", {"key": encode(key)}).get("kvs")
        return (_value(pairs[0]), pairs[0]["mod_revision"]) if pairs else ("", "0")

    def below(self, folder: str) -> dict[str, str]:
        """Return the entries of a folder by key."""
        pairs = self.call("/v3/kv/range", key_range(folder)).get("kvs", [])
        return {base64.b64decode(pair["key"]).decode(): _value(pair) for pair in pairs}

    def put(self, values: Mapping[str, str], revisions: Mapping[str, str] | None = None, lease: str = "0") -> bool:
        """Write all values at once, if these keys still have these revisions. Return whether they had."""
        same = [{"key": encode(key), "target": "MOD", "mod_revision": one} for key, one in (revisions or {}).items()]
        pairs = ({"key": encode(key), "value": encode(value), "lease": lease} for key, value in values.items())
        puts = [{"request_put": pair} for pair in pairs]
        return bool(self.call("/v3/kv/txn", {"compare": same, "success": puts}).get("succeeded"))

    def is_renewed(self, lease: str) -> bool:
        """Renew a lease, and return whether it still existed."""
        return int(self.call("/v3/lease/keepalive", {"ID": lease}).get("result", {}).get("TTL", 0)) > 0

    def renewed(self, lease: str, seconds: int) -> str:
        """Renew a lease and return it. If it has ended, or is empty, return a new one."""
        return lease if lease and self.is_renewed(lease) else str(self.call("/v3/lease/grant", {"TTL": seconds})["ID"])

    def revoke(self, lease: str) -> None:
        """End a lease, and so delete its keys."""
        if lease and self.is_renewed(lease):
            self.call("/v3/lease/revoke", {"ID": lease})

    @contextmanager
    def watched(self, folder: str, seconds: float) -> Iterator[Iterator[bytes]]:
        """Watch a folder, and yield the messages. They end if none arrives for some seconds or the connection breaks.

        Raises OSError, HTTPException or ValueError if the member that answered last, or any, does not start a watch.
        """
        endpoint = next(iter(self._lines), "") or random.choice(self._connection["endpoints"])  # noqa: S311
        self._authorize(endpoint)
        with closing(self._open(endpoint, seconds)) as line:
            asked = json.dumps({"create_request": key_range(folder)})
            line.request("POST", "/v3/watch", asked, {"Authorization": self._token})
            with line.getresponse() as answer:
                first = answer.readline()
                if "created" not in json.loads(first).get("result", {}) or b"cancel" in first:
                    raise RefusedError(first.decode(errors="replace"))
                yield _messages(answer)

    def close(self) -> None:
        """Close all connections."""
        while self._lines:
            self._lines.popitem()[1].close()


def _messages(answer: HTTPResponse) -> Iterator[bytes]:
    with suppress(TimeoutError):
        yield from iter(answer.readline, b"")


def _value(pair: Json) -> str:
    return base64.b64decode(pair.get("value", "")).decode()


def encode(text: str) -> str:
    """Return a text in the form that the gateway expects."""
    return base64.b64encode(text.encode()).decode()


def key_range(prefix: str) -> dict[str, str]:
    """Return the range of all keys that start like this."""
    return {"key": encode(prefix), "range_end": encode(prefix[:-1] + chr(ord(prefix[-1]) + 1))}
