"""Decide which services get requests from the edge. Only the application itself becomes public unasked."""

from __future__ import annotations

import re
from collections.abc import Collection, Sequence
from typing import Any

from freehold.compose import extension, known_images, ports
from freehold.compose.project import Project
from freehold.compose.proxies import Proxied
from freehold.compose.service import Service

ROUTE = {"path": "/", "profile": "standard"}
DOMAIN = "`--domain app.example.com`"
# The later its name is in this list, the likelier a service is the one that users open.
FRONT = ("api|backend", "app|server|application", "web|www|webserver|frontend|client|ui", "nginx|proxy|caddy|gateway")
OWN_ADDRESS = (
    r"(?i)(SITE|APP|BASE|PUBLIC|ROOT|EXTERNAL|AUTH|FRONTEND)_?(URL|ROOT|HOST)$|^url$|(ALLOWED_HOSTS|ORIGINS?)$|"
    r"(?<!MAIL_)DOMAIN$"
)
LOCAL_NAME = r"(https?://)?([\w.-]+\.)?(localhost|127\.0\.0\.1)(:\d+)?/?$"
_PLACEHOLDER = re.compile(r"(.*\.)?(localhost|local|test|localtest\.me)|[^.]*")


def fill(project: Project, proxied: Sequence[Proxied]) -> None:
    """Give each application its `routes`."""
    for one in project.applications:
        given = [extension.typed(route.values) for route in one.extension.each("routes")]
        one.entry["routes"] = [_route(project.domain) | route for route in given]
    free = [one for one in project.applications if "routes" not in one.extension.values and not one.is_job]
    free = [one for one in free if one.extension.text("kind") in ("", "web")]
    _of_proxy(project, [one for one in proxied if one.service in free])
    routes = [route for one in project.applications for route in one.entry["routes"]]
    has_front = any(route["path"] == "/" for route in routes) or (routes and not project.domain)
    if not has_front and (front := _front(project, [one for one in free if not one.entry["routes"]])):
        front.entry["routes"] = [_route(project.domain)]
    elif project.domain and not routes and not any(one.problems for one in project.services):
        project.problems.append(
            f"No service is known to answer HTTP for {project.domain}. Give one `ports`, or `x-freehold: "
            "{port: NUMBER, routes: [{path: /}]}`."
        )
    for one in project.applications:
        _check(one, project)


def _route(host: str) -> dict[str, Any]:
    return ({"host": host} if host else {}) | ROUTE


def _of_proxy(project: Project, proxied: Sequence[Proxied]) -> None:
    """Add the routes of a proxy. Its host names move below the domain, unless they are there already."""
    hosts = {one.rule.host.lower() for one in proxied} - {""}
    shared = _common_end(hosts)
    is_moved = project.domain and shared and not any(f".{host}".endswith(f".{project.domain}") for host in hosts)
    obstacles = {(one.rule.host, one.rule.path): one.rule.obstacle for one in proxied if one.rule.obstacle}
    for one in proxied:
        service, rule, host = one.service, one.rule, one.rule.host.lower()
        host = host.removesuffix(shared) + project.domain if is_moved else host or project.domain
        route = _route("" if _PLACEHOLDER.fullmatch(host) and len(hosts) == 1 else host) | {"path": rule.path}
        if _is_private(service, project):
            service.notes.append(
                f"It is a tool, so it gets no route. To make it public, set {_line(project, service)}."
            )
        elif obstacle := obstacles.get((rule.host, rule.path)):
            service.problems.append(
                f"Its proxy uses `{obstacle}` for {rule.path}, and the edge does not. To publish it without that, set "
                f"{_line(project, service)}. To keep it private, set `x-freehold: {{routes: []}}`."
            )
        elif _PLACEHOLDER.fullmatch(route.get("host", ".")):
            project.problems.append(f"The proxy's host names are only for this machine. Give {DOMAIN}.")
        elif not any(route.items() <= other.items() for other in service.entry["routes"]):
            if (
                rule.port
                and not service.entry["routes"]
                and rule.port != service.entry.get("port")
                and not service.extension.text("port")
            ):
                service.entry |= {"port": rule.port}
                service.entry.pop("health", None)
            service.entry["routes"].append(
                route
                | (
                    {"port": rule.port}
                    if rule.port not in (0, service.entry.get("port")) and service.entry["routes"]
                    else {}
                )
            )


def _common_end(hosts: Collection[str]) -> str:
    """Return the longest domain that has all these host names."""
    labels = min(hosts, default="").split(".")
    ends = (".".join(labels[index:]) for index in range(len(labels)))
    return next((end for end in ends if all(f".{host}".endswith(f".{end}") for host in hosts)), "")


def _is_private(service: Service, project: Project) -> bool:
    """Return whether a service is a store or a tool next to the application."""

    def is_helper(one: Service) -> bool:
        return known_images.is_tool(one) or bool(known_images.store_port(one))

    return is_helper(service) and not (
        project.domain
        and all(is_helper(one) or one.is_job for one in project.applications)
        and known_images.is_tool(service)
    )


def _front(project: Project, free: Sequence[Service]) -> Service | None:
    """Return the service that users open. Without a domain, it must have a port that is open to all addresses."""

    def rank(one: Service) -> tuple[object, ...]:
        published = [port for port in ports.published(one) if port.may_be_http]
        called = any(one.key in other.dependencies and ports.published(other) for other in free)
        named = max(
            (index for index, names in enumerate(FRONT) if re.search(rf"(^|[_-])({names})$", one.key)), default=-1
        )
        is_public, has_80 = (
            any(not port.is_local for port in published),
            any(port.outside == "80" for port in published),
        )
        is_worker = re.search("work|cron|beat|sched|queue|sidekiq", one.key)
        return (
            bool(one.previous.get("routes")),
            bool(published),
            has_80,
            is_public,
            not is_worker,
            not called,
            named,
            "port" in one.entry,
        )

    found = [one for one in free if not _is_private(one, project)]
    if not project.domain:
        found = [
            one
            for one in found
            if any(port.may_be_http and not port.is_local for port in ports.published(one))
            or one.previous.get("routes")
        ]
    return max(found, key=rank, default=None)


def _line(project: Project, service: Service) -> str:
    return f"`x-freehold: {{routes: [{{host: {service.key.replace('_', '-')}.{project.domain or 'example.com'}}}]}}`"


def _check(service: Service, project: Project) -> None:
    """Complete the port of a service with routes, and report the published ports that get no route."""
    entry, published = service.entry, ports.published(service)
    if entry["routes"] and "port" not in entry:
        # Until the image is built, the plan checks the entry with the port of the last deploy, or a usual one.
        entry["port"] = ports.of_image(service) if service.declared else service.previous.get("port", 80)
        service.has_port_of_image = not service.declared
        if not entry["port"]:
            service.problems.append("ports: neither the file nor the image has one. Set `x-freehold: {port: NUMBER}`.")
    if entry["routes"]:
        local = [
            name
            for name, value in service.environment.items()
            if re.search(OWN_ADDRESS, name) and re.match(LOCAL_NAME, value)
        ]
        if local:
            service.notes.append(f"Set these to the address that users open, instead of localhost: {', '.join(local)}.")
    if entry["routes"] and known_images.is_tool(service) and project.stores and not service.previous.get("routes"):
        service.questions.append(f"Make {service.key} public? The platform's stores accept any password from it.")
    if service.extension.values.keys() & {"publish", "routes"} or service.previous or known_images.store_port(service):
        return
    routed = {entry.get("port"), *(route.get("port") for route in entry["routes"])} if entry["routes"] else ()
    closed = [one for one in published if one.number not in (*routed, 443, 8443, 9443)]
    if http := ", ".join(dict.fromkeys(str(one) for one in closed if one.may_be_http)):
        has_front = any(one.entry["routes"] for one in project.applications)
        how = f"set {_line(project, service)}" if has_front or _is_private(service, project) else f"give {DOMAIN}"
        how = "add a route with `port` to `x-freehold.routes`" if entry["routes"] else how
        service.notes.append(f"ports: only the project reaches {http}. To make it public, {how}.")
    if others := ", ".join(dict.fromkeys(str(one) for one in closed if not one.may_be_http)):
        service.notes.append(f"ports: {others} is not public, because a route takes only HTTP (docs/how-to/tcp.md).")
