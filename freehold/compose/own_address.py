"""Variables with the application's own address. Under Compose that is localhost, and here the name of its route."""

from __future__ import annotations

import re

from freehold.compose import ports
from freehold.compose.filled import Filled
from freehold.compose.project import Project
from freehold.compose.service import Service

NAME = re.compile(
    r"(?i)(SITE|APP|BASE|PUBLIC|ROOT|EXTERNAL|AUTH|FRONTEND|WEBHOOK)_?(UR[LI]|ROOT)$|^url$|ORIGINS?$|(?<!MAIL_)DOMAIN$"
)
ALLOWED = re.compile(r"(?i)ALLOWED_?HOSTS$")
_LOCAL = re.compile(r"(?P<url>https?://)?(localhost|127\.0\.0\.1)(:(?P<port>\d+))?(?P<path>/[^\s,]*)?")


def fill(project: Project) -> None:
    """Point such variables to the routes, and report those that stay."""
    public = {
        port.outside: route["host"]
        for one in project.applications
        for route in one.entry["routes"][:1]
        for port in ports.published(one)
        if re.fullmatch(r"[\w.-]+", str(route.get("host", ""))) and port.number == one.entry.get("port")
    }
    for service in project.applications:
        changed, left = [], []
        for name, value in list(service.environment.items()):
            local = _LOCAL.fullmatch(value) if NAME.search(name) and "INTERNAL" not in name.upper() else None
            if local and local["url"] and (host := public.get(local["port"] or "80")):
                changed += _set(service, name, f"https://{host}{local['path'] or ''}")
            elif ALLOWED.search(name):
                changed += _set(service, name, _with_hosts(value, service))
            elif local and service.entry["routes"]:
                left.append(name)
        if changed and not service.previous:
            service.notes.append(f"These get the host name of the route: {', '.join(changed)}.")
        if left:
            service.notes.append(f"Set these to the address that users open, instead of localhost: {', '.join(left)}.")


def _with_hosts(value: str, service: Service) -> str:
    """Return a list of allowed host names with those of the routes, in its own spelling."""
    allowed = re.findall(r"[\w.*-]+", value)
    hosts = [str(route["host"]).lstrip("*") for route in service.entry["routes"] if route.get("host")]
    if not allowed or "*" in allowed or not re.fullmatch(r"[\w.,:\s*\[\]-]+", value) or value.endswith("]"):
        return value
    missing = [
        host for host in hosts if not any(host == one or f".{host}".endswith(one) * (one[0] == ".") for one in allowed)
    ]
    return (" " if " " in value.strip() and "," not in value else ",").join([value, *dict.fromkeys(missing)])


def _set(service: Service, name: str, value: str) -> list[str]:
    """Set a variable, and return its name if that changes it. One from outside the file stays in the vault."""
    before = service.environment[name]
    if value != before:
        service.environment[name] = Filled(value) if isinstance(before, Filled) else value
    return [name] * (value != before)
