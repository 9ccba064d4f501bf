"""Where a Compose file comes from. Unlike the name of its project, the file's author cannot choose that."""

import re
import subprocess
from collections.abc import Collection
from dataclasses import dataclass
from pathlib import Path

from freehold.compose.read.texts import slug

# Many applications keep their file in such a folder. With its name, they would share services and data.
COMMON_FOLDERS = ("docker", "compose", "docker-compose", "podman", "deploy", "deployment", "contrib")


@dataclass(frozen=True)
class Origin:
    """The folder with the application's files, and its `source`: the Git remote, or else the `place`.

    `place` is the path of the application's own folder. The name alone would not do: an archive or a clone brings it.
    """

    root: Path
    source: str
    place: str


def folder(file: Path) -> Path:
    """Return the folder that names the project."""
    return next(one for one in file.parents if slug(one.name) not in COMMON_FOLDERS)


def of(file: Path) -> Origin:
    """Return the Git repository that tracks a file, with the application's folder in it, or else that folder."""
    here = file.parent.resolve()
    own = folder(here / file.name)
    home = Path.home().resolve()
    alone = here if home.is_relative_to(own) else own
    # Operators have different home folders.
    place = str(Path("~", alone.relative_to(home)) if alone.is_relative_to(home) else alone)
    # A download in a home folder that is a repository does not belong to that repository.
    if not _git(here, "ls-files", "--", file.name):
        return Origin(alone, place, place)
    root = Path(_git(here, "rev-parse", "--show-toplevel")).resolve()
    below = own.relative_to(root) if own.is_relative_to(root) else ""
    url = _git(here, "config", "--get", "remote.origin.url")
    # The same for SSH and HTTPS, and without a login.
    name = re.sub(r"^(\w+://)?([^/]*@)?|(\.git)?/*$|:\d+(?=/)", "", url).replace(":", "/").lower()
    return Origin(root, str(Path(name, below)) if name else place, place)


def tracked(root: Path, places: Collection[Path]) -> list[Path]:
    """Return the files that Git tracks among these files and in these folders."""
    inside = sorted(str(one) for one in places if one.is_relative_to(root))
    listed = _git(root, "--literal-pathspecs", "ls-files", "-z", "--", *inside) if inside else ""
    # What a link leads to is among `places` itself, if the project may read it.
    return [file for name in listed.split("\0") if (file := root / name).is_file() and not file.is_symlink()]


def _git(place: Path, *words: str) -> str:
    """Return what Git prints, or nothing outside a repository or without Git."""
    # An unpacked archive can bring its own .git, whose settings can name a program for `ls-files`.
    command = ["git", "-c", "core.fsmonitor=false", "-c", "safe.bareRepository=explicit", *words]
    try:
        return subprocess.run(command, cwd=place, capture_output=True, text=True, check=False).stdout.strip()
    except FileNotFoundError:
        return ""
