"""Mirror a repository of restic that is in use, so that each backup in the mirror is complete at any moment.

restic writes data, then the index, then the snapshot, and deletes in the other order. So does the mirror.
"""

from __future__ import annotations

from collections.abc import Collection

from .host import BackupError, names, rclone

ATTEMPTS = 3
LATER = ("index", "snapshots")


def _files(place: str, folder: str) -> set[str]:
    return {f"{folder}/{name}" for name in names(f"{place}/{folder}")}


def _transfer(verb: str, files: Collection[str], *words: str) -> None:
    if files:
        rclone(verb, "--files-from-raw=-", *words, stdin="\n".join(sorted(files)))


def mirror(source: str, target: str, replaced: str) -> None:
    """Copy the backups that exist now. Files that the source no longer has go to `replaced`."""
    places = (f"--backup-dir={replaced}", source, target)
    for _ in range(ATTEMPTS):
        snapshots, index = _files(source, "snapshots"), _files(source, "index")
        rest = {one for one in names(source, "-R", "--files-only") if not one.startswith((*LATER, "locks/"))}
        # Not by name, because rclone would ask for each of them.
        rclone("copy", *(f"--exclude=/{folder}/**" for folder in (*LATER, "locks")), *places)
        _transfer("copy", index, *places)
        # Otherwise a prune has run, and may have deleted data before it was copied.
        if index <= _files(source, "index"):
            break
    else:
        raise BackupError("its backups kept changing during the copy. The next one tries again")
    _transfer("copy", snapshots, *places)
    gone = set(names(target, "-R", "--files-only")) - snapshots - index - rest
    for start in ("snapshots/", "index/", ""):
        _transfer("move", now := {one for one in gone if one.startswith(start)}, target, replaced)
        gone -= now
