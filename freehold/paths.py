"""Where the program's own files are, and the project that its commands work on.

A project is a folder with `inventories/`, as `freehold init` creates it. It also keeps the state of its labs. The
program is either in a clone of its repository, which is a project, too, or in an installed package.
"""

import os
from pathlib import Path

from freehold.errors import MISUSED, UserError

PACKAGE = Path(__file__).resolve().parent
# The checkout, or the folder that the package was installed to.
HOME = PACKAGE.parent
IN_CHECKOUT = (HOME / "ansible" / "site.yml").is_file()

# Folders of the clone are mapped to those of the collection by links, which the package is built from.
COLLECTIONS = HOME / "ansible" / "collections" if IN_CHECKOUT else HOME
COLLECTION = COLLECTIONS / "ansible_collections" / "freehold" / "platform"
ROLES = (HOME if IN_CHECKOUT else COLLECTION) / "roles"
# What the package has of the repository's other folders, under the same names.
SOURCES = HOME if IN_CHECKOUT else PACKAGE / "sources"
APP = SOURCES / "app"

VARIABLE = "FREEHOLD_PROJECT"
PASSWORD_FILE = "ANSIBLE_VAULT_PASSWORD_FILE"  # noqa: S105  (the name of a variable)
# How the ansible.cfg of a project begins.
CREATED = "# Created by `freehold init`."


class NoProjectError(UserError):
    """There is no project to work on; the message says how to create one."""

    status = MISUSED


def project(start: Path | None = None) -> Path:
    """Return the project in FREEHOLD_PROJECT, else the nearest one above `start` or the user's folder, else the clone.

    Raises:
        NoProjectError: there is none.
    """
    if named := os.environ.get(VARIABLE):
        return Path(named).resolve()
    for folder in (start, Path.cwd()):
        for candidate in (folder, *folder.parents) if folder else ():
            if is_project(candidate):
                return candidate
    if IN_CHECKOUT:
        return HOME
    has_application = any(Path.cwd().glob("*compose*.y*ml"))
    raise NoProjectError(
        f"{Path.cwd()} is not in a Freehold project, a folder with inventories/. Create one with `freehold init shop`, "
        f"then run this command in the folder shop. If you have one, set {VARIABLE} to its folder."
        + f" Or deploy from there, with `--compose {Path.cwd()}`."
        * has_application
    )


def is_project(folder: Path) -> bool:
    """Return whether commands work on a folder if the user is in it.

    The program of a clone works on the clone, unless `freehold init` created the folder: labs of inventories in other
    places have their state in the clone, and would get a new certificate authority.
    """
    if not IN_CHECKOUT or folder == HOME:
        return (folder / "inventories").is_dir()
    settings = folder / "ansible.cfg"
    return settings.is_file() and settings.read_text(errors="replace").startswith(CREATED)


def inventory(name: str) -> Path:
    """Return the folder of an inventory of the project."""
    return project() / "inventories" / name


def vault_password(name: str) -> Path:
    """Return where `freehold init` puts the password of an inventory's vault."""
    return Path.home() / f".freehold-{Path(name).name}"


def cache_folder() -> Path:
    """Return the folder of what is worth keeping between labs."""
    return Path(os.environ.get("FREEHOLD_CACHE") or Path.home() / ".cache" / "freehold")


def short(path: Path) -> Path:
    """Return a path as a user of the project types it."""
    folder = project()
    return path.relative_to(folder) if path.is_relative_to(folder) else path
