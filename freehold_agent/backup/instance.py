"""A PostgreSQL that is restored next to the running one, and accepts connections only on a socket."""

from __future__ import annotations

import math
import re
import shutil
from collections.abc import Callable
from pathlib import Path
from typing import Any

from ..processes import succeeds
from ..waiting import attempts
from .host import CONFIG, STATE, BackupError, last_lines, pgbackrest, run, settings, sql

# By name, what is added to the port of the running database.
PORTS = {"copy": 1, "test": 2, "restored": 3, "service": 4}
# A server that replays WAL needs at least the limits of the one that wrote it. By their names in pg_controldata.
LIMITS = {
    "max_connections": "max_connections",
    "max_worker_processes": "max_worker_processes",
    "max_wal_senders": "max_wal_senders",
    "max_prepared_xacts": "max_prepared_transactions",
    "max_locks_per_xact": "max_locks_per_transaction",
}
# Space for WAL, and for the running database.
SPARE_BYTES = 1536 << 20
# A replay is given up below this. By default, RabbitMQ accepts no messages below 512 MB.
LEAST_BYTES = 768 << 20


def live() -> Path:
    """Return the data folder of the running database."""
    return Path(settings()["data_dir"])


def check_space(backup: dict[str, Any], more_bytes: int = 0) -> None:
    """Raise BackupError unless this host has room for a backup, and for some more, next to its database."""
    folder = next(parent for parent in live().parents if parent.exists())
    needed, free = backup["info"]["size"] * 11 // 10 + more_bytes + SPARE_BYTES, shutil.disk_usage(folder).free
    if free < needed:
        raise BackupError(f"A restore needs {needed >> 20} MB in {folder}, but only {free >> 20} MB are free.")


def lack_of_space() -> str:
    """Return why a restore that is under way must stop, or an empty text."""
    if (free := shutil.disk_usage(live().parent).free) >= LEAST_BYTES:
        return ""
    return (
        f"The restore was stopped, because only {free >> 20} MB were left in {live().parent}. "
        "Make room there, and try again."
    )


class Instance:
    """A data folder with a systemd unit."""

    def __init__(self, name: str) -> None:
        self.folder = live().with_name(name)
        self.port: int = settings()["port"] + PORTS[name]
        self._unit = f"freehold-postgresql-{name}.service"
        self._log = STATE / f"{name}.log"
        self._goes_live = name == "restored"

    def restore(self, place: str, backup: dict[str, Any], *target: str) -> None:
        """Fetch a backup and replay WAL: up to a target, where it stays read-only, or to the end."""
        self.remove()
        check_space(backup)
        programs = Path(f"/usr/lib/postgresql/{backup['version']}/bin")
        if not (programs / "postgres").exists():
            raise BackupError(f"This backup needs the package postgresql-{backup['version']}. Install it on this host.")
        try:
            run("install", "--directory", "--mode=0700", self.folder, as_postgres=True)
            pgbackrest("restore", f"--pg1-path={self.folder}", f"--set={backup['label']}", *target, place=place)
            self._start(programs, is_readable=bool(target))
            self._wait(lambda: self._has_replayed(pauses=bool(target)))
        except BaseException:
            self.remove()
            raise

    def _start(self, programs: Path, *, is_readable: bool) -> None:
        options: dict[str, object] = {
            "port": self.port,
            "listen_addresses": "",
            "cluster_name": self.folder.name,
            "hba_file": CONFIG / "pg_hba.conf",
            "ident_file": "/dev/null",
            "ssl": "off",
            "shared_buffers": "64MB",
            "hot_standby": "on" if is_readable else "off",
            "primary_conninfo": "",
            "synchronous_standby_names": "",
            "logging_collector": "off",
            "log_destination": "stderr",
            "lc_messages": "C",
            # It never archives. Without a command, it keeps its WAL until Patroni starts it with one.
            "archive_mode": "on" if self._goes_live else "off",
            "archive_command": "",
        }
        control = run(programs / "pg_controldata", self.folder)
        if (live() / "global/pg_control").exists():
            control += "\n" + run("pg_controldata", live())
        for shown, name in LIMITS.items():
            options[name] = max(map(int, re.findall(rf"{shown} setting: +(\d+)", control)))
        properties = [f"StandardError=truncate:{self._log}", "KillMode=mixed", "KillSignal=SIGINT", "Type=exec"]
        properties += ["TimeoutStopSec=1h", "OOMScoreAdjust=500"]
        properties += [] if self._goes_live else ["Nice=15", "CPUWeight=10"]
        run(
            *("systemd-run", "--collect", f"--unit={self._unit}", "--uid=postgres"),
            *(f"--property={text}" for text in properties),
            *(programs / "postgres", "-D", self.folder),
            *(f"--{name}={value}" for name, value in options.items()),
        )

    def _said(self) -> str:
        return self._log.read_text(encoding="utf-8", errors="replace")

    def _answers(self, question: str) -> bool:
        try:
            return sql(question, self.port) == "t"
        except BackupError:
            return False  # it is still starting

    def _is_primary(self) -> bool:
        return self._answers("SELECT NOT pg_is_in_recovery()")

    def _has_paused(self) -> bool:
        if not self._answers("SELECT pg_get_wal_replay_pause_state() = 'paused'"):
            return False
        if "recovery stopping before" not in self._said():
            raise BackupError(f"PostgreSQL paused before it reached the time: {last_lines(self._said())}")
        return True

    def _has_replayed(self, *, pauses: bool) -> bool:
        """Raise BackupError before the disk is full. The size of a backup does not tell how much its WAL adds."""
        if problem := lack_of_space():
            raise BackupError(problem)
        return self._has_paused() if pauses else self._is_primary()

    def _runs(self) -> bool:
        return succeeds("systemctl", "is-active", self._unit)

    def _wait(self, holds: Callable[[], bool]) -> None:
        for _ in attempts(math.inf, 1):
            if holds():
                return
            if not self._runs():
                if "before configured recovery target" in self._said():
                    raise BackupError(f"The WAL ends before this time. Choose one before {self.last_commit()}.")
                raise BackupError(f"PostgreSQL could not replay the WAL: {last_lines(self._said())}")

    def last_commit(self) -> str:
        """Return the time of the last transaction after the replay has ended."""
        found = re.search("last completed transaction was at log time (.+)", self._said())
        return found[1] if found else "the end of the backup"

    def promote(self) -> None:
        """End the replay. This rolls back the transactions that were open at that time, and releases their locks."""
        sql("SELECT pg_wal_replay_resume() WHERE pg_is_in_recovery()", self.port)
        self._wait(self._is_primary)

    def finish(self) -> None:
        """End the replay and stop, so that Patroni can start the folder as a primary."""
        self.promote()
        for name in ("restore_command", "recovery_target_time", "recovery_target_timeline", "recovery_target_action"):
            sql(f"ALTER SYSTEM RESET {name}", self.port)
        run("systemctl", "stop", self._unit)

    def remove(self) -> None:
        """Stop the server and delete its folder."""
        if self._runs():
            run("systemctl", "stop", self._unit)
        for folder in self.folders():
            shutil.rmtree(folder)

    def folders(self) -> list[Path]:
        """Return its folder if it exists, also one from before an upgrade."""
        return sorted(live().parents[1].glob(f"*/{self.folder.name}"))
