"""The deployed project that a folder stands for. Docker Compose reads only as much as its name needs."""

from collections.abc import Mapping
from pathlib import Path

from freehold.compose import record
from freehold.compose.inventory import Inventory
from freehold.compose.read import choice, document, origin
from freehold.compose.read.texts import slug
from freehold.errors import MISUSED, UserError


class NoProjectError(UserError):
    """The folder stands for no deployed project."""

    status = MISUSED


def deployed(folder: Path, shell: Mapping[str, str], inventory: str) -> tuple[str, list[str]]:
    """Return the project that `freehold deploy` would choose in a folder, and its services."""
    file = record.file_of(inventory)
    known = Inventory({}, projects=record.written(file), owners=record.owners(file))
    names = _names(folder, shell, inventory, known)
    if len(names) > 1:
        raise NoProjectError(
            f"{folder} has the Compose projects {', '.join(names)}. Choose one with {document.PROJECT}."
        )
    if names[0] not in known.projects:
        raise NoProjectError(
            f"The Compose project {names[0]} is not deployed to {inventory}, which has "
            f"{', '.join(known.projects) or 'none'}. Deploy it, or choose another with {document.PROJECT}."
        )
    return names[0], [entry["name"] for entry in known.projects[names[0]]]


def _names(folder: Path, shell: Mapping[str, str], inventory: str, known: Inventory) -> list[str]:
    """Return one name, unless the folder has no main file, and its other Compose files name several projects."""
    if name := shell.get(document.PROJECT):
        return [slug(name)]

    def name_of(place: Path) -> str:
        found = document.read([place], shell, known, only_name=True)
        # Only Ansible knows the grants for files outside the project.
        if found.boundary.has_refused:
            found = document.read([place], shell, Inventory.read(inventory), only_name=True)
        return found.project

    try:
        return [name_of(folder)]
    except choice.NoFileError:
        # It was deployed with --compose.
        folders = [folder, *(folder / one for one in origin.COMMON_FOLDERS)]
        mains = [file for one in folders if (file := choice.main_file(one))]
        others = [file for one in folders for file in one.glob("*.y*ml") if b"services:" in file.read_bytes()]
        return sorted(set(map(name_of, mains or others))) or [slug(origin.folder(folder / choice.NAMES[0]).name)]
