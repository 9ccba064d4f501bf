"""What the places need when PostgreSQL changes its major version."""

from __future__ import annotations

from pathlib import Path

from ..waiting import wait_while
from . import schedule
from .host import BackupError, pgbackrest, primary_timeline, run, settings

WAL_SECONDS = 60


def wait_for_wal() -> None:
    """Raise BackupError unless every place takes the WAL that waits on this host, and a segment that ends now."""
    if primary_timeline():
        for place in settings()["places"]:
            pgbackrest("check", place=place)
    waiting = list(Path(settings()["queues"]).glob("*/*"))
    if left := wait_while(lambda: [file for file in waiting if file.exists()], WAL_SECONDS):
        raise BackupError(f"The place {left[0].parent.name} has not taken all WAL after {WAL_SECONDS} s.")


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
