"""The record in etcd of the image that each service runs, and of its number of replicas if that follows the load."""

from __future__ import annotations

import base64
import http.client
import json
import random
import ssl
from datetime import UTC, datetime
from typing import Any

PREFIX = "/freehold/services/"
SCALINGS = "/freehold/scaling/"
SCALING = f"{SCALINGS}replicas/"
HOSTS = f"{SCALINGS}hosts/"
AWAY = f"{SCALINGS}away"
DECLARED = "declared"
TIMEOUT_SECONDS = 3

ARGUMENTS: dict[str, Any] = {
    "type": "dict",
    "required": True,
    "options": {
        "endpoints": {"type": "list", "elements": "str", "required": True},
        "user": {"type": "str", "required": True},
        "password": {"type": "str", "required": True, "no_log": True},
        "ca_file": {"type": "path", "required": True},
        "certificate": {"type": "path", "required": True},
        "key": {"type": "path", "required": True, "no_log": False},
    },
}


class RecordUnreachableError(Exception):
    """No member of etcd gave a usable answer."""


class ChangedMeanwhileError(Exception):
    """Another process changed the same entry in the meantime."""


class Etcd:
    """etcd's JSON gateway, on any member that answers. Logs in once, and again when the token has expired."""

    def __init__(self, connection: dict[str, Any]) -> None:
        self._connection = connection
        self._token = ""
        self._lines: dict[str, http.client.HTTPSConnection] = {}

    def below(self, folder: str) -> dict[str, str]:
        """Return the entries of a folder by key. Its name ends with a slash; the next character in ASCII is 0."""
        answer = self.call("/v3/kv/range", {"key": encode(folder), "range_end": encode(folder[:-1] + "0")})
        return {decode(pair["key"]): decode(pair["value"]) for pair in answer.get("kvs", [])}

    def call(self, path: str, body: dict[str, Any]) -> dict[str, Any]:
        """Return the answer of the first member that sends a valid one."""
        others = [endpoint for endpoint in self._connection["endpoints"] if endpoint not in self._lines]
        random.shuffle(others)
        problems = []
        for endpoint in [*self._lines, *others]:
            try:
                self.token(endpoint)
                return self.post(endpoint, path, body)
            except (OSError, http.client.HTTPException, ValueError) as error:
                self._token = ""
                problems.append(f"{endpoint}: {error}")
        raise RecordUnreachableError("; ".join(problems))

    def token(self, endpoint: str) -> str:
        """Return the token of the last login, or log in. Checking a password costs etcd as much as many requests."""
        self._token = self._token or self.authenticate(endpoint)
        return self._token

    def authenticate(self, endpoint: str) -> str:
        """Log in at a member and return the token."""
        credentials = {"name": self._connection["user"], "password": self._connection["password"]}
        return str(self.post(endpoint, "/v3/auth/authenticate", credentials)["token"])

    def post(self, endpoint: str, path: str, body: dict[str, Any]) -> dict[str, Any]:
        """Return a member's answer; raise OSError, HTTPException or ValueError if it is not valid."""
        headers = {"Content-Type": "application/json"} | ({"Authorization": self._token} if self._token else {})
        line = self._lines.pop(endpoint, None) or self.open(endpoint)
        try:
            line.request("POST", path, json.dumps(body), headers)
            answer = line.getresponse()
            text = answer.read().decode(errors="replace")
            result: dict[str, Any] = json.loads(text)
        except BaseException:
            line.close()
            raise
        self._lines[endpoint] = line
        if answer.status != http.client.OK:
            raise PermissionError(result.get("message") or result.get("error") or text)
        return result

    def endpoint(self) -> str:
        """Return the member that answered last, or any."""
        return next(iter(self._lines), "") or random.choice(self._connection["endpoints"])  # noqa: S311  (no secret)

    def open(self, endpoint: str, seconds: float = TIMEOUT_SECONDS) -> http.client.HTTPSConnection:
        """Return a connection to a member, which opens with the first request."""
        tls = ssl.create_default_context(cafile=self._connection["ca_file"])
        tls.load_cert_chain(self._connection["certificate"], self._connection["key"])
        return http.client.HTTPSConnection(endpoint, timeout=seconds, context=tls)

    def close(self) -> None:
        """Close all connections."""
        while self._lines:
            self._lines.popitem()[1].close()


class Record(Etcd):
    """The images and replicas of the services."""

    def image(self, service: str, entry: str = "image") -> str:
        """Return the image that a service runs, or the one that is DECLARED; empty if none is recorded."""
        answer = self.call("/v3/kv/range", {"key": encode(f"{PREFIX}{service}/{entry}")})
        pairs = answer.get("kvs", [])
        return decode(pairs[0]["value"]) if pairs else ""

    def history(self, service: str) -> list[dict[str, str]]:
        """Return the changes of a service's image, the oldest first: `image`, the one `before`, `at` (UTC) and `by`."""
        entries = [json.loads(value) for value in self.below(f"{PREFIX}{service}/history/").values()]
        return sorted(entries, key=lambda entry: str(entry["at"]))

    def images(self, entry: str = "image") -> dict[str, str]:
        """Return the image of each service that was ever recorded, including removed services.

        With DECLARED, return the `image` of the inventory that was last applied instead.
        """
        found = [(key.removeprefix(PREFIX).partition("/"), value) for key, value in self.below(PREFIX).items()]
        return {name: value for (name, _, rest), value in found if rest == entry}

    def declare(self, service: str, image: str) -> None:
        """Record that this `image` of the inventory is applied."""
        self._put_all({f"{PREFIX}{service}/{DECLARED}": image}, [])

    def write(self, service: str, image: str, by: str) -> bool:
        """Record an image, and add the change to the service's history; return whether the image changed."""
        before = self.image(service)
        if before == image:
            return False
        self._put_all(_change(service, image, before, by), [])
        return True

    def write_first(self, service: str, image: str, by: str) -> None:
        """Record the image of a service without a record. If another host has recorded one, keep that."""
        condition = {"key": encode(f"{PREFIX}{service}/image"), "target": "CREATE", "create_revision": "0"}
        self._put_all(_change(service, image, "", by), [condition])

    def _put_all(self, values: dict[str, str], conditions: list[dict[str, str]]) -> None:
        puts = [{"request_put": {"key": encode(key), "value": encode(value)}} for key, value in values.items()]
        self.call("/v3/kv/txn", {"compare": conditions, "success": puts})

    def spread(self) -> dict[str, Any]:
        """Return the recorded `replicas` of each service on all hosts together, and the dead hosts (`away`)."""
        found = self.below(SCALINGS)
        counts = {key.removeprefix(SCALING): value for key, value in found.items() if key.startswith(SCALING)}
        replicas = {name: json.loads(entry)["replicas"] for name, entry in counts.items()}
        return {"replicas": replicas, "away": json.loads(found.get(AWAY, "[]"))}

    def note_away(self, hosts: list[str]) -> None:
        """Record which hosts are dead, so that the other hosts run their replicas."""
        self.call("/v3/kv/put", {"key": encode(AWAY), "value": encode(json.dumps(hosts))})

    def scalings(self, folder: str) -> dict[str, dict[str, Any]]:
        """Return the record of each service that was ever scaled, or of each tier (HOSTS).

        A record has `replicas` or `hosts`, the number `before`, `at` (UTC), `by` and the `reason`.
        """
        return {key.removeprefix(folder): json.loads(value) for key, value in self.below(folder).items()}

    def scale(
        self, name: str, count: int, *, by: str, reason: str, seen: int | None = None, folder: str = SCALING
    ) -> bool:
        """Record the wanted replicas of a service, or hosts of a tier; return whether the number changed.

        `seen` is the number on which the decision is based, 0 for none. If the record has another one, or if it changes
        during this call, this raises ChangedMeanwhileError.
        """
        counted = {SCALING: "replicas", HOSTS: "hosts"}[folder]
        key = encode(f"{folder}{name}")
        pairs = self.call("/v3/kv/range", {"key": key}).get("kvs", [])
        before = json.loads(decode(pairs[0]["value"]))[counted] if pairs else 0
        if seen not in {None, before}:
            raise ChangedMeanwhileError(
                f"in the meantime, the number of {counted} of {name} was changed from {seen} to {before}"
            )
        if before == count:
            return False
        now = datetime.now(UTC).isoformat(timespec="milliseconds")
        entry = {counted: count, "before": before, "at": now, "by": by, "reason": reason}
        revision = pairs[0]["mod_revision"] if pairs else "0"
        condition = {"key": key, "target": "MOD", "mod_revision": revision}
        put = {"request_put": {"key": key, "value": encode(json.dumps(entry))}}
        if not self.call("/v3/kv/txn", {"compare": [condition], "success": [put]}).get("succeeded"):
            raise ChangedMeanwhileError(f"in the meantime, the number of {counted} of {name} was changed")
        return True


def _change(service: str, image: str, before: str, by: str) -> dict[str, str]:
    now = datetime.now(UTC).isoformat(timespec="milliseconds")
    entry = json.dumps({"image": image, "before": before, "at": now, "by": by})
    return {f"{PREFIX}{service}/image": image, f"{PREFIX}{service}/history/{now}": entry}


def encode(text: str) -> str:
    """Return a text in the form that etcd's gateway expects."""
    return base64.b64encode(text.encode()).decode()


def decode(text: str) -> str:
    """Return the text from a value of etcd's gateway."""
    return base64.b64decode(text).decode()
