"""The file of an inventory that has the entries of all Compose projects. The inventory's vault has their key."""

import json
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import asdict, dataclass, field
from functools import cache, partial
from pathlib import Path
from typing import Any

import yaml

from freehold import files, paths
from freehold.errors import UserError
from freehold.inventory import vault
from freehold.locks import locked
from freehold.state import compose_entries, secrets
from freehold.state.compose_entries import EARLIER_KEYS, KEY
from freehold.upgrade import compose_file

VARIABLE = "topology_compose_services"
# For each service of a Compose file, the secrets that formats 1 to 4 put into the vault. Its next deploy removes them.
NAMES = "compose_secret_names"
# What each project owns. It outlasts the entries, as the data of their needs does.
OWNERS = "compose_projects"
FOLDER = "group_vars/all"
HEAD = "---\n# Written by `freehold deploy` from Compose files. Commit it, and make changes in the Compose file.\n"

# By the content of a vault, since it takes a process of Ansible to open one.
_KEYS: dict[tuple[Path, bytes], list[str]] = {}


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
    return paths.inventory(inventory) / FOLDER / "compose.yml"


class _Loader(yaml.CSafeLoader):
    """Also reads the texts that are marked for Ansible."""


_Loader.add_constructor("!unsafe", lambda _, node: node.value)


def written(file: Path, variable: str = VARIABLE) -> dict[str, Any]:
    """Return a variable of the file as it is written. That needs no key, and shows the names of services and stores."""
    if not file.exists():
        return {}
    try:
        content = _Loader(file.read_bytes()).get_single_data()
    except yaml.YAMLError:
        content = None
    if not isinstance(content, dict) or content.keys() - {VARIABLE, NAMES, OWNERS}:
        raise UserError(f"{file} must be YAML with only {VARIABLE}, {NAMES} and {OWNERS}. Restore or rename it.")
    return compose_file.converted(content).get(variable) or {}


def read(file: Path, variable: str = VARIABLE) -> dict[str, Any]:
    """Return the decrypted entries of each project, or another variable of the file."""
    found = written(file, variable)
    if variable != VARIABLE or not (inventory := _inventory(file)):
        return found
    return compose_entries.opened(found, cache(partial(_keys, inventory)), is_lab=bool(secrets.file(inventory)))


def _inventory(file: Path) -> str:
    """Return the folder of the inventory that has the file, or nothing."""
    return str(file.absolute().parents[2]) if file.absolute().parent.match(FOLDER) else ""


def _vault_state(inventory: str) -> tuple[Path, bytes]:
    return (file := vault.file_of(inventory)), file.read_bytes() if file.is_file() else b""


def use_keys(inventory: str, keys: Sequence[object]) -> None:
    """Take the key and the earlier ones from a caller that has asked Ansible anyway."""
    _KEYS[_vault_state(inventory)] = list(map(str, keys))


def _keys(inventory: str) -> list[str]:
    """Return the key, which may be empty, and the earlier ones."""
    if (state := _vault_state(inventory)) not in _KEYS:
        values = vault.Vault(inventory).values if state[1] else {}
        _KEYS[state] = [values.get(KEY, ""), *values.get(EARLIER_KEYS, [])]
    return _KEYS[state]


def _key(inventory: str) -> str:
    """Return the key that encrypts. A vault without one gets one."""
    if not _keys(inventory)[0]:
        with locked(paths.project() / vault.LOCK):
            opened = vault.Vault(inventory)
            if not opened.values.get(KEY):
                opened.change({KEY: secrets.random_text()})
            use_keys(inventory, [opened.values[KEY], *opened.values.get(EARLIER_KEYS, [])])
    return _keys(inventory)[0]


def owners(file: Path) -> dict[str, Owner]:
    """Return what each project owns."""
    try:
        return {project: Owner(**values) for project, values in read(file, OWNERS).items()}
    except TypeError, AttributeError:
        raise UserError(f"{file}: each of {OWNERS} can have {', '.join(asdict(Owner()))}. Restore the file.") from None


@contextmanager
def changed(
    file: Path, project: str, entries: list[dict[str, Any]], names: dict[str, list[str]], owner: Owner | None = None
) -> Iterator[None]:
    """Write a project's entries, the names of their secrets, and what it owns. Restore the file if the block fails.

    In an inventory, all projects get encrypted with its newest key. A copy elsewhere serves only to try entries.
    """
    before = file.read_bytes() if file.exists() else None
    # JSON leaves plain texts, and no shared lists that would become aliases.
    projects = json.loads(json.dumps(read(file) | {project: entries}))
    if inventory := _inventory(file):
        key = cache(partial(_key, inventory))
        projects = written(file) | {name: compose_entries.encrypted(name, one, key) for name, one in projects.items()}
    projects = {name: found for name, found in projects.items() if found}
    root = yaml.compose(secrets.as_yaml({VARIABLE: projects}), _Loader)
    assert root is not None
    compose_file.keep_archives(root.value[0][1])
    owned = {name: asdict(one) for name, one in (owners(file) | ({project: owner} if owner else {})).items()}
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
