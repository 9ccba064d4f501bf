"""The services that a service reaches by name: those on its networks, and those that `x-freehold.calls` adds."""

from freehold.compose.read.project import Project
from freehold.compose.read.service import Service


def of(service: Service, project: Project) -> dict[str, str]:
    """Return the service behind each host name."""
    reached = [one for one in project.applications if not one.is_job and one.networks & service.networks]
    # If two services have the same alias, a service's own key counts first.
    found = {host: one.name for one in reached for host in one.hosts} | {one.key: one.name for one in reached}
    found.pop("localhost", None)
    for host in service.entry.get("extra_hosts", {}):
        found.pop(host, None)
    is_mapping = isinstance(service.extension.values.get("calls"), dict)
    for host in service.extension.texts("calls"):
        name = service.extension.below("calls").text(host) if is_mapping else host
        found[host] = project.active[name].name if name in project.active else name
    _check_missing(service, project)
    return found


def _check_missing(service: Service, project: Project) -> None:
    """Report variables with the address of a service that does not run."""
    stores = [store.service for store in project.stores]
    for other in (one for one in project.services if one.outcome and one not in stores):
        if names := [name for name, value in service.environment.items() if other.is_named_in(name, value)]:
            service.notes.append(f"{', '.join(names)}: it has the address of {other.key}, which is {other.outcome}.")
