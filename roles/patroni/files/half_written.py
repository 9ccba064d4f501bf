"""Keep Patroni from using a data folder that a rewind, a copy or a removal has not finished.

Patroni would start PostgreSQL on damaged files, or wait for an operator. Here such a folder counts as empty, so Patroni
copies the primary. The files stay until that copy begins.

The mark is an extended attribute of the folder. No copy of the data has it, and it ends with the folder.
"""

from __future__ import annotations

import errno
import fcntl
import logging
import os
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import Any

MARK = "user.freehold.half-written"
LOGGER = logging.getLogger("patroni")


@contextmanager
def opened(path: str) -> Iterator[int]:
    """Yield the descriptor of a folder."""
    folder = os.open(path, os.O_RDONLY | os.O_DIRECTORY)
    try:
        yield folder
    finally:
        os.close(folder)


def mark(folder: int, *, is_half_written: bool) -> None:
    """Save the state of a folder on the disk. Without room or support for that, the work goes on unprotected."""
    try:
        if is_half_written:
            os.setxattr(folder, MARK, b"")
        elif MARK in os.listxattr(folder):
            os.removexattr(folder, MARK)
    except OSError as error:
        if error.errno not in (errno.ENOTSUP, errno.ENOSPC, errno.EDQUOT):
            raise
        LOGGER.warning("The data folder cannot be marked: %s", error)
    os.fsync(folder)


def is_abandoned(path: str) -> bool:
    """Return whether a folder has the mark, and no program still works on it. Such a program can outlive Patroni."""
    try:
        with opened(path) as folder:
            fcntl.flock(folder, fcntl.LOCK_SH | fcntl.LOCK_NB)
            os.getxattr(folder, MARK)
    except OSError:
        return False
    return True


def guarded(original: Any) -> type:  # noqa: ANN401  (Patroni's class Postgresql)
    """Return the class that replaces it."""

    class Guarded(original):
        def __init__(self, *arguments: object, **options: object) -> None:
            super().__init__(*arguments, **options)
            self._call_unmarked, self.cancellable.call = self.cancellable.call, self._call_marked

        def data_directory_empty(self) -> bool:
            if not is_abandoned(self.data_dir):
                return bool(super().data_directory_empty())
            # If it has no files, the mark must not stay for a new cluster.
            with suppress(OSError):
                os.rmdir(self.data_dir)
            return True

        def remove_data_directory(self) -> None:
            # Of a link, Patroni removes only the link.
            if os.path.isdir(self.data_dir) and not os.path.islink(self.data_dir):
                with opened(self.data_dir) as folder:
                    mark(folder, is_half_written=True)
            super().remove_data_directory()

        def _call_marked(self, command: list[str], *arguments: object, **options: object) -> object:
            program = os.path.basename(command[0])
            if program not in ("pg_basebackup", "pg_rewind"):
                return self._call_unmarked(command, *arguments, **options)
            if program == "pg_basebackup" and is_abandoned(self.data_dir):
                LOGGER.warning("Replacing the half-written data folder %s", self.data_dir)
                self.remove_data_directory()
            os.makedirs(self.data_dir, mode=0o700, exist_ok=True)
            with opened(self.data_dir) as folder:
                fcntl.flock(folder, fcntl.LOCK_EX)
                mark(folder, is_half_written=True)
                status = self._call_unmarked(command, *arguments, **options, pass_fds=[folder])
                # Both programs save their files before they end.
                mark(folder, is_half_written=status != 0)
            return status

    return Guarded
