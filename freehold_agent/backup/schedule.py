"""Run the backups that are due on this host, and publish when each last worked."""

from __future__ import annotations

import json
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from ..files import replace
from . import files, repository, valkeys
from .host import OFFSITE, RECOVERING, STATE, BackupError, locked, primary_timeline, settings
from .instance import live

RECORD = STATE / "record.json"
METRICS = Path("/var/lib/prometheus/node-exporter/backup.prom")
TEST = "test"
PARTS: dict[str, Callable[[str], None]] = {
    "database": repository.back_up,
    "platform": files.back_up_platform,
    "valkey": valkeys.back_up,
    "objects": files.back_up_objects,
    "images": files.back_up_images,
}


def expected() -> list[tuple[str, str]]:
    """Return each part with each place that this host may have to take care of."""
    parts = ["database", "platform", "objects", TEST] if settings()["has_database"] else []
    parts += ["valkey"] if settings()["valkey"] else []
    parts += ["images"] if settings()["has_registry"] else []
    only_offsite = ("objects", "images")
    return [(p, place) for place in settings()["places"] for p in parts if place == OFFSITE or p not in only_offsite]


def record(changes: dict[str, dict[str, float]]) -> dict[str, dict[str, float]]:
    """Return, by `PART PLACE`, `since` when it is expected, when it was last `done`, and on which `timeline`."""
    with locked("record"):
        try:
            old = json.loads(RECORD.read_bytes())
        except (FileNotFoundError, ValueError):  # a power cut can leave it empty
            old = {}
        keys = [" ".join(pair) for pair in expected()]
        entries = {key: {"since": time.time(), **old.get(key, {}), **changes.get(key, {})} for key in keys}
        lines = [
            f'freehold_backup_{kind}_timestamp_seconds{{part="{part}",place="{place}"}} {moment:.0f}'
            for kind in ("since", "done")
            for part, place in expected()
            if (moment := entries[f"{part} {place}"].get(kind))
        ]
        lines.append(f"freehold_backup_interval_seconds {settings()['minutes'] * 60}")
        lines.append(f"freehold_backup_wal_wait_seconds {_wal_wait():.0f}")
        replace(RECORD, json.dumps(entries))
        replace(METRICS, "\n".join([*lines, ""]))
        return entries


def _wal_wait() -> float:
    """Return for how long the oldest WAL segment has waited for the archive."""
    files = [*Path(settings()["queues"]).glob("*/*")]
    files += live().glob("pg_wal/archive_status/*.ready") if primary_timeline() else []
    ages = [0.0]
    for file in files:
        with suppress(FileNotFoundError):  # it has just been archived
            ages.append(time.time() - file.stat().st_mtime)
    return max(ages)


def back_up(*, only_due: bool) -> dict[str, str]:
    """Return the error of each backup that ran, or an empty text, by `PART PLACE`."""
    if RECOVERING.exists():
        raise BackupError("A disaster recovery is not finished. Run `freehold recover` again.")
    results = {}
    with locked("backup"):
        timeline, entries = primary_timeline(), record({})
        for part, place in expected():
            key, started = f"{part} {place}", time.time()
            if part == TEST or not (timeline or part == "images"):
                continue
            # After a failover, the archive may lack the last WAL of the old primary. A new backup does not need it.
            is_recent = started - entries[key].get("done", 0) < settings()["minutes"] * 60
            if only_due and is_recent and entries[key].get("timeline") == timeline:
                continue
            try:
                PARTS[part](place)
            except BackupError as error:
                results[key] = str(error)
            else:
                results[key] = ""
                record({key: {"done": started, "timeline": timeline}})
    return results
