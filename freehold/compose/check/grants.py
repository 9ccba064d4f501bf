"""Refuse what a Compose file names outside its project, unless the inventory grants it."""

import json
import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Any

import yaml

from freehold.compose.check import routes, uses
from freehold.compose.inventory import Inventory, whole_number
from freehold.compose.read.document import Document
from freehold.compose.read.service import Service
from freehold.compose.record import Owner
from freehold.model.container import DISK_MB
from freehold.model.needs import OWN_KINDS
from freehold.model.needs.bucket import VOLUME_PREFIX

SAMPLE_SHOP = "if that is the sample shop, turn it off: app/docs/platform.md#turn-it-off"
# What a project can own, by the key of a grant.
OWNED = {"service": "name", **{name: kind.noun for name, kind in OWN_KINDS.items()}, "volume": "volume"}
# What only the inventory can give.
GIVEN = {
    "secret": "is a variable of the inventory",
    "external": "is an external server of the inventory",
    "calls": "is a service outside the project",
    "egress": "is not one of the platform's own targets",
    "extension": "is an extension that would be created with a superuser's permissions",
}
FREE = {
    # A need opens these targets too. The stores behind them ask for a password.
    "egress": "encryption identity internet names postgres public rabbitmq rabbitmq_proxy storage traces valkey "
    "valkey_proxy",
    # Those that PostgreSQL lets the owner of a database create, pgvector and PostGIS.
    "extension": "btree_gin btree_gist citext cube dict_int fuzzystrmatch hstore intarray isn lo ltree pg_trgm "
    "pgcrypto pgvector plpgsql postgis "
    "seg tablefunc tcn tsm_system_rows tsm_system_time unaccent uuid-ossp vector",
}


class Reach:
    """Judges what the services of one project name. `missing` collects the lines that would grant the rest."""

    def __init__(self, document: Document, inventory: Inventory, names: Collection[str]) -> None:
        project, origin, self._document = document.project, document.origin, document
        self.missing: list[str] = []
        self._names = names
        self._project, self._inventory, self._origin = project, inventory, origin
        self._previous = inventory.projects.get(project, [])
        own = {one["name"] for one in self._previous}
        self._others = [one for one in inventory.services if one["name"] not in own]
        self._users = self._foreign_users()
        self._recorded = inventory.owners.get(project)
        recorded = self._recorded.source if self._recorded else ""
        # A folder that gets a remote stays the same project.
        self._source = origin.source if recorded in ("", origin.place) else recorded
        self._owned = _pairs(self._recorded) if self._recorded else self._unrecorded()

    def _foreign_users(self) -> dict[tuple[str, str], str]:
        """Return who has each name outside the project."""
        inventory = self._inventory
        removed = set(inventory.known_names) - set(inventory.secrets_from_files)
        # The data of a removed service stays, by default under its name.
        users = {(kind, name): f"the removed service {name}" for name in removed for kind in OWNED}
        for project, owner in inventory.owners.items():
            users |= dict.fromkeys(_pairs(owner) if project != self._project else (), f"the project {project}")
        for entry in self._others:
            names = [(kind, entry["name"]) for kind in OWNED] + [use[:2] for use in uses.of(entry)]
            users |= dict.fromkeys(names, f"the service {entry['name']}")
        return users

    def _unrecorded(self) -> set[tuple[str, str]]:
        """Return what a project owns whose last deploy recorded no owner, and was not checked."""
        names = {one["name"] for one in self._others}
        return {
            (kind, name)
            for entry in self._previous
            for kind, name, _ in uses.of(entry)
            if kind == "service" or (kind, name) not in self._users or (self._has_prefix(name) and name not in names)
            if kind in OWNED
        }

    def _has_prefix(self, name: str) -> bool:
        """Return whether a name starts with the project's, and not with a longer one of another project."""
        projects = {self._project, *self._inventory.projects, *self._inventory.owners}
        return max((one for one in projects if name.startswith(f"{one}-")), key=len, default="") == self._project

    def _reason(self, kind: str, name: str) -> str:
        """Return why something is outside the project, or nothing."""
        if kind in GIVEN:
            free = self._names if kind == "calls" else FREE.get(kind, "").split()
            reason = (
                "is an address that only the inventory can open" if kind == "egress" and ":" in name else GIVEN[kind]
            )
            return "" if name in free else f"{name} {reason}"
        if kind not in OWNED or (kind, name) in self._owned:  # the check of the inventory refuses other kinds
            return ""
        what = f"the {OWNED[kind]} {name}"
        if user := self._users.get((kind, name)):
            return f"{what} belongs to {user}"
        if kind == "bucket" and name.startswith(VOLUME_PREFIX):
            return f"{what} is for the backups of a volume"
        if not self._has_prefix(name):
            is_longer = name.startswith(f"{self._project}-")
            return f"{what} " + (
                "starts with another project's name" if is_longer else f"must start with {self._project}-"
            )
        self._owned.add((kind, name))
        return ""

    def _refuse(self, key: str, reason: str, kind: str, name: str) -> list[str]:
        """Return the problem, unless there is no reason or the inventory has a grant."""
        granted = self._granted(kind)
        if not reason or any(name == one or (kind == "source" and fnmatchcase(name, one)) for one in granted):
            return []
        return [self._ask(key, reason, kind, _scalar(name))]

    def _granted(self, kind: str) -> list[str]:
        return [str(one[kind]) for one in self._inventory.grants if one["project"] == self._project and kind in one]

    def _ask(self, key: str, reason: str, kind: str, value: str) -> str:
        """Return a problem, and remember the line that would grant it."""
        self.missing += {f"  - {{project: {_scalar(self._project)}, {kind}: {value}}}"} - set(self.missing)
        return f"{key}: {reason}. Change that, or grant it with the line below."

    def _over_quotas(self, entry: Mapping[str, Any]) -> Iterator[str]:
        """Yield a message for each key that could take more disk space than the inventory's quotas allow."""
        if size := whole_number(entry.get("disk_mb")):
            yield from self._over("disk_mb", "disk_mb", size, f"{size} MiB")
        if (size := whole_number(entry.get("needs", {}).get("bucket", {}).get("quota_mb"))) is not None:
            what = f"{size} MiB" if size else "a bucket without a quota"
            yield from self._over("needs.bucket.quota_mb", "quota_mb", size, what)
        # Each queue has a quota of its own.
        if count := len(set(uses.texts(entry, "needs.rabbitmq.queues"))):
            yield from self._over("needs.rabbitmq.queues", "queues", count, f"{count} queues")

    def _over(self, key: str, kind: str, wanted: int, what: str) -> list[str]:
        """Return the problem, unless the inventory's quota or a grant is large enough. 0 means no limit."""
        quota = {"disk_mb": DISK_MB, **self._inventory.quotas}.get(kind, 0)
        limits = [one for one in (quota, *map(whole_number, self._granted(kind))) if one is not None]
        if 0 in limits or 0 < wanted <= max(limits):
            return []
        return [self._ask(key, f"it asks for {what}, but the inventory allows {max(limits)}", kind, str(wanted))]

    def problems(self, service: Service) -> Iterator[str]:
        """Yield a message for each thing that a service may not have."""
        for key, path in service.files:
            yield from self._path(key, path)
        for kind, name, key in uses.of(service.entry):
            yield from self._refuse(key, self._reason(kind, name), kind, name)
        yield from self._over_quotas(service.entry)
        before = [route for one in self._previous for route in one.get("routes", [])]
        for route in service.entry.get("routes", []):
            if not any(routes.match(route) == routes.match(one) for one in before):
                name, losers = "".join(routes.match(route)[:2]), ", ".join(self._losers(route))
                reason = losers and f"{name} would take requests from {losers} ({SAMPLE_SHOP})"
                yield from self._refuse("routes", reason, "route", name)

    def _losers(self, route: Mapping[str, Any]) -> Iterable[str]:
        """Return the services outside the project that get requests which this route would get instead."""
        site = self._inventory.site
        return [one["name"] for one in self._others if any(routes.takes(route, other, site) for other in one["routes"])]

    def file_problems(self) -> Iterator[str]:
        """Yield a message if the file takes the name of another project, or refers to files elsewhere."""
        if (source := self._origin.source) != self._source:
            reason = f"the project {self._project} is deployed from {self._source}, but this file is from {source}"
            yield from self._refuse("name", reason, "source", source)
        for key, path in self._document.boundary.asked:
            yield from self._path(key, path)

    def _path(self, key: str, path: Path) -> list[str]:
        boundary = self._document.boundary
        return self._refuse(key, boundary.reason(path), "path", boundary.name(path))

    def owner(self) -> Owner:
        """Return what the project owns after the deploy. A grant gives no ownership, so that it can be taken back."""
        names: dict[str, list[str]] = {}
        for kind, name in sorted(self._owned):
            names.setdefault(kind, []).append(name)
        return Owner(self._source, names, self._document.choice.further)


def _pairs(owner: Owner) -> set[tuple[str, str]]:
    return {(kind, name) for kind, names in owner.names.items() for name in names}


def _scalar(text: str) -> str:
    """Return a text as it is written in a line of the inventory."""
    is_plain = re.fullmatch(r"[A-Za-z./][\w./-]*", text, re.ASCII) and yaml.safe_load(text) == text
    return text if is_plain else "!unsafe " * bool(re.search("[{#]", text)) + json.dumps(text)
