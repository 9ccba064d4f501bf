"""PostgreSQL's backups and archived WAL at a place."""

from __future__ import annotations

import json
import time
from datetime import UTC, datetime
from typing import Any

from .host import BackupError, pgbackrest, settings

DAY = 86400
# Codes of `pgbackrest info`: backups exist, the place is empty, it has no backup yet.
READABLE = {0, 1, 2}


def info(place: str) -> dict[str, Any]:
    """Return the backups of a place, the oldest first (`backup`).

    Each also gets the `version` of PostgreSQL, the `wal` of that version, and whether it `is_current`: not from before
    an upgrade.
    """
    found: dict[str, Any] = json.loads(pgbackrest("info", "--output=json", place=place))[0]
    if found["status"]["code"] not in READABLE:
        raise BackupError(" ".join(found["repo"][0]["status"]["message"].split()))
    versions = {database["id"]: database["version"] for database in found["db"]}
    archives = {archive["database"]["id"]: archive for archive in found["archive"]}
    for backup in found["backup"]:
        number = backup["database"]["id"]
        backup |= {"version": versions[number], "wal": archives[number], "is_current": number == max(versions)}
    return found


def back_up(place: str) -> None:
    """Make a full backup if one is due, else an incremental one. pgBackRest then deletes expired backups."""
    full = [backup["timestamp"]["stop"] for backup in info(place)["backup"] if backup["type"] == "full"]
    is_due = time.time() - max(full, default=0) > settings()["full_days"] * DAY
    pgbackrest("backup", f"--type={'full' if is_due else 'incr'}", place=place)


def backup_before(moment: float, places: list[str]) -> tuple[str, dict[str, Any]]:
    """Return the first of the places with a backup that ended before a time, and its newest such backup."""
    reasons = []
    for place in places:
        try:
            backups = info(place)["backup"]
        except BackupError as error:
            reasons.append(f"{place}: {error}")
            continue
        # pgBackRest cuts off the fraction of a second.
        if before := [backup for backup in backups if backup["timestamp"]["stop"] + 1 <= moment]:
            return place, before[-1]
        first = f"the earliest time is {shown(backups[0]['timestamp']['stop'] + 1)}" if backups else "it has no backup"
        reasons.append(f"{place}: {first}")
    raise BackupError(f"No backup can be restored for this time ({'; '.join(reasons)}).")


def timeline_at(moment: float, place: str, backup: dict[str, Any]) -> str:
    """Return the timeline that leads through the database as it was at a time.

    That is the latest one, unless a restore since then has branched off before this time. Then it is the last timeline
    before that restore.
    """
    folder = f"archive/main/{backup['wal']['id']}"
    files = json.loads(pgbackrest("repo-ls", folder, "--output=json", r"--filter=\.history$", place=place))
    # The backup's own timeline is older, whatever the time of its file: a recovery may have put that back.
    later = {name: file for name, file in files.items() if name[:8] > backup["archive"]["stop"][:8]}
    for name in sorted(name for name, file in later.items() if file.get("time", 0) > moment):
        # The last line of a history has the reason for the timeline. For a failover: "no recovery target specified".
        if "\tbefore " in pgbackrest("repo-get", f"{folder}/{name}", place=place).splitlines()[-1]:
            return str(int(name[:8], 16) - 1)
    return "latest"


def shown(moment: float) -> str:
    """Return a time as PostgreSQL and `freehold restore` read it."""
    return datetime.fromtimestamp(moment, UTC).isoformat(" ")
