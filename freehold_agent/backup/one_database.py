"""Restore the database of one service on the primary, while all others keep running.

Loading and swapping are two commands, so that a restore whose operator has left never replaces anything.
"""

from __future__ import annotations

import os
import select
import shutil
import signal
import sys
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import contextmanager, suppress
from typing import Any

from .. import replaced_databases
from ..processes import exit_on
from . import catalogue, repository, restores, transfer
from .catalogue import Database, quoted, rows, text
from .host import BackupError, locked, primary_timeline, settings, sql
from .instance import SPARE_BYTES, Instance, check_space, lack_of_space, live

COPY = "service"


def left() -> list[dict[str, Any]]:
    """Return the databases that restores have replaced or not finished, and the name of the one that each is `of`."""
    suffix = text(f"({replaced_databases.SUFFIX}|_restoring)$")
    return rows(f"""
        SELECT datname AS name, regexp_replace(datname, {suffix}, '') AS "of", oid::bigint,
          pg_database_size(oid) AS bytes, datname !~ '_restoring$' AS is_complete
        FROM pg_database WHERE datname ~ {suffix} AND (NOT datallowconn OR datname ~ '_restoring$') ORDER BY 1
    """)


def _require_primary() -> None:
    if not primary_timeline():
        raise BackupError("This host is no longer the PostgreSQL primary. Run the command again.")


def _check_standbys(size: int, room: dict[str, int]) -> None:
    needed = size + SPARE_BYTES
    if short := [f"{host} has only {free >> 20} MB" for host, free in room.items() if free < needed]:
        raise BackupError(f"Each standby needs {needed >> 20} MB of free disk space, but {', and '.join(short)}.")


def check(database: Database, moment: float, places: list[str], room: dict[str, int]) -> dict[str, Any]:
    """Return the `place` for a time and the `bytes` of its backup. Raise BackupError if a restore cannot work."""
    _require_primary()
    if missing := set(database.roles) - catalogue.roles():
        raise BackupError(f"The role {min(missing)} does not exist. Run `freehold converge` first.")
    place, backup = repository.backup_before(moment, places)
    with _alone(database):
        _clean_up(database)  # what an interrupted restore has left takes room
        # Its size at that time is only known after the replay.
        size = catalogue.described(database.name).get("bytes", 0)
        check_space(backup, size)
    _check_standbys(size, room)
    return {"place": place, "bytes": backup["info"]["size"]}


@contextmanager
def _alone(database: Database) -> Iterator[None]:
    """Wait for other restores on this host. Each needs the disk and the port of the copy."""
    with locked("databases", lambda: _say(f"{database.name} waits for another restore")):
        yield


def _say(step: str) -> None:
    with suppress(BrokenPipeError):  # the watch ends the work
        os.write(sys.stdout.fileno(), f"{step}\n".encode())


@contextmanager
def _watched() -> Iterator[None]:
    """Raise BackupError in the block before the disk is full, and when the caller closes the standard input."""
    ended, problem = threading.Event(), ""

    def watch() -> None:
        nonlocal problem
        while not problem and not ended.is_set():
            has_left = select.select([sys.stdin], [], [], 0.5)[0] and not os.read(sys.stdin.fileno(), 4096)
            problem = "The restore was interrupted." if has_left else lack_of_space()
        signal.pthread_kill(threading.main_thread().ident or 0, signal.SIGUSR1)

    def stop(*_: object) -> None:
        if not ended.is_set():
            raise BackupError(problem)

    exit_on(signal.SIGHUP, signal.SIGTERM)
    signal.signal(signal.SIGUSR1, stop)
    try:
        threading.Thread(target=watch, daemon=True).start()
        yield
    finally:
        ended.set()


def _remove_files() -> None:
    Instance(COPY).remove()
    with suppress(FileNotFoundError):
        shutil.rmtree(live().with_name(f"{COPY}-dump"))


def _clean_up(database: Database) -> None:
    _remove_files()
    catalogue.drop(database.unfinished)
    transfer.drop_role(database)


def load(database: Database, moment: float, places: list[str], room: dict[str, int]) -> dict[str, Any]:
    """Load the database of a time under another name. Print each step. Return its `oid`, and `notes` for the user."""
    with _alone(database):
        _require_primary()
        _clean_up(database)
        try:
            with _watched():
                notes = _load(database, moment, places, room)
        except BaseException:
            with suppress(BackupError):  # after a failover, the next restore does it
                _clean_up(database)
            raise
        _remove_files()
        return {"oid": int(catalogue.described(database.unfinished)["oid"]), "notes": notes}


def _load(database: Database, moment: float, places: list[str], room: dict[str, int]) -> list[str]:
    _say("replaying the backup in a copy")
    restores.flush()
    copy = Instance(COPY)
    restores.to_time(COPY, moment, places)
    copy.promote()
    if not (earlier := catalogue.described(database.name, copy.port)):
        # A replay stops at the first later commit, and DROP DATABASE deletes the files before its own.
        raise BackupError(
            f"The database {database.name} did not exist at this time. If it was dropped only later, choose a time "
            f"before {copy.last_commit()}."
        )
    _check_standbys(earlier["bytes"], room)
    _say(f"dumping {earlier['bytes'] >> 20} MB")
    way = transfer.Transfer(database, live().with_name(f"{COPY}-dump"), earlier)
    notes = way.dump(copy.port)
    copy.remove()  # the new database takes its room
    _say(f"loading {earlier['bytes'] >> 20} MB next to the running database")
    way.load()
    return notes


def swap(database: Database, oid: int) -> str:
    """Give a loaded or a replaced database the name, in one transaction. Return the new name of the one that had it."""
    _require_primary()
    found = [one["name"] for one in left() if (one["of"], one["oid"]) == (database.name, oid)]
    if not found:
        raise BackupError("Another command has just used or deleted that database.")
    while catalogue.described(kept := replaced_databases.name_for(database.name)):
        time.sleep(0.2)
    name, current = quoted(database.name), catalogue.described(database.name)
    aside = f"ALTER DATABASE {name} RENAME TO {quoted(kept)}; {catalogue.closing(kept)}"
    statements = f"""
        BEGIN;
        SET LOCAL lock_timeout = '10s';
        {aside if current else ""}
        ALTER DATABASE {quoted(found[0])} RENAME TO {name};
        SELECT 1 / count(*) FROM pg_database WHERE (datname, oid) = ({text(database.name)}, {oid});
        ALTER DATABASE {name} OWNER TO {quoted(database.owner)};
        ALTER DATABASE {name} ALLOW_CONNECTIONS true;
        COMMIT
    """  # The division fails if the name has gone to another database meanwhile.
    # RENAME holds new connections back, and waits 5 s for the others to end. So nothing stays closed if this fails.
    end_sessions = f"""
        SELECT pg_terminate_backend(pid) FROM pg_stat_activity
        WHERE datid = {current.get("oid", oid)} AND datid <> {oid} OR datname = {text(found[0])}
    """
    with ThreadPoolExecutor(1) as pool:
        swapping = pool.submit(sql, statements)
        while wait([swapping], 0.05).not_done:
            with suppress(BackupError):  # the result of the transaction counts
                sql(end_sessions)
        swapping.result()
    replaced_databases.close_clients(settings()["pooler_port"], database.name)
    return kept if current else ""


def remove(database: Database) -> None:
    """Delete all that restores of a database have left."""
    with _alone(database):
        _require_primary()
        _clean_up(database)
        for one in left():
            if one["of"] == database.name:
                catalogue.drop(one["name"])
