"""`freehold init`: a folder with inventories and Ansible's settings, in which all other commands work."""

import re
import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from freehold import paths
from freehold.errors import WrongValueError

# The lab, and those from which users make their own.
INVENTORIES = ("lab", "example", "aws")
# Settings that name folders of the repository. Ansible finds an installed collection without them.
FOLDERS = re.compile(r"^(?:roles_path|collections_path) = .*\n", re.MULTILINE)
NOT_CONTENT = (".git", ".venv", ".DS_Store")
SHOWN = 3  # names of files in an error
IGNORED = """\
# Secrets, the key of the certificate authority, and the disks of the lab. Back up .state/INVENTORY of real servers.
/.state/
/build/
*.retry
"""


def is_wanted_here() -> bool:
    """Return whether the user is in an empty folder, and commands would find no project."""
    try:
        paths.project()
    except paths.NoProjectError:
        if _content(Path.cwd()):
            raise
        return True
    return False


def _content(folder: Path) -> list[str]:
    return sorted(path.name for path in folder.iterdir() if path.name not in NOT_CONTENT)


@contextmanager
def undone_on_error(folder: Path) -> Iterator[None]:
    """Remove what a block has added to a folder if it fails, and the folder too if it is new."""
    before = {*folder.iterdir()} if folder.is_dir() else None
    try:
        yield
    except BaseException:
        if folder.is_dir():
            for path in [folder] if before is None else {*folder.iterdir()} - before:
                if path.is_dir() and not path.is_symlink():
                    shutil.rmtree(path)
                else:
                    path.unlink()
        raise


def create(folder: Path, only: str = "") -> None:
    """Create a project in a new or empty folder. With `only`, it is for that inventory, and has no lab.

    Raises:
        WrongValueError: something is there. Nothing was changed.
    """
    if folder.exists() and not folder.is_dir():
        raise WrongValueError("name", f"must be a new or empty folder ({folder} is a file)")
    folder.mkdir(parents=True, exist_ok=True)
    if there := _content(folder):
        shown = ", ".join([*there[:SHOWN], "..."] if len(there) > SHOWN else there)
        raise WrongValueError("name", f"must be a new or empty folder ({folder} contains {shown})")
    own = settings().replace("inventories/lab", f"inventories/{only or 'lab'}")
    (folder / "ansible.cfg").write_text(own, encoding="utf-8")
    (folder / ".gitignore").write_text(IGNORED, encoding="utf-8")
    (folder / "inventories").mkdir()
    for name in () if only else INVENTORIES:
        shutil.copytree(paths.SOURCES / "inventories" / name, folder / "inventories" / name)


def settings() -> str:
    """Return the ansible.cfg of a project: that of the repository without its folders."""
    return f"{paths.CREATED}\n{FOLDERS.sub('', (paths.SOURCES / 'ansible.cfg').read_text(encoding='utf-8'))}"
