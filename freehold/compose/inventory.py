"""What a plan needs to know about the inventory."""

import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from freehold import paths
from freehold.compose import record
from freehold.connect import playbooks
from freehold.errors import UserError
from freehold.model import deploy_keys, public_names
from freehold.state import secret_versions, service_numbers, specs
from freehold.state.compose_entries import EARLIER_KEYS, KEY

GRANTS = "service_compose_grants"
DEFAULTS = "topology_default_quotas"
QUOTAS = ("swift_default_quota_mb", "rabbitmq_queue_quota_mb", "rabbitmq_max_queues")
POSTGRES = ("topology_postgres_version", "patroni_databases", "topology_application")


@dataclass(frozen=True)
class Inventory:
    """The number of hosts in each group, the entries of all services, and those of each Compose project."""

    groups: Mapping[str, int]
    services: Sequence[Mapping[str, Any]] = ()
    projects: Mapping[str, list[dict[str, Any]]] = field(default_factory=dict)
    owners: Mapping[str, record.Owner] = field(default_factory=dict)
    grants: Sequence[Mapping[str, object]] = ()
    # The host name that users open.
    site: str = ""
    # All services that have run, also removed ones.
    known_names: Collection[str] = ()
    # By service: its secrets in the vault, and the names of those that came from a Compose file.
    secrets: Mapping[str, Mapping[str, str]] = field(default_factory=dict, repr=False)
    secrets_from_files: Mapping[str, Collection[str]] = field(default_factory=dict)
    # The inventory's own folder, and its state folder.
    folders: Collection[Path] = ()
    # What a need can have without a grant, by the key of that grant. It lacks those that have no limit.
    quotas: Mapping[str, int] = field(default_factory=dict)
    # The variables of an edge host that decide which names get a certificate, and the network of replicas.
    edge: Mapping[str, Any] = field(default_factory=dict, repr=False)
    # The projects and services that have a deploy key.
    keyed: Collection[str] = ()
    postgres_version: int = 17
    # The databases and the users of PostgreSQL that are not those of a need.
    platform_names: Collection[str] = ()

    def files_of(self, project: str) -> list[str]:
        """Return the further Compose files of a project's last deploy."""
        return self.owners.get(project, record.Owner()).files

    @classmethod
    def read(cls, name: str) -> Inventory:
        """Return the inventory with this name."""
        file = record.file_of(name)
        record.written(file)  # Ansible would report a damaged file less clearly
        wanted = ("groups", "topology_services", "topology_url", "topology_state_dir", secret_versions.VARIABLE, GRANTS)
        of_edge = (*public_names.VARIABLES, "topology_service_network_prefix")
        hosts = playbooks.variables(
            name,
            "app[0]:postgres[0]:rabbitmq[0]:edge[0]",
            "group_names",
            *dict.fromkeys((*wanted, *QUOTAS, DEFAULTS, *POSTGRES, *of_edge, deploy_keys.VARIABLE, KEY, EARLIER_KEYS)),
        )
        if not (found := _first(hosts, "app")):
            raise UserError(f"inventories/{name} has no host in the group app.")
        grants, stored = found[GRANTS] or [], found[secret_versions.VARIABLE] or {}
        if not isinstance(grants, list) or not all(isinstance(one, dict) and "project" in one for one in grants):
            raise UserError(f"{GRANTS} must be a list such as [{{project: shop, secret: stripe_key}}].")
        keys, _ = deploy_keys.read(found[deploy_keys.VARIABLE] or [])
        record.use_keys(name, [found[KEY], *found[EARLIER_KEYS]])
        return cls(
            groups={group: len(hosts) for group, hosts in found["groups"].items()},
            services=found["topology_services"],
            projects=record.read(file),
            owners=record.owners(file),
            grants=grants,
            site=urlsplit(found["topology_url"]).hostname or "",
            known_names=service_numbers.names(found["topology_state_dir"]) | set(stored),
            secrets={
                service: {name: one.value for name, one in sorted(secret_versions.current(stored, service).items())}
                for service in stored
            },
            secrets_from_files=record.read(file, record.NAMES),
            folders=[Path(one).resolve() for one in (paths.inventory(name), found["topology_state_dir"]) if one],
            quotas=_quotas(_first(hosts, "postgres"), _first(hosts, "rabbitmq")),
            edge={name: value for name, value in _first(hosts, "edge").items() if name in of_edge},
            keyed={name for key in keys for name in key.services or [key.project]},
            postgres_version=int(found["topology_postgres_version"]),
            platform_names=_platform_names(_first(hosts, "postgres") or found),
        )


def _first(hosts: Mapping[str, Mapping[str, Any]], group: str) -> Mapping[str, Any]:
    """Return the variables of a host of a group, or none."""
    return next((one for one in hosts.values() if group in one["group_names"]), {})


def _platform_names(host: Mapping[str, Any]) -> set[str]:
    databases = host["patroni_databases"] or (host["topology_application"] or {}).get("patroni_databases", [])
    listed = {name for one in databases for name in (one["name"], one["owner"], *one.get("users", ()))}
    return listed | {"keycloak", "replicator", "rewind", "prometheus", "public", "none"}


def _quotas(storage: Mapping[str, Any], broker: Mapping[str, Any]) -> dict[str, int]:
    """Return the limits that are set on the hosts with the buckets and with the queues."""
    quotas = {}
    if bucket_mb := _quota(storage, "swift_default_quota_mb"):
        quotas["quota_mb"] = bucket_mb
    if _quota(broker, "rabbitmq_queue_quota_mb"):
        default = specs.read(paths.ROLES / "rabbitmq").defaults["rabbitmq_max_queues"]
        # With 0, the queues of `needs` are the only ones that a service can have.
        quotas["queues"] = whole_number(broker["rabbitmq_max_queues"]) or default
    return quotas


def _quota(host: Mapping[str, Any], name: str) -> int | None:
    """Return a quota of a host, or its default."""
    return whole_number(host[DEFAULTS][name] if host.get(name) == "" else host.get(name))


def whole_number(value: object) -> int | None:
    """Return a value as a number, or None if it is not one of 0 or more. The check of the inventory refuses those."""
    return int(text) if re.fullmatch("[0-9]{1,12}", text := str(value).strip()) else None
