"""Backups of volumes in format 1 have no password. They get it from the host that has the volume."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path


@dataclass(frozen=True)
class VolumePassword:
    """The file `done` exists once this host has seen that only the password opens the repository."""

    password: str
    done: Path

    @property
    def is_due(self) -> bool:
        """Return whether the repository may still open without the password."""
        return bool(self.password) and not self.done.exists()

    def attempts(self) -> tuple[str, ...]:
        """Return the passwords to try. Another process can set the password between two attempts.

        Once it is set, a repository without one is not ours: somebody with the bucket's key could have put it there,
        to read the next backup.
        """
        return (self.password, "", self.password) if self.is_due else (self.password,)

    def advice(self) -> str:
        """Return what to do if none of them works."""
        return f"If you have filled the bucket with backups that have no password, delete {self.done}."

    def apply(self, restic: Callable[..., str], key_of: Callable[[str], str]) -> None:
        """Set the password. `restic` takes a password and words, and `key_of` returns the ID of a password's key."""
        if not self.is_due:
            return
        if not key_of(self.password):
            restic("", "key", "add", "--new-password-file=/dev/stdin")
        # Only the new key removes an old one, so one of them works after any interruption.
        while key := key_of(""):
            restic(self.password, "key", "remove", key)
        self.done.touch()
