"""Keep what Ansible has evaluated of an inventory in its state folder, until something changes that it depends on."""

import json
import os
import re
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import yaml

from freehold import files, paths
from freehold.connect import playbooks
from freehold.state import checksums, service_numbers, specs, state_folders
from freehold.state.checksums import content

FOLDER = "resolved"
COMPOSE = "group_vars/all/compose.yml"
# The keys of a Compose entry that change with each release. No part may keep their values.
OF_A_RELEASE = frozenset({"image", "archive", "settings", "files"})
# The files of a state folder that the inventory plugins and the shared defaults read.
STATE = ("lab.json", "hosts.json", "secrets.yml", "recovery-sheet.confirmed")
STATE_OF_SERVICES = ("images.json", service_numbers.FILE)
# The code that evaluates an inventory.
PROGRAM = (paths.PACKAGE, paths.ROLES / "topology", paths.COLLECTION / "plugins")
SETTINGS = re.compile(r"ANSIBLE_(?!VAULT_|CONFIG$)\w+|FREEHOLD_LAB|FREEHOLD_LAYOUT|HOME")
# A plugin, a script or a lookup whose answer can change while all files stay the same, such as a list of AWS instances.
ASKS_ELSEWHERE = re.compile(
    rb"""\A\#!|^plugin:\s*+["']?+(?!freehold\.platform\.(lab_hosts|lab_state|added_hosts)\b)
    |\b(lookup|query|q)\(\s*+(?!["'](ansible\.builtin\.)?(env["']|file',\ topology_state_dir\ ~\ '/images\.json'))""",
    re.MULTILINE | re.VERBOSE,
)
ELSEWHERE_SECONDS = 60

Variables = Mapping[str, Mapping[str, Any]]


@dataclass(frozen=True)
class Part:
    """Facts that are kept together. `reduce` gets the `variables` of each host, and returns JSON without secrets.

    `given` defines further variables. Only a part that `has_services` may depend on the entries of services.
    """

    name: str
    variables: Sequence[str]
    reduce: Callable[[Variables], Any]
    given: Mapping[str, str] = field(default_factory=dict)
    has_services: bool = False


def on_first(group: str, expression: str) -> str:
    """Return a variable for `given` that is empty on all hosts but the first of a group. Services take long."""
    return f"{{{{ ({expression}) if inventory_hostname in (groups.{group} | default([]))[:1] else [] }}}}"


def first_with(hosts: Variables, name: str, group: str) -> Mapping[str, Any]:
    """Return the variables of the host that has evaluated a variable of `on_first`, which must not be empty there."""
    if found := next((one for one in hosts.values() if one[name]), None):
        return found
    raise playbooks.NoHostError(f"The inventory has no host {group}.")


def read(inventory: str, *parts: Part) -> list[Any]:
    """Return the facts of each part. One playbook evaluates all that are outdated.

    Raises:
        InventoryError: the inventory cannot be read.
    """
    if not (cache := _Cache.of(inventory)):
        return list(_evaluate(inventory, parts)[0].values())
    keys = {part.name: cache.of_services if part.has_services else cache.of_hosts for part in parts}
    found = cache.current(keys)
    if outdated := [part for part in parts if part.name not in found]:
        new, state = _evaluate(inventory, outdated)
        cache.keep(keys, new, state)
        found |= new
    return [found[part.name] for part in parts]


def of_playbook[T](inventory: str, name: str, run: Callable[[], tuple[T, str]]) -> T:
    """Return the result of a playbook that connects to no host. It may depend on releases, and on any role's variables.

    `run` returns that result as JSON without secrets, and the state folder as Ansible sees it.
    """
    if not (cache := _Cache.of(inventory)):
        return run()[0]
    code = [paths.COLLECTION / "playbooks" / f"{name}.yml", *sorted(paths.ROLES.glob("*/*/main.yml"))]
    keys = {name: checksums.of(cache.of_releases, [(file, file.stat().st_mtime_ns) for file in code])}
    found: dict[str, T] = cache.current(keys)
    if not found:
        found[name], state = run()
        cache.keep(keys, found, state)
    return found[name]


def _evaluate(inventory: str, parts: Sequence[Part]) -> tuple[dict[str, Any], str]:
    """Return the facts of each part by its name, and the state folder as Ansible sees it."""
    names = dict.fromkeys([state_folders.VARIABLE, *(name for part in parts for name in part.variables)])
    given = {name: value for part in parts for name, value in part.given.items()}
    hosts = playbooks.variables(inventory, "all", *names, given=given)
    facts = {part.name: json.loads(json.dumps(part.reduce(hosts))) for part in parts}
    return facts, next(iter(hosts.values()))[state_folders.VARIABLE]


class _Cache:
    """The kept facts of an inventory, and checksums of all that they depend on.

    Create it before Ansible reads the files: a change during its run must make the result outdated.
    """

    def __init__(self, source: Path, folder: Path, state: Path) -> None:
        self._state = state
        texts = {file: content(file) for file in checksums.below(folder, without=state) if file != folder / COMPOSE}
        self._seconds = ELSEWHERE_SECONDS if any(map(ASKS_ELSEWHERE.search, texts.values())) else float("inf")
        # A variable of the environment counts if the inventory names it.
        named = {word.decode() for text in texts.values() for word in re.findall(rb"""["'](\w+)["']""", text)}
        applications = [paths.ROLES / name for name in specs.applications()]
        self.of_hosts = checksums.of(
            source,
            texts,
            [paths.project(), content(paths.project() / "ansible.cfg")],
            sorted(item for item in os.environ.items() if item[0] in named or SETTINGS.fullmatch(item[0])),
            [content(state / name) for name in STATE],
            sorted(file.name for file in state.glob("artifacts/*")),
            checksums.of_code(*PROGRAM, *applications),
        )
        compose = content(folder / COMPOSE)
        self.of_services = checksums.of(
            self.of_hosts, _without_releases(compose), [content(state / name) for name in STATE_OF_SERVICES]
        )
        self.of_releases = checksums.of(self.of_services, compose)

    @classmethod
    def of(cls, inventory: str) -> _Cache | None:
        """Return the cache of an inventory, or of one file of it. Without a state folder there is none."""
        source = paths.inventory(inventory).resolve()
        folder = source.parent if source.is_file() else source
        state = state_folders.state_folder(folder)
        return cls(source, folder, state) if state and state.is_dir() else None

    def current(self, keys: Mapping[str, str]) -> dict[str, Any]:
        """Return by name the facts that were kept with these checksums."""
        found = {}
        for name, key in keys.items():
            with suppress(OSError, ValueError, KeyError, TypeError):
                kept = files.read_json(self._state / FOLDER / f"{name}.json")
                if kept["key"] == key and 0 <= time.time() - kept["at"] < self._seconds:
                    found[name] = kept["facts"]
        return found

    def keep(self, keys: Mapping[str, str], facts: Mapping[str, Any], state: str) -> None:
        """Keep facts by name, unless Ansible has used another state folder."""
        for name in facts if state and Path(state).resolve() == self._state.resolve() else ():
            kept = {"key": keys[name], "at": time.time(), "facts": facts[name]}
            with suppress(OSError):  # a user who may only read the folder waits for Ansible each time
                files.replace(self._state / FOLDER / f"{name}.json", json.dumps(kept), files.PRIVATE)


def _without_releases(text: bytes) -> object:
    """Return the entries of Compose projects without the keys OF_A_RELEASE, or all of a file that has another form."""
    try:
        projects = yaml.load(text, yaml.CBaseLoader)["topology_compose_services"]  # noqa: S506
        return {
            project: [{key: one[key] for key in one if key not in OF_A_RELEASE} for one in entries]
            for project, entries in projects.items()
        }
    except yaml.YAMLError, KeyError, TypeError, AttributeError:
        return text
