"""Decide what becomes of each service of a Compose file. This changes nothing and connects to nothing."""

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from freehold.compose.check.grants import SAMPLE_SHOP, Reach
from freehold.compose.inventory import Inventory
from freehold.compose.read.document import Document
from freehold.compose.read.fields import Fields
from freehold.compose.read.project import TITLES, Project, Store
from freehold.compose.read.service import Declared, Service
from freehold.compose.read.texts import short_name
from freehold.compose.record import Owner
from freehold.compose.translate import entries, settings
from freehold.model.forms import NAME_PATTERN
from freehold.model.services import text_problems

# The proxies know Keycloak, Grafana and the log search by these names.
PLATFORM_SERVICES = ("identity", "grafana", "logs")
TOP_KEYS = ("services", "name", "volumes", "networks", "secrets", "configs")
LIMITS = {
    "postgres": "It has one database, and its user is no superuser.",
    "valkey": "It refuses commands for administrators, such as CONFIG SET.",
    "rabbitmq": "Clients must use TLS. Durable queues are quorum queues, and have a quota.",
}


@dataclass
class Plan:
    """What a deploy would do. `previous` has the entries of the project's last deploy.

    `grants` has the lines that the inventory lacks, and `owner` what the project owns after the deploy. The user must
    agree to each of the `questions`. `secret_names` has what the vault then has for each service. `noted` has
    what the hosts keep for CI jobs.
    """

    project: str
    services: list[Service]
    previous: list[dict[str, Any]]
    applications: list[Service] = field(default_factory=list)
    replaced: list[Store] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)
    problems: list[str] = field(default_factory=list)
    grants: list[str] = field(default_factory=list)
    owner: Owner = field(default_factory=Owner)
    files: list[str] = field(default_factory=list)
    questions: list[str] = field(default_factory=list)
    secret_names: dict[str, list[str]] = field(default_factory=dict)
    noted: dict[str, str] = field(default_factory=dict)
    has_spare_host: bool = False

    @property
    def is_possible(self) -> bool:
        """Return whether nothing stops the deploy."""
        return not self.problems and not any(one.problems for one in self.services)

    @property
    def removed(self) -> list[str]:
        """Return the services of the last deploy that the file does not have."""
        return sorted({one["name"] for one in self.previous} - {one.name for one in self.applications})

    @property
    def new_stores(self) -> list[Store]:
        """Return the stores that the last deploy did not replace."""
        known = [(kind, need.get("name")) for one in self.previous for kind, need in one.get("needs", {}).items()]
        return [one for one in self.replaced if (one.kind, one.service.name) not in known]


def make(
    document: Document, inventory: Inventory, domain: str = "", declared: Mapping[str, Declared] | None = None
) -> Plan:
    """Return the plan for a file. Raises UserError if a value has the wrong form.

    `declared` has what the image of each service declares, once the images are built.
    """
    name, chosen = document.project, document.choice
    given = Fields(document.content, f"{chosen.files[0].name}: ").below("services")
    services = [Service(key, short_name(name, key), given.below(key), document, name) for key in given.values]
    project = Project(name, services, inventory, domain or inventory.owners.get(name, Owner()).domain)
    plan = Plan(name, services, [], notes=[*chosen.notes], problems=[*chosen.problems], files=chosen.names)
    if document.boundary.has_refused:  # without the services, it cannot tell what is removed
        _check_reach(plan, document, inventory)
        return plan
    _prepare(project, document, declared or {})
    entries.fill(project)
    plan.previous, plan.applications, plan.replaced = project.previous, project.applications, project.stores
    plan.has_spare_host = inventory.groups.get("app", 0) > 1
    plan.problems += project.problems
    plan.notes += project.notes
    for one in plan.applications:
        one.problems += [f"{text}." for text in text_problems(one.entry)]
    _check_clashes(plan, inventory)
    _check_reach(plan, document, inventory)
    needs = [one.entry.get("needs", {}).get("postgres", {}) for one in plan.applications]
    databases = {str(need["name"]): str(need["database"]) for need in needs if {"name", "database"} <= need.keys()}
    plan.owner = replace(plan.owner, domain=project.domain, databases=project.owner.databases | databases)
    _check_volumes(plan)
    _check_file(plan, document)
    plan.questions += chosen.questions + _questions(plan)
    return plan


def _prepare(project: Project, document: Document, declared: Mapping[str, Declared]) -> None:
    """Leave out the services that Compose would not start, and give the others what is known of them."""
    profiles = {one.strip() for one in document.parser.setting("COMPOSE_PROFILES").split(",")}
    for one in project.services:
        own = one.fields.texts("profiles")
        if one.extension.flag("skip"):
            one.outcome = "left out by x-freehold"
        elif own and not profiles & {"*", *own}:
            one.outcome = f"left out, because COMPOSE_PROFILES has none of: {', '.join(own)}"
    active = project.active
    for one in active.values():
        one.name = one.extension.text("name") or one.name
        one.previous = next((entry for entry in project.previous if entry["name"] == one.name), {})
        one.declared = declared.get(one.key)
        for key in (key for key in one.dependencies if key not in active):
            if key not in document.content["services"]:
                one.problems.append(f"depends_on: the file has no service {key}. Correct the name.")
            elif one.fields.below("depends_on").below(key).flag("required", default=True):
                one.notes.append(f"depends_on: it runs without {key}, which is left out.")


def _questions(plan: Plan) -> list[str]:
    replaced = [
        f"Give {one.service.key} failover and backups, with the platform's {TITLES[one.kind]}? It starts empty. "
        f"{LIMITS[one.kind]} To keep the container, set `x-freehold: {{replace: false}}`."
        for one in plan.new_stores
    ]
    replaced += [
        f"Start {one.service.key} empty, without the data of its container? Its volume stays."
        for one in plan.new_stores
        if one.service.previous
    ]
    # A store of the platform that becomes a container.
    needs = {need.get("name") for one in plan.previous for need in one.get("needs", {}).values()}
    emptied = [
        f"Run {one.key} as a container, without the data that it has in the platform's store?"
        for one in plan.applications
        if one.name in needs and not one.previous
    ]
    asking = (*plan.applications, *(store.service for store in plan.replaced))
    own = dict.fromkeys(question for one in asking for question in one.questions)
    return [
        *replaced,
        *emptied,
        *own,
        *(f"Stop and remove {name}? The data of its needs stays." for name in plan.removed),
    ]


def _route(route: Mapping[str, Any]) -> tuple[str, ...]:
    return tuple(str(route.get(key, "")) for key in ("host", "path", "end", "method"))


def _check_clashes(plan: Plan, inventory: Inventory) -> None:
    """Report names, routes and databases that two services would share."""
    own = {one["name"] for one in plan.previous}
    others = [one for one in inventory.services if one["name"] not in own]
    names = {one["name"] for one in others} | set(PLATFORM_SERVICES)
    routes = {_route(route): one["name"] for one in others for route in one["routes"]}
    for one in (*plan.applications, *(store.service for store in plan.replaced)):
        if one.name in names or not re.fullmatch(NAME_PATTERN, one.name):
            one.problems.append(
                f"The name {one.name} is taken or invalid. Set `x-freehold: {{name: NAME}}`, with at most 40 lowercase "
                "letters, digits and hyphens."
            )
        names.add(one.name)
        for route in one.entry.get("routes", []):
            if (owner := routes.setdefault(_route(route), one.name)) != one.name:
                one.problems.append(_taken(route, owner))


def _taken(route: Mapping[str, Any], owner: str) -> str:
    other = "`--domain app.example.com`" if not route.get("host") else "another domain"
    return (
        f"ports: {owner} has the route {route.get('host', '')}{route['path']} already ({SAMPLE_SHOP}). Give {other}, "
        "or set `x-freehold.routes`."
    )


def _check_reach(plan: Plan, document: Document, inventory: Inventory) -> None:
    """Report what is outside the project and not granted, and find the secrets that the services already have."""
    reach = Reach(document, inventory, [one.name for one in plan.applications])
    plan.problems += reach.file_problems()
    for one in plan.services:
        one.problems += reach.problems(one)
        by_file = {*inventory.secrets_from_files.get(one.name, ()), *settings.variables(one.entry)}
        one.other_secrets = [name for name in inventory.secrets.get(one.name, ()) if name not in by_file]
    plan.secret_names = {name: [*found] for name, found in inventory.secrets.items()}
    plan.secret_names |= {one.name: one.other_secrets for one in plan.applications}
    plan.grants, plan.owner = reach.missing, reach.owner()
    if plan.previous and plan.project not in inventory.owners:
        plan.notes.append(
            f"It takes over {', '.join(one['name'] for one in plan.previous)} with their data and secrets, and records "
            f"{plan.owner.source} as the source of the project. Check that this is the same application."
        )


def _left_volumes(plan: Plan) -> list[str]:
    """Return the volumes of the last deploy that no service mounts."""

    def names(found: Iterable[Mapping[str, Any]]) -> set[str]:
        return {item.partition(":")[0] for one in found for item in one.get("volumes", [])}

    return sorted(names(plan.previous) - names(one.entry for one in plan.applications))


def _check_volumes(plan: Plan) -> None:
    """Ask about the volumes of the last deploy that no service mounts."""
    if left := _left_volumes(plan):
        plan.questions.append(f"Run without the volume {', '.join(left)}, which no service mounts? Its files stay.")


def _check_file(plan: Plan, document: Document) -> None:
    for key in document.content:
        if key not in TOP_KEYS and not key.startswith("x-"):
            plan.problems.append(f"{key}: not supported at the top of the file. Put everything below `services`.")
    if "x-freehold" in document.content:
        plan.notes.append("x-freehold: it has no effect at the top of the file. Put its keys below a service.")
    if not plan.applications and not plan.previous:
        plan.problems.append("The file has no application to deploy. Check `profiles` and `x-freehold`.")
    if unset := sorted(document.parser.unset):
        plan.notes.append(f"Empty, because neither .env nor your shell sets them: {', '.join(unset)}.")
    if from_shell := sorted(document.parser.named & document.parser.shell.keys()):
        plan.notes.append(f"It reads these variables of your shell: {', '.join(from_shell)}.")
