"""What the leader of a release and the hosts tell each other through etcd."""

from __future__ import annotations

import base64
import json
import threading
from collections.abc import Iterable, Mapping
from dataclasses import asdict, dataclass, field
from typing import Any

from ..etcd import Json, encode, key_range
from ..services.record import Record

PREFIX = "/freehold/releases/"
# With the leader's lease: SERVICE has an Order. It is also the lock of that service.
ORDERS = "orders/"
# With a host's lease: HOST while it follows orders, and SERVICE for the host whose turn it is to replace replicas.
PRESENT, TURNS = "present/", "turns/"
# SERVICE/HOST has a Report.
REPORTS = "reports/"
# SERVICE/HOST: when the service has no order, the host must bring it to the recorded image.
DUE = "due/"
# PROJECT has the checksum of the entries and secrets with which a Compose project was last released.
APPLIED = "applied/"
LEASE_SECONDS = 15
PULL, PREPARE, SWITCH, AWAIT, WATCH, ABANDON = "pull", "prepare", "switch", "await", "watch", "abandon"
# An order for no host, while a canary gets its shares of the requests.
TRY = "try"


@dataclass(frozen=True)
class Order:
    """A step that some hosts must take for a service. `number` is new for each step of each release."""

    number: str
    step: str = ""
    image: str = ""
    hosts: list[str] = field(default_factory=list)
    restarts: bool = False


@dataclass(frozen=True)
class Report:
    """A host has ended the order with this number."""

    number: str
    failure: str = ""
    did: list[str] = field(default_factory=list)


@dataclass(frozen=True)
class View:
    """All entries at one moment, each with its value and its revision."""

    entries: Mapping[str, tuple[str, str]]

    def has(self, key: str) -> bool:
        """Return whether an entry exists."""
        return key in self.entries

    def order(self, service: str) -> Order | None:
        """Return the order for a service."""
        return Order(**json.loads(self.entries[ORDERS + service][0])) if self.has(ORDERS + service) else None

    def reports(self, service: str, order: Order) -> dict[str, Report]:
        """Return the answers to an order by host."""
        keys = {host: f"{REPORTS}{service}/{host}" for host in order.hosts}
        found = {host: Report(**json.loads(self.entries[key][0])) for host, key in keys.items() if self.has(key)}
        return {host: report for host, report in found.items() if report.number == order.number}

    def services(self) -> set[str]:
        """Return the services that have an order, or are due on some host."""
        return {key.split("/")[1] for key in self.entries if key.startswith((ORDERS, DUE))}


class Board(Record):
    """The entries below PREFIX, and the record of images. Threads can share it."""

    def __init__(self, connection: Mapping[str, Any]) -> None:
        super().__init__(connection)
        self._lock = threading.Lock()

    def call(self, path: str, body: Json) -> Json:
        """Make one request at a time."""
        with self._lock:
            return super().call(path, body)

    def view(self) -> View:
        """Return all entries."""
        pairs = self.call("/v3/kv/range", key_range(PREFIX)).get("kvs", [])
        return View(
            {
                base64.b64decode(pair["key"]).decode().removeprefix(PREFIX): (
                    base64.b64decode(pair.get("value", "")).decode(),
                    pair["mod_revision"],
                )
                for pair in pairs
            }
        )

    def write_all(self, values: Mapping[str, Order | Report | str], lease: str = "0", *, if_new: bool = False) -> bool:
        """Write entries at once. With `if_new`, write them only if none exists, and return whether that was so."""
        texts = {key: one if isinstance(one, str) else json.dumps(asdict(one)) for key, one in values.items()}
        revisions = {PREFIX + key: "0" for key in values if if_new}
        return self.put({PREFIX + key: text for key, text in texts.items()}, revisions, lease)

    def mark_due(self, service: str, hosts: Iterable[str]) -> None:
        """Let hosts bring a service to the recorded image."""
        self.write_all({f"{DUE}{service}/{host}": "" for host in hosts})

    def remove(self, key: str, view: View) -> None:
        """Delete an entry, unless it has changed since a view."""
        named = {"key": encode(PREFIX + key)}
        same = {**named, "target": "MOD", "mod_revision": view.entries.get(key, ("", "0"))[1]}
        self.call("/v3/kv/txn", {"compare": [same], "success": [{"request_delete_range": named}]})
