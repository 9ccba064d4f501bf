"""Give each service the entry with which it runs as under `docker compose up`."""

import math
import re
from typing import Any

from freehold.compose.read.project import Project
from freehold.compose.read.service import Service
from freehold.compose.translate import (
    calls,
    checks,
    egress,
    extension,
    image_source,
    jobs,
    keys,
    known_images,
    ports,
    program_keys,
    settings,
    stores,
    volumes,
)
from freehold.compose.translate.edge import proxies, proxy_files, web
from freehold.model.services import MAX_REPLICAS

# Compose waits without a limit, and a first start often migrates a database.
MIN_START_SECONDS = 300
# Docker's defaults for a health check.
CHECK_SECONDS, CHECKS = 30, 3


def fill(project: Project) -> None:
    """Give the project its applications and stores."""
    for one in project.active.values():
        one.outcome = known_images.needless(one) if program_keys.count(one) else "left out, because it has 0 replicas"
    proxied = proxies.replace(project)
    stores.replace(project)
    project.applications = list(project.active.values())
    for one in project.applications:
        one.source = image_source.source_of(one, project.services)
        one.entry |= {"name": one.name, "deploy_on_change": True, "confinement": "standard", "memory_mb": 0, "cpus": 0}
        one.entry |= program_keys.commands_and_limits(one) | keys.of_container(one) | ports.keys(one)
        keys.report(one)
    jobs.find(project, {one.service for one in proxied})
    volumes.fill(project)
    web.fill(project, proxied)
    checks.fill(project)
    for one, after in jobs.order(project).items():
        _complete(one, project, after)


def _complete(service: Service, project: Project, after: list[str]) -> None:
    used = stores.connect(service, project)
    optional = {
        "needs": extension.needs(service, used),
        "aliases": {store.kind: store.service.hosts for store in used if store.kind != "rabbitmq"},
        "calls": calls.of(service, project),
        "after": after,
        # The project's own code is rolled back as it is with the platform's database. Other programs may not cope.
        "take_back": bool(service.entry.get("volumes") and service.source.context and not _is_store(service)),
        "settings": settings.split(service, project.inventory),
    }
    service.entry |= {key: value for key, value in optional.items() if value}
    service.entry["egress"] = egress.of(service, project.services)
    if not service.is_job:
        service.entry |= _replicas(service, project) | {"start_seconds": _start_seconds(service)}
    routes = service.entry["routes"]  # web.py has completed those of `x-freehold`
    extension.apply(service)
    service.entry["routes"] = routes


def _is_store(service: Service) -> bool:
    """Return whether a built image is, or starts from, that of a store."""
    bases = proxy_files.bases(service)
    return bool(known_images.store_port(service)) or any(
        re.fullmatch("|".join(known_images.STORES), one) for one in bases
    )


def _replicas(service: Service, project: Project) -> dict[str, Any]:
    """Return how often it runs. Compose counts all replicas, and an entry those of each host."""
    group = service.extension.text("hosts") or service.entry.get("hosts") or "app"
    has_volumes, wanted = bool(service.entry.get("volumes")), program_keys.count(service)
    if not (hosts := 1 if has_volumes else project.inventory.groups.get(group)):
        raise service.extension.wrong("hosts", f"a group of the inventory with hosts (it is {group})")
    is_global = service.fields.below("deploy").text("mode") == "global"
    if is_global or service.extension.values.keys() & {"replicas", "scaling", "singleton"}:
        return {"replicas": 1}
    if wanted == 1 and not has_volumes:
        if service.entry["routes"] and not service.previous.get("singleton"):
            service.notes.append(
                "It runs once, and pauses while another host takes over. For failover without a pause, set "
                f"`deploy: {{replicas: {max(hosts, 2)}}}`."
            )
        return {"singleton": True}
    each = math.ceil(wanted / hosts)
    if each > MAX_REPLICAS:
        service.problems.append(f"deploy.replicas must be at most {MAX_REPLICAS * hosts} (it is {wanted}).")
    elif each * hosts != wanted:
        service.notes.append(
            f"It runs {each * hosts} times instead of {wanted}, because all hosts run the same number."
        )
    return {"replicas": each}


def _start_seconds(service: Service) -> int:
    """Return the time after which Compose would call a container unhealthy that never passed its check."""
    check = service.fields.below("healthcheck")
    checks = (check.seconds("interval") or CHECK_SECONDS) * int(check.number("retries") or CHECKS)
    return max(MIN_START_SECONDS, check.seconds("start_period") + min(checks, MIN_START_SECONDS))
