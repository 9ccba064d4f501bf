"""What the places need when PostgreSQL changes its major version."""

from __future__ import annotations

import time
from pathlib import Path

from . import schedule
from .host import BackupError, pgbackrest, primary_timeline, run, settings

WAL_SECONDS = 60


def wait_for_wal() -> None:
    """Raise BackupError unless every place takes the WAL that waits on this host, and a segment that ends now."""
    if primary_timeline():
        for place in settings()["places"]:
            pgbackrest("check", place=place)
    waiting, give_up = list(Path(settings()["queues"]).glob("*/*")), time.monotonic() + WAL_SECONDS
    while waiting := [file for file in waiting if file.exists()]:
        if time.monotonic() > give_up:
            raise BackupError(f"The place {waiting[0].parent.name} has not taken all WAL after {WAL_SECONDS} s.")
        time.sleep(0.2)


def drop_wal() -> None:
    """Delete the WAL that waits on this host, also the file that is being sent."""
    for file in Path(settings()["queues"]).glob("*/*"):
        file.unlink(missing_ok=True)
    run("systemctl", "stop", "freehold-wal@*.service")


def end() -> None:
    """On the primary, let each place accept the converted database, and back it up."""
    if primary_timeline():
        for place in settings()["places"]:
            pgbackrest("stanza-upgrade", place=place)
        if errors := [f"{key}: {error}" for key, error in schedule.back_up(only_due=False).items() if error]:
            raise BackupError("; ".join(errors))
