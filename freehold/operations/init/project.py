"""`freehold init`: a folder with inventories and Ansible's settings, in which all other commands work."""

from __future__ import annotations

import re
import shutil
from pathlib import Path

from freehold import paths
from freehold.errors import WrongValueError

# The lab, and those from which users make their own.
INVENTORIES = ("lab", "example", "aws")
# Settings that name folders of the repository. Ansible finds an installed collection without them.
FOLDERS = re.compile(r"^(?:roles_path|collections_path|library|module_utils|\w+_plugins) = .*\n", re.MULTILINE)
SHOWN = 3  # names of files in an error
IGNORED = """\
# Secrets, the key of the certificate authority, and the disks of the lab. Back up .state/INVENTORY of real servers.
/.state/
/build/
*.retry
"""


def create(folder: Path) -> None:
    """Create a project in a new or empty folder, which may be a git repository.

    Raises:
        WrongValueError: something is there. Nothing was changed.
    """
    if folder.exists() and not folder.is_dir():
        raise WrongValueError("name", f"must be a new or empty folder ({folder} is a file)")
    folder.mkdir(parents=True, exist_ok=True)
    if there := sorted(path.name for path in folder.iterdir() if path.name != ".git"):
        shown = ", ".join([*there[:SHOWN], "..."] if len(there) > SHOWN else there)
        raise WrongValueError("name", f"must be a new or empty folder ({folder} contains {shown})")
    (folder / "ansible.cfg").write_text(settings(), encoding="utf-8")
    (folder / ".gitignore").write_text(IGNORED, encoding="utf-8")
    for name in INVENTORIES:
        shutil.copytree(paths.SOURCES / "inventories" / name, folder / "inventories" / name)


def settings() -> str:
    """Return the ansible.cfg of a project: that of the repository without its folders."""
    return f"{paths.CREATED}\n{FOLDERS.sub('', (paths.SOURCES / 'ansible.cfg').read_text(encoding='utf-8'))}"
