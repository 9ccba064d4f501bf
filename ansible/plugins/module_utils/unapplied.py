"""Notes on a host about changed files that its services may not have read yet.

Ansible forgets its notifications when a run ends early, and the next run finds the files correct. With a note, their
task reports them as changed again. A run removes its notes when it writes files in a later play: by then, the handlers
and the rolling restart have worked.
"""

from __future__ import annotations

import hashlib
from pathlib import Path


class Notes:
    """The notes of one task in one play of one run."""

    def __init__(self, folder: str, run: str, play: str, task: str) -> None:
        self._folder = Path(folder)
        self._run, self._play, self._task = (hashlib.sha256(one.encode()).hexdigest()[:16] for one in (run, play, task))

    def add(self, path: str) -> None:
        """Note a path before it changes."""
        self._folder.mkdir(mode=0o700, exist_ok=True)
        with (self._folder / f"{self._run}.{self._play}.{self._task}").open("a", encoding="utf-8") as file:
            file.write(f"{path}\n")

    def take_over(self, *, check: bool) -> list[str]:
        """Return the paths that earlier runs left to this task, and remove this run's notes of earlier plays."""
        own = set(self._folder.glob(f"{self._run}.*"))
        left = set(self._folder.glob(f"*.{self._task}")) - own
        paths = sorted({path for note in left for path in note.read_text(encoding="utf-8").splitlines()})
        if not check:
            for path in paths:
                self.add(path)
            for note in left | {note for note in own if not note.match(f"*.{self._play}.*")}:
                note.unlink()
        return paths
