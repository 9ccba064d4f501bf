"""The record in etcd of the image that each service runs, and of its number of replicas if that follows the load."""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping
from datetime import UTC, datetime
from typing import Any

from ..etcd import Etcd, encode
from ..processes import FailedError

PREFIX = "/freehold/services/"
SINGLETONS = "/freehold/singletons/"
SCALINGS = "/freehold/scaling/"
SCALING = f"{SCALINGS}replicas/"
HOSTS = f"{SCALINGS}hosts/"
STOPPED = f"{SCALINGS}stopped/"
AWAY = f"{SCALINGS}away"
DECLARED = "declared"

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


class ChangedMeanwhileError(Exception):
    """Another process changed the same entry in the meantime."""


class Record(Etcd):
    """The images and replicas of the services."""

    def image(self, service: str, entry: str = "image") -> str:
        """Return the image that a service runs, or the one that is DECLARED; empty if none is recorded."""
        return self.get(f"{PREFIX}{service}/{entry}")[0]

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
        self.put({f"{PREFIX}{service}/{DECLARED}": image})

    def write_together(
        self,
        images: Mapping[str, str],
        declared: Mapping[str, str],
        by: str,
        revisions: Mapping[str, str],
        at: datetime | None = None,
    ) -> bool:
        """Record all these images or none, if some keys still have these revisions. Return whether one has changed.

        Changes with the same time can be taken back together.
        """
        changes: dict[str, str] = {}
        now = at or datetime.now(UTC)
        for service, image in images.items():
            changes |= _change(service, image, before, by, now) if (before := self.image(service)) != image else {}
        if not self.put(changes | {f"{PREFIX}{name}/{DECLARED}": one for name, one in declared.items()}, revisions):
            raise FailedError("The images were not recorded, because the release has lost its lock in etcd.")
        return bool(changes)

    def write_first(self, service: str, image: str, by: str) -> None:
        """Record the image of a service without a record. If another host has recorded one, keep that."""
        self.put(_change(service, image, "", by), {f"{PREFIX}{service}/image": "0"})

    def spread(self) -> dict[str, Any]:
        """Return the total `replicas` of each service, the dead hosts (`away`), and the `stopped` services."""
        found = self.below(SCALINGS)
        counts = {key.removeprefix(SCALING): value for key, value in found.items() if key.startswith(SCALING)}
        replicas = {name: json.loads(entry)["replicas"] for name, entry in counts.items()}
        stopped = sorted(key.removeprefix(STOPPED) for key in found if key.startswith(STOPPED))
        return {"replicas": replicas, "away": json.loads(found.get(AWAY, "[]")), "stopped": stopped}

    def stops(self) -> dict[str, dict[str, str]]:
        """Return the services that operators have stopped, each with `at` (UTC) and `by`."""
        return {key.removeprefix(STOPPED): json.loads(value) for key, value in self.below(STOPPED).items()}

    def note_stopped(self, names: Iterable[str], by: str) -> None:
        """Record that services must not run."""
        entry = json.dumps({"at": datetime.now(UTC).isoformat(timespec="milliseconds"), "by": by})
        self.put({STOPPED + name: entry for name in names})

    def note_started(self, name: str) -> None:
        """Undo `note_stopped`."""
        self.call("/v3/kv/deleterange", {"key": encode(STOPPED + name)})

    def note_away(self, hosts: list[str]) -> None:
        """Record which hosts are dead, so that the other hosts run their replicas."""
        self.put({AWAY: json.dumps(hosts)})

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
        value, revision = self.get(folder + name)
        before = json.loads(value)[counted] if value else 0
        if seen not in {None, before}:
            raise ChangedMeanwhileError(
                f"in the meantime, the number of {counted} of {name} was changed from {seen} to {before}"
            )
        if before == count:
            return False
        now = datetime.now(UTC).isoformat(timespec="milliseconds")
        entry = {counted: count, "before": before, "at": now, "by": by, "reason": reason}
        if not self.put({folder + name: json.dumps(entry)}, {folder + name: revision}):
            raise ChangedMeanwhileError(f"in the meantime, the number of {counted} of {name} was changed")
        return True


def _change(service: str, image: str, before: str, by: str, at: datetime | None = None) -> dict[str, str]:
    now = (at or datetime.now(UTC)).isoformat(timespec="milliseconds")
    entry = json.dumps({"image": image, "before": before, "at": now, "by": by})
    return {f"{PREFIX}{service}/image": image, f"{PREFIX}{service}/history/{now}": entry}
