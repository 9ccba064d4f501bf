"""The files of this machine that a Compose project may read."""

import os
from dataclasses import dataclass, field
from pathlib import Path

from freehold.compose.inventory import Inventory


@dataclass
class Boundary:
    """`root` has the application's files, and `asked` each path that was judged, with the key that names it.

    The first files give the project its name. Until then, the grant of any project counts, and the plan judges again.
    """

    root: Path
    inventory: Inventory
    project: str = ""
    asked: list[tuple[str, Path]] = field(default_factory=list)

    def name(self, path: Path) -> str:
        """Return a path as a grant has it."""
        return os.path.relpath(path, self.root)

    def reason(self, path: Path) -> str:
        """Return why a path without links needs a grant, or nothing."""
        if any(map(path.is_relative_to, self.inventory.folders)):
            return f"{self.name(path)} is in a folder with the platform's secrets"
        # .dockerignore does not count, because the file's author writes it too.
        if inside := [one for one in self.inventory.folders if one.is_relative_to(path)]:
            return f"the folder {path} contains the platform's secrets in {inside[0].relative_to(path)}"
        return "" if path.is_relative_to(self.root) else f"{self.name(path)} is outside of {self.root}"

    def allows(self, key: str, path: Path) -> bool:
        """Return whether a file may be read, and remember it for the plan."""
        self.asked.append((key, real := Path(os.path.realpath(path))))
        return self.is_open(real)

    def is_open(self, path: Path) -> bool:
        """Return whether a path without links is inside the project, or granted."""
        grants = (one for one in self.inventory.grants if self.project in ("", one["project"]) and "path" in one)
        return not self.reason(path) or any(str(one["path"]) == self.name(path) for one in grants)

    @property
    def has_refused(self) -> bool:
        """Return whether one of the files may not be read."""
        return not all(self.is_open(path) for _, path in self.asked)
