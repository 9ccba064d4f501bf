"""Remember which inventory this controller has applied, so that a deploy can leave out what it does not change."""

import hashlib
import re
from contextlib import suppress
from pathlib import Path

from freehold import files, paths
from freehold.state import state_folders

FILE = "converged"
COMPOSE = "compose.yml"
# A release changes only these lines.
IMAGE = re.compile(rb"(?m)^[ -]+\"?image\"?: .*$")


def checksum(inventory: str) -> str:
    """Return a checksum of an inventory without the images of Compose projects, and of the code that applies it."""
    folder, state = paths.inventory(inventory).resolve(), _state(inventory)
    own = [file for file in sorted(folder.rglob("[!.]*")) if file.is_file() and state not in file.parents]
    own += [state / "secrets.yml"] if state and (state / "secrets.yml").exists() else []
    texts = [(file, IMAGE.sub(b"", file.read_bytes()) if file.name == COMPOSE else file.read_bytes()) for file in own]
    tops = (paths.ROLES, paths.COLLECTION / "playbooks", paths.COLLECTION / "plugins", paths.PACKAGE / "model")
    code = (file for top in tops for file in sorted(top.rglob("*")) if file.is_file() and file.suffix != ".pyc")
    return hashlib.sha256(ascii([texts, [(file, file.stat().st_mtime_ns) for file in code]]).encode()).hexdigest()


def last(inventory: str) -> str:
    """Return the checksum of what was last applied; empty if that is unknown."""
    with suppress(OSError):
        return (state / FILE).read_text("ascii") if (state := _state(inventory)) else ""
    return ""


def note(inventory: str, applied: str) -> None:
    """Remember a checksum from before a run that has applied everything. An empty one forgets the last."""
    if (state := _state(inventory)) and state.is_dir():
        files.replace(state / FILE, applied, files.PRIVATE)


def _state(inventory: str) -> Path | None:
    return state_folders.state_folder(paths.inventory(inventory).resolve())
