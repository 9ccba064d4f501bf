"""The locks of singletons in etcd. They end with the lease of the host that has them."""

from __future__ import annotations

import base64
import json
from dataclasses import dataclass

from ..etcd import Etcd, encode, key_range
from ..services.record import SINGLETONS

PREFIX = SINGLETONS
LEASE_SECONDS = 15


@dataclass(frozen=True)
class Lock:
    """The host that runs a singleton, and whether its replica takes requests."""

    host: str
    is_ready: bool
    lease: str
    revision: str


class Locks(Etcd):
    """The lock of each singleton, by its name."""

    def all(self) -> dict[str, Lock]:
        """Return the locks that hosts have."""
        return {
            base64.b64decode(pair["key"]).decode().removeprefix(PREFIX): Lock(
                **json.loads(base64.b64decode(pair["value"])), lease=pair["lease"], revision=pair["mod_revision"]
            )
            for pair in self.call("/v3/kv/range", key_range(PREFIX)).get("kvs", [])
        }

    def take(self, name: str, seen: Lock | None, host: str, lease: str, *, is_ready: bool = False) -> bool:
        """Write a lock if it is still as it was seen, and return whether it was."""
        value = encode(json.dumps({"host": host, "is_ready": is_ready}))
        return self._change(name, seen, "request_put", value=value, lease=lease)

    def release(self, name: str, seen: Lock) -> None:
        """Delete a lock if it is still as it was seen."""
        self._change(name, seen, "request_delete_range")

    def _change(self, name: str, seen: Lock | None, request: str, **more: str) -> bool:
        key = encode(PREFIX + name)
        same = {"key": key, "target": "MOD", "mod_revision": seen.revision if seen else "0"}
        answer = self.call("/v3/kv/txn", {"compare": [same], "success": [{request: {"key": key, **more}}]})
        return bool(answer.get("succeeded"))
