"""Choose the Compose files as Compose does, without changing those of a project unasked."""

import os
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from freehold.compose.inventory import Inventory
from freehold.errors import MISUSED, UserError

NAMES = ("compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml")
OVERRIDES = tuple(f"{start}compose.override.{end}" for start in ("", "docker-") for end in ("yml", "yaml"))


class NoFileError(UserError):
    """There is no Compose file."""

    status = MISUSED

    def __init__(self, place: Path) -> None:
        super().__init__(
            f"Found no compose.yaml at {place}. Name the file with --compose, or give a service and its image."
        )


@dataclass
class Choice:
    """The files in the order of their merge, whether the user named them, and what the plan reports about them."""

    folder: Path
    files: list[Path]
    is_named: bool = False
    override: Path | None = None
    notes: list[str] = field(default_factory=list)
    questions: list[str] = field(default_factory=list)
    problems: list[str] = field(default_factory=list)

    @property
    def names(self) -> list[str]:
        """Return the files as the user writes them."""
        return [os.path.relpath(file, self.folder) for file in self.files]

    @property
    def further(self) -> list[str]:
        """Return the files other than the main one, which can have any of its usual names."""
        return [name for name in self.names if name not in NAMES]

    def add_override(self, project: str, inventory: Inventory) -> bool:
        """Add the override file, unless the last deploy went without it. Return whether it is added."""
        if not self.override:
            return False
        main, name = self.names[0], self.override.name
        if project not in inventory.projects:
            self.questions.append(
                f"Deploy {name} too? If it is only for development, give `--compose {main}` once instead."
            )
        elif name not in inventory.files_of(project):
            self.notes.append(
                f"{name} is not read, as in the last deploy. To add it, give `--compose {main} --compose {name}` once."
            )
            return False
        self.files.append(self.override)
        return True

    def compare(self, project: str, inventory: Inventory) -> None:
        """Report other files than those of the last deploy, unless the user named them."""
        if self.is_named or project not in inventory.projects:
            return
        last, advice = inventory.files_of(project), "Name each file with --compose once."
        if self.further != last:
            before = f"also read {', '.join(last)}" if last else "read only the main file"
            now = ", ".join(self.names)
            self.problems.append(f"The last deploy {before}, but this one reads {now}. Check COMPOSE_FILE. {advice}")


def main_file(place: Path, names: Sequence[str] = NAMES) -> Path | None:
    """Return the Compose file that `place` is or contains."""
    return next((one for one in (place, *(place / name for name in names)) if one.is_file()), None)


def require(places: Sequence[Path], shell: Mapping[str, str]) -> None:
    """Raise NoFileError if a place cannot lead to a Compose file. This needs no inventory, so it is fast."""
    for place in places:
        if not main_file(place, (*NAMES, ".env")) and not (place.is_dir() and shell.get("COMPOSE_FILE")):
            raise NoFileError(place)


def named(places: Sequence[Path]) -> Choice:
    """Return the files that the user named."""
    files = []
    for place in places:
        if not (file := main_file(place)):
            raise NoFileError(place)
        files.append(file)
    return Choice(files[0].parent, files, is_named=True)


def of_folder(folder: Path, listed: str, separator: str) -> Choice:
    """Return the files that COMPOSE_FILE lists, or else the main file of a folder."""
    if listed:
        return Choice(folder, [Path(os.path.normpath(folder / name)) for name in listed.split(separator or ":")])
    if not (file := main_file(folder)):
        raise NoFileError(folder)
    return Choice(folder, [file], override=main_file(folder, OVERRIDES))
