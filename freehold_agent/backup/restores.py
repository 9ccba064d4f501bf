"""Restores of PostgreSQL: as a test, as a copy, over the running database, and on new servers."""

from __future__ import annotations

import json
import math
import shutil
import time
from contextlib import suppress
from pathlib import Path

from . import repository, schedule
from .files import etcdctl
from .host import OFFSITE, OWN, RECOVERING, BackupError, locked, names, pgbackrest, rclone, run, settings, sql
from .instance import Instance, check_space, live

OLD = "before-restore-"
# All hosts see here when a restore from each place last worked.
TESTED = f"{OWN}-plain:tested"
NIGHT_SECONDS = 12 * 3600
# If no standby answers, a commit that waits for one would never end.
COMMIT = "SET synchronous_commit = local; SELECT pg_logical_emit_message(true, 'freehold', '')"


def tested(place: str) -> float:
    """Return when a restore from a place last worked on any host; 0 if never."""
    return float(rclone("cat", f"{TESTED}/{place}")) if place in names(TESTED) else 0


def test(*, only_due: bool) -> dict[str, str]:
    """Test a restore from each place. Return its error, or an empty text."""
    results = {}
    with locked("test"):
        Instance("test").remove()  # of an interrupted test, also if another host has done this night's
        for place in settings()["places"]:
            key = f"{schedule.TEST} {place}"
            try:
                if not only_due or time.time() - tested(place) > NIGHT_SECONDS:
                    _test(place)
                    rclone("rcat", f"{TESTED}/{place}", stdin=f"{time.time():.0f}")
                    results[key] = ""
                schedule.record({key: {"done": tested(place)}})
            except BackupError as error:
                results[key] = str(error)
    return results


def _test(place: str) -> None:
    """Restore the newest backup, replay all WAL, and read every table and index."""
    instance, backup = Instance("test"), repository.backup_before(math.inf, [place])[1]
    newest = backup["wal"]["max"]
    instance.restore(place, backup)
    try:
        # PostgreSQL takes a missing segment for the end of the WAL. The name of a segment begins with the timeline.
        reached = sql("SELECT pg_walfile_name(pg_last_wal_replay_lsn() - 1)", instance.port)
        if reached[8:] < newest[8:]:
            raise BackupError(f"WAL is missing: the replay ended in segment {reached[8:]}, not in {newest[8:]}.")
        _check_tables(instance.port)
    finally:
        instance.remove()


def _check_tables(port: int) -> None:
    """Read every table and index of a copy, without the settings and functions that the databases' owners chose."""
    sql("DELETE FROM pg_db_role_setting", port)
    # pg_amcheck would call the functions in the schema of an installed amcheck. It installs its own in pg_catalog.
    for name in json.loads(sql("SELECT json_agg(datname) FROM pg_database WHERE datallowconn", port)):
        drop = ["psql", "--no-psqlrc", f"--port={port}", "--command=DROP EXTENSION IF EXISTS amcheck CASCADE"]
        run(*drop, as_postgres=True, env={"PGDATABASE": name, "PGOPTIONS": "-c search_path="})
    run("pg_amcheck", f"--port={port}", "--all", "--install-missing", as_postgres=True)


def flush() -> None:
    """On the primary, archive a commit. A replay only knows that it has reached a time when it finds a later commit."""
    # This fails on standbys, and if the database is broken. The replay then reports where the WAL ends.
    for place in settings()["places"]:
        with suppress(BackupError):
            sql(COMMIT)
            pgbackrest("check", place=place)


def check(moment: float, places: list[str]) -> None:
    """Raise BackupError unless this host can take the database of a time next to the one that it has."""
    if live().is_mount() or live().is_symlink():
        raise BackupError(f"{live()} must be a plain folder, because a restore renames it. Mount its parent instead.")
    Instance("restored").remove()
    backup = repository.backup_before(moment, places)[1]
    if not backup["is_current"]:
        raise BackupError("This time is before the last upgrade of PostgreSQL. It can only be restored as a copy.")
    check_space(backup)


def to_time(name: str, moment: float, places: list[str]) -> int:
    """Start a read-only database as it was at a time, and return its port."""
    instance, (place, backup) = Instance(name), repository.backup_before(moment, places)
    timeline = repository.timeline_at(moment, place, backup)
    target = [f"--target={repository.shown(moment)}", f"--target-timeline={timeline}"]
    with locked(name):
        instance.restore(place, backup, "--type=time", *target)
    return instance.port


def old_folders() -> list[Path]:
    """Return the data folders that restores and upgrades have replaced."""
    return sorted(folder for name in (OLD, "before-upgrade-") for folder in live().parents[1].glob(f"*/{name}*"))


def set_aside() -> None:
    """Give the data folder of the stopped database another name."""
    with suppress(BackupError):  # it fails if no server runs, as it should be
        run("pg_ctl", "stop", "--mode=immediate", f"--pgdata={live()}", as_postgres=True)
    if live().exists():
        live().rename(live().with_name(OLD + time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())))


def go_live() -> None:
    """Make the restored database the one that Patroni starts, as the first member of a new cluster."""
    instance = Instance("restored")
    instance.finish()
    etcdctl("del", "--prefix", f"/service/{settings()['scope']}/")
    instance.folder.rename(live())


def remove_old() -> None:
    """Delete the data folders that restores and upgrades have replaced, if this host has a database that runs."""
    sql("SELECT")
    for folder in old_folders():
        shutil.rmtree(folder)


def begin_recovery() -> None:
    """Raise BackupError if this host has a database, unless an interrupted recovery has created it."""
    if (live() / "PG_VERSION").exists() and not RECOVERING.exists():
        raise BackupError(f"This host has a database in {live()}. A recovery needs empty servers.")
    RECOVERING.touch()


def recover() -> str:
    """Restore the newest state from the off-site storage, and return the time of its last transaction."""
    instance = Instance("restored")
    if not (live() / "PG_VERSION").exists():
        backup = repository.backup_before(math.inf, [OFFSITE])[1]
        if backup["version"] != live().parent.name:
            raise BackupError(f"topology_postgres_version must be {backup['version']}, as in the newest backup.")
        instance.restore(OFFSITE, backup)
        instance.finish()
        instance.folder.rename(live())
    return instance.last_commit()
