"""The hosts and the services of an inventory, without secrets. Ansible runs only if the inventory has changed."""

import os
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from freehold.connect import ssh
from freehold.connect.playbooks import InventoryError
from freehold.errors import WrongValueError
from freehold.inventory import inventory_cache
from freehold.inventory.inventory_cache import Part, Variables, on_first
from freehold.lab.state import DOCUMENTATION_PREFIX, missing
from freehold.model.components import ports_in_use
from freehold.model.services import without_texts
from freehold.model.volumes import mounts
from freehold.upgrade import removed_names


@dataclass(frozen=True)
class Host:
    """A host. Other hosts reach it at `address`. `log_in` opens a connection of its own."""

    address: str
    zone: str
    groups: list[str]
    log_in: list[str]


@dataclass(frozen=True)
class Platform:
    """What no deploy changes. `hosts` are in the order of their names, and `log_hosts` run VictoriaLogs.

    `missing_lab` is the name of the hosts' lab while it does not exist.
    """

    hosts: dict[str, Host]
    ports: dict[str, int]
    vip: str
    url: str
    domain: str
    log_hosts: list[str]
    state_dir: str
    missing_lab: str = ""

    @classmethod
    def of(cls, facts: dict[str, Any]) -> Platform:
        """Return the platform with these facts of PLATFORM."""
        typed: dict[str, Any] = {**facts, "hosts": {name: Host(**host) for name, host in facts["hosts"].items()}}
        return cls(**typed)

    @property
    def state(self) -> Path:
        """Return the state folder."""
        return Path(self.state_dir)

    def group(self, name: str) -> list[str]:
        """Return the hosts of a group, or the host with this name. The list is empty if there is neither."""
        return [host for host, one in self.hosts.items() if name in ("all", host, *one.groups)]

    def log_ins(self, group: str = "all") -> dict[str, list[str]]:
        """Return the log-in for each host of a group. All commands share one connection to a host."""
        return {host: ssh.shared(log_in) for host, log_in in self.own_log_ins(group).items()}

    def own_log_ins(self, group: str = "all") -> dict[str, list[str]]:
        """Return log-ins that are not shared, so that a session or long work outlasts a short break of the network."""
        if self.missing_lab:
            raise missing(self.missing_lab)
        return {host: self.hosts[host].log_in for host in self.group(group)}


@dataclass(frozen=True)
class Service:
    """What commands need of an entry of `topology_services`. The hosts know its image.

    `project` is its Compose project, if it has one. `hosts` is a group. `addresses` are where users reach it.
    """

    name: str
    project: str
    number: int
    hosts: str
    addresses: list[str]
    replicas: int
    is_scaled: bool
    is_singleton: bool
    is_job: bool
    is_task: bool
    needs: dict[str, Any]
    volumes: list[str]
    schedules: list[str]

    @classmethod
    def all_of(cls, facts: list[dict[str, Any]]) -> dict[str, Service]:
        """Return the services with these facts of SERVICES, by name."""
        return {one["name"]: cls(**one) for one in facts}


def platform(inventory: str) -> Platform:
    """Return the hosts of an inventory, and what they share. Raises InventoryError if it cannot be read."""
    return Platform.of(*inventory_cache.read(inventory, PLATFORM))


def services(inventory: str) -> dict[str, Service]:
    """Return the services of an inventory by name. Raises InventoryError if it cannot be read."""
    # With the platform, which the caller needs next: one playbook evaluates both.
    facts, _ = inventory_cache.read(inventory, SERVICES, PLATFORM)
    return Service.all_of(facts)


def service(inventory: str, name: str) -> Service:
    """Return the service that the user named."""
    if name not in (known := services(inventory)):
        raise WrongValueError("service", f"must be one of {', '.join(known)} (it is {name})")
    return known[name]


def _platform(hosts: Variables) -> dict[str, Any]:
    first = next(iter(hosts.values()))
    if steps := removed_names.problems({group for one in hosts.values() for group in one["group_names"]}):
        raise InventoryError("\n".join(steps))
    try:
        ports = ports_in_use(first["topology_ports"])
    except ValueError as error:
        raise InventoryError(str(error)) from None
    found = Platform(
        hosts={
            name: Host(str(one["address"]), str(one["zone"]), one["group_names"], ssh.log_in(name, one))
            for name, one in sorted(hosts.items())
        },
        ports=ports,
        vip=first["topology_vip"],
        url=first["topology_url"],
        domain=first["topology_domain"],
        log_hosts=first["topology_logs_hosts"] or [],
        state_dir=first["topology_state_dir"] and os.path.normpath(first["topology_state_dir"]),
        missing_lab=first["lab_name"] if str(first["address"]).startswith(f"{DOCUMENTATION_PREFIX}.") else "",
    )
    return asdict(found)


def _services(hosts: Variables) -> list[dict[str, Any]]:
    first = next((one for one in hosts.values() if one["resolved_services"]), None)
    if first is None:
        return []
    projects = {name: project for project, names in first["resolved_projects"] for name in names}
    found = (
        Service(
            name=entry["name"],
            project=projects.get(entry["name"], ""),
            number=entry["number"],
            hosts=entry["hosts"],
            addresses=_addresses(entry, first["topology_url"]),
            replicas=entry["replicas"],
            is_scaled=bool(entry["scaling"]),
            is_singleton=entry["singleton"],
            is_job=bool(entry.get("is_job")),
            is_task=bool(entry["task"]),
            needs=without_texts(entry["needs"]),
            volumes=list(dict.fromkeys(one.name for one in mounts(entry["volumes"]))),
            schedules=[one["name"] for one in entry["schedules"]],
        )
        for entry in first["resolved_services"]
    )
    return [asdict(one) for one in found]


def _addresses(entry: dict[str, Any], url: str) -> list[str]:
    """Return a URL for each host name of the routes, with its shortest path, or the published port."""
    paths: dict[str, str] = {}
    for route in sorted(entry["routes"], key=lambda one: len(one["path"])):
        paths.setdefault(f"https://{route['host']}" if route.get("host") else url, route["path"])
    found = [site + path.removesuffix("/") for site, path in paths.items()]
    if isinstance(published := entry.get("publish"), dict) and "port" in published:
        found.append(f"{urlsplit(url).hostname}:{published['port']}")
    return found


PLATFORM = Part(
    "platform",
    (
        *("address", "zone", "group_names", "lab_name", *ssh.VARIABLES),
        *("topology_ports", "topology_vip", "topology_url", "topology_domain", "topology_logs_hosts"),
    ),
    _platform,
)
SERVICES = Part(
    "services",
    ("resolved_services", "resolved_projects", "topology_url"),
    _services,
    given={
        "resolved_services": on_first("app", "topology_services"),
        "resolved_projects": "{{ topology_compose_services | zip(topology_compose_services.values()"
        " | map('map', attribute='name')) }}",
    },
    has_services=True,
)
