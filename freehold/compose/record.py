"""The file of an inventory that has the entries of all Compose projects."""

import json
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any

import yaml

from freehold import files, paths
from freehold.controller import secrets
from freehold.errors import UserError

VARIABLE = "topology_compose_services"
# The secrets that came from Compose files, by service. A deploy removes only these, never one that was set by hand.
NAMES = "compose_secret_names"
# What each project owns. It outlasts the entries, as the data of their needs does.
OWNERS = "compose_projects"
HEAD = "---\n# Written by `freehold deploy` from Compose files. Commit it, and make changes in the Compose file.\n"


@dataclass(frozen=True)
class Owner:
    """Where the file of a project comes from, and the names of all services and stores that it has had, by kind.

    `files` are the Compose files of its last deploy other than the main one. `domain` is the last one that a deploy
    was given.
    """

    source: str = ""
    names: dict[str, list[str]] = field(default_factory=dict)
    files: list[str] = field(default_factory=list)
    domain: str = ""
    # The name in PostgreSQL of each store that has another one there.
    databases: dict[str, str] = field(default_factory=dict)


def file_of(inventory: str) -> Path:
    """Return the file."""
    return paths.inventory(inventory) / "group_vars/all/compose.yml"


class _Loader(yaml.SafeLoader):
    """Also reads the texts that are marked for Ansible."""


_Loader.add_constructor("!unsafe", lambda _, node: node.value)


def read(file: Path, variable: str = VARIABLE) -> dict[str, Any]:
    """Return the entries of each project, or another variable of the file."""
    if not file.exists():
        return {}
    try:
        content = _Loader(file.read_bytes()).get_single_data()
    except yaml.YAMLError:
        content = None
    if not isinstance(content, dict) or content.keys() - {VARIABLE, NAMES, OWNERS}:
        raise UserError(f"{file} must be YAML with only {VARIABLE}, {NAMES} and {OWNERS}. Restore or rename it.")
    return content.get(variable) or {}


def owners(file: Path) -> dict[str, Owner]:
    """Return what each project owns."""
    try:
        return {
            project: Owner(**{key: value for key, value in values.items() if key != "defaults"})  # of format 4
            for project, values in read(file, OWNERS).items()
        }
    except TypeError, AttributeError:
        raise UserError(f"{file}: each of {OWNERS} can have {', '.join(asdict(Owner()))}. Restore the file.") from None


@contextmanager
def changed(
    file: Path, project: str, entries: list[dict[str, Any]], names: dict[str, list[str]], owner: Owner | None = None
) -> Iterator[None]:
    """Write a project's entries, the names of their secrets, and what it owns. Restore the file if the block fails."""
    before = file.read_bytes() if file.exists() else None
    projects = {name: found for name, found in (read(file) | {project: entries}).items() if found}
    # JSON leaves plain texts, and no shared lists that would become aliases.
    root = yaml.compose(secrets.as_yaml({VARIABLE: json.loads(json.dumps(projects))}), yaml.SafeLoader)
    assert root is not None
    for _, listed in root.value[0][1].value:
        for key, value in (pair for entry in listed.value for pair in entry.value):
            if key.value == "archive":  # a template that 0.1.0 wrote, and never a user's text
                value.tag, value.style = "tag:yaml.org,2002:str", '"'
    owned = read(file, OWNERS) | ({project: asdict(owner)} if owner else {})
    text = yaml.serialize(root, allow_unicode=True, width=1000)
    text += secrets.as_yaml({NAMES: read(file, NAMES) | names, OWNERS: owned})
    files.replace(file, HEAD + text)
    try:
        yield
    except BaseException:
        if before is None:
            file.unlink()
        else:
            files.replace(file, before)
        raise
