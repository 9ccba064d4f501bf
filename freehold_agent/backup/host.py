"""The settings of this host, and the programs that do the work."""

from __future__ import annotations

import fcntl
import json
import os
import socket
import subprocess
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import cache
from pathlib import Path
from typing import Any

from ..processes import ending

CONFIG, STATE = Path("/etc/freehold/backup"), Path("/var/lib/freehold-backup")
# Exists during a disaster recovery. A backup would replace good data at the off-site storage with what is here so far.
RECOVERING = STATE / "recovering"
OWN, OFFSITE = "buckets", "offsite"
_SESSION = "-c standard_conforming_strings=on -c statement_timeout=0"
_RCLONE = ("rclone", "--contimeout=15s", "--low-level-retries=3", "--retries=2", "--buffer-size=1M")


class BackupError(Exception):
    """Something failed; the text is for the operator."""


@cache
def settings() -> dict[str, Any]:
    """Return what the role has written."""
    found: dict[str, Any] = json.loads((CONFIG / "settings.json").read_text(encoding="utf-8"))
    return found


def _environment(home: str) -> dict[str, str]:
    return {"PATH": f"{settings()['bin_dir']}:{os.defpath}", "HOME": home, "LC_ALL": "C.UTF-8"}


def run(*command: object, as_postgres: bool = False, stdin: str = "", env: dict[str, str] | None = None) -> str:
    """Return what a command printed; raise BackupError with its last lines if it fails."""
    user = ["setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups"] if as_postgres else []
    home = "/var/lib/postgresql" if as_postgres else "/root"
    done = subprocess.run(
        [*user, *map(str, command)],
        input=stdin,
        capture_output=True,
        encoding="utf-8",
        errors="replace",
        check=False,
        cwd="/",
        env=_environment(home) | (env or {}),
    )
    if done.returncode:
        raise BackupError(
            f"{command[0]} {ending(done.returncode)}: {last_lines(done.stdout + done.stderr)}".rstrip(": ")
        )
    return done.stdout.strip()


def last_lines(text: str) -> str:
    """Return the end of an output, in one line."""
    return " ".join(" ".join(text.strip().splitlines()[-8:]).split())[-1500:]


def sql(statement: str, port: int = 0, database: str = "postgres", search_path: str = "pg_catalog,pg_temp") -> str:
    """Return the answer of a PostgreSQL on this host. By default, names never mean objects of a service."""
    options = ["--no-psqlrc", "--quiet", "--tuples-only", "--no-align", "--set=ON_ERROR_STOP=1"]
    session = {
        "PGDATABASE": database,
        "PGCLIENTENCODING": "UTF8",
        "PGOPTIONS": f"{_SESSION} -c search_path={search_path}",
    }
    return run("psql", *options, f"--port={port or settings()['port']}", stdin=statement, as_postgres=True, env=session)


def primary_timeline() -> int:
    """Return the timeline if PostgreSQL's primary runs on this host, else 0."""
    try:
        return int(sql("SELECT pg_walfile_name(pg_current_wal_lsn()) WHERE NOT pg_is_in_recovery()")[:8] or "0", 16)
    except BackupError:
        return 0


@cache
def _reach(place: str) -> None:
    """Raise BackupError if a place accepts no connection. pgBackRest would try for many minutes."""
    host, port = settings()["servers"][place]
    try:
        socket.create_connection((host, port), timeout=15).close()
    except OSError as error:
        raise BackupError(f"The place {place} does not answer at {host}:{port} ({error}).") from None


def pgbackrest(*words: object, place: str) -> str:
    """Run pgBackRest for a place."""
    _reach(place)
    return run("pgbackrest", f"--config={CONFIG}/{place}.conf", "--stanza=main", *words, as_postgres=True)


@cache
def _rclone_environment() -> dict[str, str]:
    return {
        "RCLONE_CONFIG": str(CONFIG / "rclone.conf"),
        "RCLONE_CRYPT_PASSWORD": run("rclone", "obscure", "-", stdin=settings()["key"]),
        "SSL_CERT_FILE": str(CONFIG / "ca.crt"),  # in addition to the system's folder
    }


def rclone(*words: object, stdin: str = "") -> str:
    """Run rclone."""
    return run(*_RCLONE, "--quiet", *words, stdin=stdin, env=_rclone_environment())


def rclone_for_operator(*words: str) -> int:
    """Run rclone in the caller's folder, with the caller's input and output. Return its exit status."""
    return subprocess.run([*_RCLONE, *words], check=False, env=_environment("/root") | _rclone_environment()).returncode


def names(folder: str, *options: str) -> list[str]:
    """Return the sorted names in a folder of a place; none if the folder does not exist."""
    try:
        return sorted(name.rstrip("/") for name in rclone("lsf", *options, folder).splitlines())
    except BackupError as error:
        if "directory not found" in str(error):
            return []
        raise


@contextmanager
def locked(name: str, on_wait: Callable[[], object] = tuple) -> Iterator[None]:
    """Wait until no other process of this host does the same work."""
    with (STATE / f"{name}.lock").open("w") as file:
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            on_wait()
            fcntl.flock(file, fcntl.LOCK_EX)
        yield
