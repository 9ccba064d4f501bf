"""`secrets set`, `list` and the other actions on the secrets of one service (docs/deploy/secrets.md)."""

import copy
import getpass
import re
import sys
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any

from freehold import paths
from freehold.connect import playbooks
from freehold.errors import UserError, WrongValueError
from freehold.inventory.vault import LOCK, Vault
from freehold.locks import locked
from freehold.operations.platform import converge
from freehold.running import audit
from freehold.state import secrets
from freehold.state.secret_versions import GENERATED, GIVEN, REMOVED, VARIABLE, Secret, current, versions
from freehold.terminal.hints import hint
from freehold.terminal.progress import print_columns

NAME = "[A-Za-z_][A-Za-z0-9_]{0,99}"
# Podman reads lines of at most twice this size from a file of variables.
MAX_BYTES = 32768
MAX_VERSIONS = 10


def _stored(inventory: str) -> dict[str, Any]:
    return dict(Vault(inventory).values.get(VARIABLE) or {})


def _check(name: str, value: str) -> None:
    if not re.fullmatch(NAME, name):
        raise UserError(f"The name of a secret must have up to 100 letters, digits and _, like API_KEY (it is {name}).")
    if not value or "\0" in value or len(value.encode()) > MAX_BYTES:
        raise UserError(f"The secret {name} must be a text of 1 to {MAX_BYTES} bytes, without a NUL byte.")


def store(inventory: str, values: Mapping[str, Mapping[str, str]], state: str = GIVEN) -> dict[str, Any]:
    """Add a version for each value that is new, by service and name. The vault gets all of them or none.

    Return what `put_back` needs to undo that.
    """
    now = datetime.now(UTC).strftime("%Y-%m-%d %H:%M:%S")
    with locked(paths.project() / LOCK):
        vault = Vault(inventory)
        before = vault.values.get(VARIABLE) or {}
        stored = copy.deepcopy(before)
        for service, given in values.items():
            known = versions(before, service)
            for name, value in given.items():
                if state != REMOVED:
                    _check(name, value)
                earlier = known.get(name, [])
                if not earlier or earlier[-1].value != value:
                    new = Secret(earlier[-1].version + 1 if earlier else 1, state, now, audit.operator(), value)
                    stored.setdefault(service, {})[name] = [one.stored() for one in [*earlier, new][-MAX_VERSIONS:]]
        if stored != before:
            vault.change({VARIABLE: stored})
    return {service: before.get(service) for service in stored if stored[service] != before.get(service)}


def put_back(inventory: str, earlier: Mapping[str, Any]) -> None:
    """Give services the secrets that they had before a call of `store`."""
    if not earlier:
        return
    with locked(paths.project() / LOCK):
        vault = Vault(inventory)
        stored = {service: one for service, one in {**vault.values[VARIABLE], **earlier}.items() if one}
        vault.change({VARIABLE: stored or None})


def _read_value(name: str) -> str:
    """Return what the user types or pipes in. In a command line, it would stay in the shell's history."""
    if sys.stdin.isatty():
        return getpass.getpass(f"Value of {name}: ")
    if len(content := sys.stdin.buffer.read(MAX_BYTES + 1)) > MAX_BYTES:
        raise UserError(f"The secret {name} must have at most {MAX_BYTES} bytes.")
    try:
        text = content.decode("utf-8-sig")
    except UnicodeError:
        raise UserError(f"The secret {name} must be a text in UTF-8. Encode other data with base64.") from None
    # Editors and echo add a line end. A file of several lines, such as a private key, may need its last one.
    line = text.rstrip("\r\n")
    return text if "\n" in line else line


def show_all(inventory: str, service: str) -> None:
    """Print the versions of all secrets, or of those of one service, without their values."""
    stored = _stored(inventory)
    rows = [
        (owner, name, str(one.version), one.state, one.at, one.by)
        for owner in ([service] if service else sorted(stored))
        for name, found in sorted(versions(stored, owner).items())
        for one in found
    ]
    if not rows:
        print(f"{service} has no secrets of its own." if service else "No service has secrets of its own.")
        return
    print_columns([("service", "name", "version", "value", "since (UTC)", "by"), *rows])


@dataclass(frozen=True)
class Named:
    """The secret that the user named. Each public method is an action. `version` is 0 for the newest with a value."""

    inventory: str
    service: str
    name: str
    version: int = 0
    later: bool = False

    def set(self) -> None:
        """Give it a value from the user, or that of an earlier version."""
        self._check_place()
        if self.version:
            earlier = self._find()
            self._apply(earlier.value, earlier.state)
        else:
            self._apply(_read_value(self.name), GIVEN)

    def rotate(self) -> None:
        """Give it a random value."""
        self._check_place()
        if (known := current(_stored(self.inventory), self.service).get(self.name)) and known.state == GIVEN:
            again = hint("secrets", "set", self.service, self.name, inventory=self.inventory)
            raise UserError(f"{self.name} was set by hand, so a random value may not work. Set the next one: {again}")
        self._apply(secrets.random_text(), GENERATED)

    def unset(self) -> None:
        """Take it from the service."""
        self._find()
        self._apply("", REMOVED)

    def show(self) -> None:
        """Print its value, after a host has recorded that."""
        one = self._find()
        audit.record(self.inventory, f"shown service={self.service} secret={self.name} version={one.version}")
        print(one.value, end="\n" * one.is_variable)

    def _find(self) -> Secret:
        known = versions(_stored(self.inventory), self.service)
        if self.name not in known:
            names = ", ".join(sorted(known)) or "it has none"
            raise WrongValueError("name", f"must be a secret of {self.service}: {names} (it is {self.name})")
        kept = {one.version: one for one in known[self.name] if one.state != REMOVED}
        if self.version and self.version not in kept:
            raise WrongValueError("version", f"must be one of {', '.join(map(str, kept))} (it is {self.version})")
        return kept[self.version or max(kept)]

    def _check_place(self) -> None:
        found = playbooks.first(self.inventory, "all[0]", "topology_services", "topology_compose_projects")
        entry = playbooks.pick(found["topology_services"], self.service)
        is_composed = any(
            one["name"] == self.service for each in found["topology_compose_projects"].values() for one in each
        )
        if is_composed and self.name in (*entry["settings"], *(one.get("variable") for one in entry["files"])):
            raise UserError(
                f"{self.service} gets {self.name} from its Compose file, and the next deploy would bring that value "
                "back. Change it there or in .env, and run `freehold deploy`."
            )
        for key in ("settings", "secrets", "pre_deploy_secrets"):
            if self.name in entry[key]:
                raise UserError(f"{self.service} has {self.name} in its `{key}`. Remove it there first.")
        if entry["needs"]:  # which set variables, too
            trial = {self.service: {self.name: [Secret(1, GIVEN, "", "", "trial").stored()]}}
            playbooks.play(self.inventory, "validate", variables={VARIABLE: trial})

    def _apply(self, value: str, state: str) -> None:
        store(self.inventory, {self.service: {self.name: value}}, state)
        vault = Vault(self.inventory)
        version = versions(vault.values[VARIABLE], self.service)[self.name][-1].version
        warning = "" if vault.is_encrypted else ", which is not encrypted"
        print(f"Version {version} of {self.name} ({state}) is in {paths.short(vault.file)}{warning}.")
        if self.later:
            print(f"To apply it: {hint('converge', inventory=self.inventory)}")
        else:
            converge.converge(self.inventory)
