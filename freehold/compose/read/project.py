"""The services of one Compose project, while the plan decides what becomes of them."""

from dataclasses import dataclass, field
from typing import Any

from freehold.compose.inventory import Inventory
from freehold.compose.read.service import Service
from freehold.compose.record import Owner

BY_EDGE = "replaced by the edge"
TITLES = {"postgres": "PostgreSQL", "valkey": "Valkey", "rabbitmq": "RabbitMQ"}


@dataclass(eq=False)
class Store:
    """A replaced service, and the options of its need."""

    service: Service
    kind: str
    options: dict[str, Any]


@dataclass
class Project:
    """`applications` get an entry, and `stores` become needs. `problems` and `notes` are about no single service."""

    name: str
    services: list[Service]
    inventory: Inventory
    domain: str = ""
    applications: list[Service] = field(default_factory=list)
    stores: list[Store] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)
    problems: list[str] = field(default_factory=list)

    @property
    def active(self) -> dict[str, Service]:
        """Return the services that are neither left out nor replaced, by their names in the file."""
        return {one.key: one for one in self.services if not one.outcome}

    @property
    def previous(self) -> list[dict[str, Any]]:
        """Return the entries of the last deploy."""
        return self.inventory.projects.get(self.name, [])

    @property
    def owner(self) -> Owner:
        """Return what the project owns, also after it was removed."""
        return self.inventory.owners.get(self.name, Owner())

    def had_store(self, kind: str, name: str) -> bool:
        """Return whether a store's data is in the platform: the last deploy replaced it, or did so before a removal."""
        if self.previous:
            return any(one.get("needs", {}).get(kind, {}).get("name") == name for one in self.previous)
        return name in self.owner.names.get(kind, ()) and name not in self.owner.names.get("service", ())
