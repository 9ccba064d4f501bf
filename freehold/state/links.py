"""Links from the folders of applications to their inventories.

They are in the user's own settings, because a file in that folder would let its author choose the project.
"""

import hashlib
import json
import os
from dataclasses import asdict, dataclass
from pathlib import Path

from freehold import files, paths
from freehold.errors import MISUSED, UserError

# The Freehold projects of `freehold init` and the clone have this inventory.
LAB = "lab"


class BrokenLinkError(UserError):
    """A link cannot be read, or leads nowhere."""

    status = MISUSED


@dataclass(frozen=True)
class Link:
    """`folder` was deployed to an inventory of the Freehold `project`."""

    folder: str
    project: str
    inventory: str

    @property
    def target(self) -> Path:
        """Return the folder of the inventory."""
        return Path(self.project, "inventories", self.inventory)


def file_of(folder: Path) -> Path:
    """Return the file for the link of a folder."""
    settings = Path(os.environ.get("XDG_CONFIG_HOME") or Path.home() / ".config")
    return settings / "freehold" / "links" / f"{hashlib.sha256(bytes(folder)).hexdigest()[:16]}.json"


def _read(folder: Path) -> Link | None:
    try:
        found = files.read_json(file_of(folder))
        return Link(found["folder"], found["project"], found["inventory"]) if found else None
    except (OSError, ValueError, TypeError, KeyError) as error:
        raise BrokenLinkError(f"The link of {folder} cannot be read: {error}. Delete {file_of(folder)}.") from None


def find(start: Path) -> Link | None:
    """Return the link of a folder or of one above it, unless FREEHOLD_PROJECT names another project.

    Raises:
        BrokenLinkError: its inventory does not exist.
    """
    named = os.environ.get(paths.VARIABLE)
    for folder in (start, *start.parents):
        if link := _read(folder):
            if named and Path(named).resolve() != Path(link.project):
                return None
            if not link.target.is_dir():
                raise BrokenLinkError(
                    f"{folder} is linked to {link.target}, which does not exist. Delete {file_of(folder)}."
                )
            return link
        # A project, another application or another repository does not belong to the application above it.
        if paths.is_project(folder) or (folder / ".git").exists() or any(folder.glob("*compose*.y*ml")):
            return None
    return None


def add(folder: Path, inventory: str) -> str:
    """Link a folder to an inventory of the current project, and return what to tell the user.

    A link to other servers stays, so that one deploy to production does not send all later ones there.
    """
    new = Link(str(folder), str(paths.project()), inventory)
    if folder == paths.project() or Path.home().resolve().is_relative_to(folder):
        return ""
    try:
        old = _read(folder)
        if old and old.target != new.target and old.inventory != LAB and old.target.is_dir():
            return f"{folder} stays linked to {old.target}. To change that, delete {file_of(folder)} and deploy again."
        if old == new:
            return ""
        files.replace(file_of(folder), json.dumps(asdict(new), indent=2) + "\n")
    except (OSError, BrokenLinkError) as error:
        return f"{folder} is not linked: {error}"
    return f"Linked {folder} to {new.target}. Commands in that folder use it."
