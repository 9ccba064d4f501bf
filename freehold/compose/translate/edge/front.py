"""Choose the service that users open, in a project without a proxy that says so."""

import re
from collections.abc import Sequence

from freehold.compose.read.project import Project
from freehold.compose.read.service import Service
from freehold.compose.read.texts import slug
from freehold.compose.translate import known_images, ports

# The later its name is in this list, the likelier a service is that one.
NAMES = ("api|backend", "app|server|application", "web|www|webserver|frontend|client|ui", "nginx|proxy|caddy|gateway")
_WORKER = re.compile("work|cron|beat|sched|queue|sidekiq")


def is_private(service: Service, project: Project) -> bool:
    """Return whether a service is a store, or a tool next to the application."""
    is_alone = all(known_images.is_helper(one) or one.is_job for one in project.applications)
    return known_images.is_helper(service) and not (project.domain and is_alone and known_images.is_tool(service))


def choose(project: Project, free: Sequence[Service]) -> Service | None:
    """Return one of the services without routes. Without a domain, it must have a port that is open to everybody."""
    found = [one for one in free if not is_private(one, project)]
    found = [one for one in found if project.domain or is_open(one) or one.previous.get("routes")]
    ranks = {one: _rank(one, found) for one in found}
    found.sort(key=ranks.__getitem__, reverse=True)
    if found and _http(found[0]) and not is_open(found[0]):
        _check_local(found[0], project)
    elif found[1:] and not project.previous and ranks[found[0]][:-1] == ranks[found[1]][:-1]:
        found[0].questions.append(
            f"Is {found[0].key} the service that users open? Otherwise give that one "
            "`x-freehold: {routes: [{path: /}]}`."
        )
    return next(iter(found), None)


def _check_local(service: Service, project: Project) -> None:
    """Let a port on one address of the host become public unasked only if nothing else can be the application."""
    others = [one for one in project.applications if one is not service and _may_be_opened(one, service, project)]
    text = "Compose offers its port only on one address of the host"
    question = [f"Make {service.key} public? {text}."] * (not service.previous.get("routes"))
    if not others and not has_https(service):
        # Next to an open port, such as that of a VPN, this one can be for administrators.
        service.questions += question * any(not port.is_local for port in ports.published(service))
        return
    # Such a file expects a proxy on the host. A rival has a port that the file does not publish.
    is_named = re.fullmatch(f"web|{NAMES[3]}", service.key) or f"-{slug(service.key)}-" in f"-{service.project}-"
    rivals = [one for one in others if "port" in one.entry and not _http(one) and one.key not in service.dependencies]
    if is_named and not rivals and not any(has_https(one) or is_open(one) for one in (service, *others)):
        service.questions += question
        return
    host = f"host: {project.domain}, " * bool(project.domain)
    service.problems.append(
        f"{text}. To make it public, set `x-freehold: {{routes: [{{{host}path: /}}]}}`. Otherwise set that on the "
        "service that users open, and `x-freehold: {routes: []}` here."
    )


def _may_be_opened(service: Service, chosen: Service, project: Project) -> bool:
    """Return whether users may open a service instead of the chosen one."""
    if service.entry["routes"] or "routes" in service.extension.values:
        return bool(service.entry["routes"])
    is_worker = "port" not in service.entry and (_WORKER.search(service.key) or service.source == chosen.source)
    return not (is_worker or service.is_job or is_private(service, project))


def _http(service: Service) -> list[ports.Port]:
    return [port for port in ports.published(service) if port.may_be_http]


def is_open(service: Service) -> bool:
    """Return whether Compose offers one of its ports for HTTP to everybody."""
    return any(not port.is_local for port in _http(service))


def has_https(service: Service) -> bool:
    """Return whether Compose offers its port 443 to everybody."""
    return any("443" in (str(one.number), one.outside) and not one.is_local for one in ports.published(service))


def _is_front(service: Service) -> bool:
    return slug(service.key) == service.project or bool(re.search(rf"(^|[_-])({NAMES[2]})$", service.key))


def _rank(service: Service, others: Sequence[Service]) -> tuple[int, ...]:
    """Return what speaks for a service, the strongest sign first. The last one alone leaves a doubt."""
    named = [index for index, names in enumerate(NAMES, 1) if re.search(rf"(^|[_-])({names})$", service.key)]
    return (
        bool(service.previous.get("routes")),
        bool(_http(service)) or has_https(service),
        not (max(named, default=0) == 1 and any(_is_front(one) and is_open(one) for one in others)),
        is_open(service),
        any(port.outside == "80" and not port.is_local for port in _http(service)),
        not _WORKER.search(service.key),
        not any(service.key in one.dependencies and _http(one) for one in others),
        max(named, default=0),
        "port" in service.entry,
        slug(service.key) in service.project or service.project in service.key,
    )
