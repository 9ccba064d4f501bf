"""Plan a project from texts, as a new one or after a deploy."""

import re
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from freehold.compose import report
from freehold.compose.inventory import Inventory
from freehold.compose.plan import Plan, make
from freehold.compose.read import document
from freehold.compose.read.service import Declared
from freehold.model.services import read_services

HOSTS = Inventory({"app": 3, "volumes": 1, "other": 1})
DOMAIN = "shop.example.com"


@dataclass
class Shop:
    """The project shop in a folder, and the inventory that it is deployed to."""

    folder: Path
    inventory: Inventory = HOSTS
    declared: dict[str, Declared] = field(default_factory=dict)

    def write(self, files: Mapping[str, str | bytes]) -> None:
        """Add files to the project."""
        for name, text in files.items():
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / name).write_bytes(text.encode() if isinstance(text, str) else text)

    def plan(self, services: str, top: str = "", domain: str = "") -> Plan:
        """Return the plan for these services, which are the inside of a mapping."""
        self.write({"compose.yaml": f"name: shop\nservices: {{{services}}}\n{top}"})
        files = document.read([self.folder], {"TOKEN": "hunter2"}, self.inventory)
        plan = make(files, self.inventory, domain, self.declared)
        assert "hunter2" not in report.text(plan)
        assert all(len(line) <= report.WIDTH or line in plan.grants for line in report.wrapped(plan).splitlines())
        return plan

    def entries(self, services: str, top: str = "", domain: str = "") -> dict[str, dict[str, Any]]:
        """Return the entries of a plan that nothing stops."""
        return entries(self.plan(services, top, domain))

    def deploy(self, plan: Plan) -> None:
        """Record a plan, as a deploy does."""
        found = list(entries(plan).values())
        others = [one for one in self.inventory.services if one not in plan.previous]
        self.inventory = replace(
            self.inventory, services=[*others, *found], projects={"shop": found}, owners={"shop": plan.owner}
        )


def entries(plan: Plan) -> dict[str, dict[str, Any]]:
    """Return the entries by the names in the file. Each must be valid."""
    assert plan.is_possible, report.text(plan)
    assert not read_services(one.entry | {"image": "a"} for one in plan.applications)[1]
    return {one.key: one.entry for one in plan.applications}


def said(plan: Plan, kind: str) -> str:
    """Return the lines of a kind: STOP, question or note."""
    return "\n".join(re.findall(rf"(?m)^  {kind} +(.*)", report.text(plan)))


def routes(plan: Plan) -> list[str]:
    """Return each route with its service and its port."""
    return sorted(
        f"{route.get('host', '')}{route['path']} {key}:{route.get('port', entry['port'])}"
        for key, entry in entries(plan).items()
        for route in entry["routes"]
    )
