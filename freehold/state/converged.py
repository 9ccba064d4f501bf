"""Remember which inventory this controller has applied, so that a deploy can leave out what it does not change."""

import re
from contextlib import suppress
from pathlib import Path

from freehold import files, paths
from freehold.state import checksums, state_folders
from freehold.state.checksums import content

FILE = "converged"
COMPOSE = "compose.yml"
PROGRAM = (paths.ROLES, paths.COLLECTION / "playbooks", paths.COLLECTION / "plugins", paths.PACKAGE / "model")
# A release changes only these lines.
IMAGE = re.compile(rb"(?m)^[ -]+\"?image\"?: .*$")


def checksum(inventory: str) -> str:
    """Return a checksum of an inventory without the images of Compose projects, and of the code that applies it."""
    folder, state = paths.inventory(inventory).resolve(), _state(inventory)
    own = [*checksums.below(folder, without=state), *([state / "secrets.yml"] if state else [])]
    texts = [(file, IMAGE.sub(b"", content(file)) if file.name == COMPOSE else content(file)) for file in own]
    return checksums.of(texts, checksums.of_code(*PROGRAM))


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
