#!/usr/bin/python3 -I
"""Make, list, test and restore backups on this host. Timers, playbooks and the command `freehold` call this."""

from __future__ import annotations

import argparse
import json
import os
import sys
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from . import files, one_database, protection, repository, restores, rewind, schedule, upgrades, valkeys
from .catalogue import Database
from .host import OFFSITE, RECOVERING, BackupError, pgbackrest, primary_timeline, rclone_for_operator, settings
from .instance import Instance


def _create() -> bool:
    """On the primary, prepare each place for this database. Return whether one was new."""
    if not primary_timeline():
        return False
    if RECOVERING.exists():
        # The disaster may have come between an upgrade and its first backup.
        pgbackrest("stanza-upgrade", place=OFFSITE)
    said = [pgbackrest("stanza-create", "--log-level-console=info", place=place) for place in settings()["places"]]
    return not all("already exists" in text for text in said)


def _place(place: str) -> dict[str, Any]:
    found: dict[str, Any] = {"backups": [], "tested": 0, "error": ""}
    with suppress(BackupError):  # then the buckets are down, which their own entry reports
        found["tested"] = restores.tested(place)
    try:
        found["backups"] = [
            {
                "name": backup["label"],
                "type": "full" if backup["type"] == "full" else "incremental",
                "time": backup["timestamp"]["stop"] + 1,
                "database_bytes": backup["info"]["size"],
                "stored_bytes": backup["info"]["repository"]["delta"],
            }
            for backup in repository.info(place)["backup"]
        ]
    except BackupError as error:
        found["error"] = str(error)
    return found


def _list() -> dict[str, Any]:
    folders = [folder for name in ("copy", "restored", "service") for folder in Instance(name).folders()]
    return {
        "places": {place: _place(place) for place in settings()["places"] if settings()["has_database"]},
        "done": {key: entry.get("done", 0) for key, entry in schedule.record({}).items()},
        "folders": [str(folder) for folder in (*folders, *restores.old_folders())],
        "databases": one_database.left() if primary_timeline() else [],
    }


def main() -> int | str:
    """Print the result as JSON. Return 0, or the error."""
    os.umask(0o022)
    commands: dict[str, Callable[[], object]] = {
        "create": _create,
        "list": _list,
        "is-primary": lambda: bool(primary_timeline()),
        "back-up": lambda: schedule.back_up(only_due=given.timer),
        "test": lambda: restores.test(only_due=given.timer),
        "protection": protection.test,
        "flush": restores.flush,
        "copy": lambda: restores.to_time("copy", given.to, places),
        "remove-copy": lambda: Instance("copy").remove(),
        "restore-check": lambda: restores.check(given.to, places),
        "restore-fetch": lambda: restores.to_time("restored", given.to, places),
        "restore-set-aside": restores.set_aside,
        "restore-go-live": restores.go_live,
        "restore-valkey": lambda: valkeys.restore(given.name, given.to, places),
        "database-list": one_database.left,
        "database-check": lambda: one_database.check(given.database, given.to, places, given.room),
        "database-load": lambda: one_database.load(given.database, given.to, places, given.room),
        "database-swap": lambda: one_database.swap(given.database, given.oid),
        "database-remove": lambda: one_database.remove(given.database),
        "remove-old": restores.remove_old,
        "upgrade-wait": upgrades.wait_for_wal,
        "upgrade-abandon": upgrades.drop_wal,
        "upgrade-end": upgrades.end,
        "recover-begin": restores.begin_recovery,
        "recover-rewind": lambda: rewind.to_time(given.to),
        "recover-database": restores.recover,
        "recover-platform": files.recover_platform,
        "recover-objects": files.recover_objects,
        "recover-valkey": valkeys.recover,
        "recover-images": files.recover_images,
        "recover-end": lambda: RECOVERING.unlink(missing_ok=True),
    }
    epilog = "`freehold-backup rclone ...` runs rclone with the places and their key."
    parser = argparse.ArgumentParser(prog="freehold-backup", description=__doc__, epilog=epilog)
    parser.add_argument("command", choices=commands)
    parser.add_argument("--timer", action="store_true", help="do only what is due, and print lines for the journal")
    parser.add_argument("--to", type=float, default=0, help="time to restore, in seconds since 1970")
    parser.add_argument("--name", default="", help="the Valkey to restore")
    parser.add_argument("--database", type=lambda text: Database(**json.loads(text)), help="that of a service, in JSON")
    parser.add_argument("--room", type=json.loads, default={}, help="free bytes by standby, in JSON")
    parser.add_argument("--oid", type=int, help="number of the database that takes its place")
    parser.add_argument("--place", choices=["", *settings()["places"]], help="restore only from this place")
    try:
        if sys.argv[1:2] == ["rclone"]:
            return rclone_for_operator(*sys.argv[2:])
        given = parser.parse_args()
        places = [given.place] if given.place else settings()["places"]
        result = commands[given.command]()
    except BackupError as error:
        return str(error)
    if given.timer and isinstance(result, dict):
        # The unit does not fail: the next run tries again, and an alert fires if none works.
        for key, problem in result.items():
            print(f"<3>{key} failed: {problem}" if problem else f"<5>{key} is done")
    else:
        print(json.dumps(result))
    return 0


if __name__ == "__main__":
    sys.exit(main())
