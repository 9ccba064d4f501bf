#!/usr/bin/python3 -I
"""Keep one database from filling the disk (docs/deploy/stores.md#quotas). It runs as postgres.

database-quota watch        check all the time, and write metrics
database-quota psql NAME    open a stopped database with the rights of its owner

An owner can undo any setting of its database or session, but not the connection limit of a role. An owner can also put
code into its database, so the superuser connects only to `postgres`.
"""

from __future__ import annotations

import json
import math
import os
import secrets
import shutil
import signal
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import psycopg2
from psycopg2 import sql

from .. import replaced_databases
from ..files import replace
from ..processes import exit_on

SETTINGS = "/etc/freehold/database-quota.json"
MB = 2**20
# The comment on a role that this program has locked out, before its earlier connection limit. It survives a failover.
MARK = "freehold stopped this role. Its connection limit was "
# The end of the name of a role for `psql`.
CLEANUP = "_cleanup"
# Sizes are read when the free space has changed by this much, or else after this time.
STEP, MEASURE_SECONDS = 16 * MB, 10
# A database that has grown by less is not the reason for a full disk.
MIN_GROWTH = 64 * MB
OPTIONS = "-c search_path=pg_catalog,pg_temp -c synchronous_commit=local -c lock_timeout=1s"
LOCK_ATTEMPTS = 5


@dataclass(frozen=True)
class Database:
    """A database of a service. `roles` use no other database."""

    name: str
    roles: list[str]
    quota_mb: int


@contextmanager
def superuser(settings: dict[str, Any]) -> Iterator[Any]:
    """Yield a cursor in the database postgres."""
    place = {"host": settings["socket"], "port": settings["port"], "dbname": "postgres", "user": "postgres"}
    with closing(psycopg2.connect(**place, options=OPTIONS, connect_timeout=10)) as session:
        session.autocommit = True
        yield session.cursor()


def _rows(cursor: Any, query: str, *values: object) -> list[Any]:  # noqa: ANN401  (psycopg2 has no types)
    cursor.execute(query, values)
    return list(cursor.fetchall())


def temporary_files(data_dir: Path) -> Counter[int]:
    """Return the bytes in temporary files, by process. pg_ls_tmpdir would omit the folders of parallel queries."""
    sizes: Counter[int] = Counter()
    top = data_dir / "base/pgsql_tmp"
    for folder, _, names in os.walk(top):
        for file in (Path(folder, name) for name in names):
            with suppress(FileNotFoundError, ValueError):
                process = file.relative_to(top).parts[0].removeprefix("pgsql_tmp").partition(".")[0]
                sizes[int(process)] += file.stat().st_size
    return sizes


class Watch:
    """Compares the databases of this host with their limits. Standbys can only end sessions."""

    def __init__(self, settings: dict[str, Any]) -> None:
        self._settings, self._data_dir = settings, Path(settings["data_dir"])
        self._databases = [Database(**one) for one in settings["databases"]]
        self._before_file = Path(settings["run_dir"], "before.json")
        self._metrics_file = Path(settings["run_dir"], "metrics")

    def _sizes_before(self, sizes: dict[str, int], *, has_room: bool) -> dict[str, int]:
        """Return the sizes from when the reserve was last free."""
        if has_room or not self._before_file.exists():
            replace(self._before_file, json.dumps(sizes))
        return dict(json.loads(self._before_file.read_bytes()))

    def check(self) -> None:
        """Stop the databases that are too large, and start those that no longer are."""
        with superuser(self._settings) as cursor:
            sizes = dict(_rows(cursor, "SELECT datname, coalesce(pg_database_size(oid), 0) FROM pg_database"))
            disk = shutil.disk_usage(self._data_dir)
            has_room = disk.free >= min(self._settings["reserved_mb"] * MB, disk.total // 5)
            before, files = self._sizes_before(sizes, has_room=has_room), temporary_files(self._data_dir)
            ((is_standby,),) = _rows(cursor, "SELECT pg_is_in_recovery()")
            if not is_standby:
                self._release_unlisted(cursor)
            self._leave_replaced(cursor)
            lines = []
            for one in (one for one in self._databases if one.name in sizes):
                was_stopped, size = any(self._roles(cursor, one).values()), sizes[one.name]
                # It may take as much of the reserve as it leaves to the others, and must give some back to start again.
                share = max(disk.free // (2 if was_stopped else 1), MIN_GROWTH)
                limit = min(one.quota_mb * MB or math.inf, math.inf if has_room else before.get(one.name, 0) + share)
                writers = [pid for pid in self._sessions(cursor, one) if files[pid]]
                if writers and size + sum(files[pid] for pid in writers) > limit:
                    _end(cursor, writers)
                    print(f"<4>{one.name} has no room for temporary files. Ended the sessions {writers}")
                is_stopped = was_stopped if is_standby else size > limit
                if not is_standby:
                    self._enforce(cursor, one, is_stopped=is_stopped)
                    lines += _metrics(one, size, is_stopped=is_stopped)
                if is_stopped:
                    _end(cursor, self._sessions(cursor, one))
                if is_stopped != was_stopped and one.roles:
                    facts = f"{size // MB} MB, quota {one.quota_mb or 'none'}, {disk.free // MB} MB of the disk free"
                    print(f"<4>{'Stopped' if is_stopped else 'Started'} {one.name}: {facts}")
        replace(self._metrics_file, "".join(lines))

    def _leave_replaced(self, cursor: Any) -> None:  # noqa: ANN401
        """End the sessions in databases that a restore has replaced. On a standby, they outlast the change of name."""
        query = (
            "SELECT regexp_replace(d.datname, %s, ''), array_agg(pid) FROM pg_stat_activity, pg_database d "
            "WHERE d.oid = datid AND d.datname ~ %s AND NOT datallowconn AND usesysid IS NOT NULL GROUP BY 1"
        )
        for name, processes in _rows(cursor, query, *[f"{replaced_databases.SUFFIX}$"] * 2):
            _end(cursor, processes)
            replaced_databases.close_clients(self._settings["pooler_port"], name)

    def _release_unlisted(self, cursor: Any) -> None:  # noqa: ANN401
        """Let in the locked-out roles that the settings do not list, such as one that has got a second database."""
        listed = {role for one in self._databases for role in one.roles}
        query = "SELECT rolname FROM pg_roles WHERE starts_with(shobj_description(oid, 'pg_authid'), %s)"
        if roles := [name for (name,) in _rows(cursor, query, MARK) if name not in listed]:
            self._enforce(cursor, Database("", roles, 0), is_stopped=False)

    def _sessions(self, cursor: Any, database: Database) -> list[int]:  # noqa: ANN401
        """Return the processes of services. The owner may have let the role of another service in."""
        query = (
            "SELECT pid FROM pg_stat_activity JOIN pg_roles ON oid = usesysid "
            "WHERE datname = %s AND NOT rolsuper AND rolname NOT IN (%s, %s)"
        )
        spared = (self._settings["monitor"], database.name + CLEANUP)
        return [pid for (pid,) in _rows(cursor, query, database.name, *spared)]

    @staticmethod
    def _roles(cursor: Any, database: Database) -> dict[str, str]:  # noqa: ANN401
        """Return the roles that exist, with the earlier connection limit of each that is locked out."""
        query = (
            "SELECT rolname, coalesce(shobj_description(oid, 'pg_authid'), '') FROM pg_roles "
            "WHERE rolname = ANY(%s) AND NOT rolsuper"
        )
        found = _rows(cursor, query, database.roles)
        return {name: comment.removeprefix(MARK) if comment.startswith(MARK) else "" for name, comment in found}

    def _enforce(self, cursor: Any, database: Database, *, is_stopped: bool) -> None:  # noqa: ANN401
        change = sql.SQL("ALTER ROLE {0} CONNECTION LIMIT %s; COMMENT ON ROLE {0} IS %s")
        for name, earlier in self._roles(cursor, database).items():
            if is_stopped == bool(earlier):
                continue
            ((limit,),) = _rows(cursor, "SELECT rolconnlimit FROM pg_roles WHERE rolname = %s", name)
            values = (0, f"{MARK}{limit}") if is_stopped else (int(earlier), None)
            # A role that changes itself in an open transaction would block this. The next check tries again.
            for _ in range(LOCK_ATTEMPTS):
                _end(cursor, self._sessions(cursor, database) if is_stopped else [])
                with suppress(psycopg2.errors.LockNotAvailable, psycopg2.errors.InternalError_):
                    cursor.execute(change.format(sql.Identifier(name)), values)
                    break

    def run(self) -> None:
        """Check again and again. PostgreSQL may be down, or not exist yet."""
        checked_at, checked_free, last_error = -math.inf, 0, ""
        while True:
            try:
                free = shutil.disk_usage(self._data_dir).free
                if abs(free - checked_free) > STEP or time.monotonic() - checked_at > MEASURE_SECONDS:
                    checked_at, checked_free = time.monotonic(), free
                    self.check()
                    last_error = ""
            except (psycopg2.Error, OSError) as error:
                self._metrics_file.write_text("", "utf-8")
                if last_error != (last_error := " ".join(str(error).split())):
                    print(f"<4>Cannot check the databases: {last_error}")
            time.sleep(1)


def _end(cursor: Any, processes: list[int]) -> None:  # noqa: ANN401
    cursor.execute("SELECT pg_terminate_backend(pid) FROM unnest(%s::int[]) AS pid", (processes,))


def _metrics(database: Database, size: int, *, is_stopped: bool) -> list[str]:
    values = {"bytes": size, "stopped": int(is_stopped)}
    values |= {"quota_bytes": database.quota_mb * MB} if database.quota_mb else {}
    return [f'freehold_database_{name}{{database="{database.name}"}} {value}\n' for name, value in values.items()]


def psql(settings: dict[str, Any], database: str) -> int | str:
    """Run psql as a role that has the rights of a database's owner, and that exists only meanwhile."""
    if database not in (known := [one["name"] for one in settings["databases"]]):
        return f"The database must be one of {', '.join(known)} (it is {database})."
    role, password = database + CLEANUP, secrets.token_hex(20)
    if any(role in one["roles"] for one in settings["databases"]):
        return f"This command needs the name {role} for a role of its own. Rename that entry of patroni_users."
    with superuser(settings) as cursor:
        query = "SELECT pg_get_userbyid(datdba) FROM pg_database WHERE datname = %s AND NOT pg_is_in_recovery()"
        if not (owners := _rows(cursor, query, database)):
            return f"This host is not the primary of {database}. `freehold status` shows which one is."
        names = sql.Identifier(role), sql.Identifier(owners[0][0])
        if not _rows(cursor, "SELECT FROM pg_roles WHERE rolname = %s", role):
            cursor.execute(sql.SQL("CREATE ROLE {0} IN ROLE {1}; ALTER ROLE {0} SET role = {1}").format(*names))
        # The owner's triggers could change the password, but not these limits.
        login_for_a_minute = sql.SQL("ALTER ROLE {0} LOGIN CONNECTION LIMIT 1 VALID UNTIL %s PASSWORD %s")
        until = (datetime.now(UTC) + timedelta(minutes=1)).isoformat()
        cursor.execute("SET log_min_error_statement = panic; SET log_min_duration_statement = -1")  # the password
        cursor.execute(login_for_a_minute.format(*names), (until, password))
        try:
            signal.signal(signal.SIGINT, lambda *_: None)  # it is for psql
            exit_on(signal.SIGHUP, signal.SIGTERM)
            login = {"PGHOST": settings["socket"], "PGPORT": str(settings["port"]), "PGPASSWORD": password}
            login |= {"PGDATABASE": database, "PGUSER": role}
            return subprocess.run(["psql", "--no-psqlrc"], env=os.environ | login, check=False).returncode
        finally:
            cursor.execute(sql.SQL("DROP ROLE {0}").format(*names))


def main(*words: str) -> int | str:
    """Return the exit status, or an error."""
    settings = json.loads(Path(os.environ.get("QUOTA_SETTINGS", SETTINGS)).read_bytes())
    if words == ("watch",):
        Watch(settings).run()
    if len(words) != 2 or words[0] != "psql":
        return __doc__
    try:
        return psql(settings, words[1])
    except psycopg2.Error as error:
        return str(error).strip()


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
