"""Give services their routes. Only the application itself becomes public unasked."""

import re
from collections.abc import Collection, Mapping, Sequence
from typing import Any

import yaml

from freehold.compose.check.routes import match
from freehold.compose.read.project import BY_EDGE, Project
from freehold.compose.read.service import Service
from freehold.compose.read.texts import slug
from freehold.compose.translate import extension, known_images, ports
from freehold.compose.translate.edge import client_address, front, own_address, proxies, proxy_files
from freehold.compose.translate.edge.routing import Rule
from freehold.model.public_names import missing_certificate

ROUTE = {"path": "/", "profile": "standard"}
DOMAIN = "`--domain app.example.com`"
_OF_THIS_MACHINE = re.compile(r"(.*\.)?(localhost|local|test|localtest\.me)|[^.]*")
_TOOL = "It is a tool or a store, which may have no login, so it gets no route."
_OR_PRIVATE = "To keep it private, set `x-freehold: {routes: []}`."


def fill(project: Project, proxied: Sequence[Rule]) -> None:
    """Give each application its `routes`."""
    for one in project.applications:
        one.entry["routes"] = [
            _route(project.domain) | extension.typed(route.values) for route in one.extension.each("routes")
        ]
    free = [one for one in project.applications if "routes" not in one.extension.values and not one.is_job]
    free = [one for one in free if one.extension.text("kind") in ("", "web")]
    moved = _of_proxy(project, proxied, free)
    routes = [route for one in project.applications for route in one.entry["routes"]]
    behind = [one.service for one in proxied if not front.is_private(one.service, project)]
    # A proxy decides alone what is public.
    has_front = any(one.entry["routes"] or one.problems for one in behind)
    if project.domain:
        has_front |= any((route["host"], route["path"]) == (project.domain, "/") for route in routes)
    else:
        has_front |= bool(routes)
    others = [one for one in free if not one.entry["routes"] and (not routes or ports.published(one))]
    if behind or any(one.outcome in (BY_EDGE, proxies.UNKNOWN) for one in project.services):
        others = [one for one in others if front.is_open(one)]
    if not has_front and (chosen := front.choose(project, others)):
        chosen.entry["routes"] = [_route(project.domain)]
    _check_lost(project, free)
    is_stopped = any(one.problems for one in project.services)
    if project.domain and not is_stopped and not any(one.entry["routes"] for one in project.applications):
        project.problems.append(
            f"No service is known to answer HTTP for {project.domain}. Give one `ports`, or `x-freehold: "
            "{port: NUMBER, routes: [{path: /}]}`."
        )
    for one in project.applications:
        if one.entry["routes"]:
            _complete(one, project)
        if not (one.previous or one.extension.values.keys() & {"publish", "routes"} or known_images.store_port(one)):
            _report_closed(one, project)
    own_address.fill(project, moved)


def _route(host: str) -> dict[str, Any]:
    return ({"host": host} if host else {}) | ROUTE


def _of_proxy(project: Project, proxied: Sequence[Rule], free: Sequence[Service]) -> dict[str, str]:
    """Add the routes of a proxy. Its host names move below the domain, if they are elsewhere. Return the new names."""
    # Beside a public name, one such as localhost is only for tests.
    named = {
        one.service for one in proxied if re.search(r"\.[a-z]", one.host) and not _OF_THIS_MACHINE.fullmatch(one.host)
    }
    proxied = [one for one in proxied if not (one.service in named and re.fullmatch("localhost|[0-9.]+", one.host))]
    hosts = {one.host for one in proxied if not front.is_private(one.service, project)} - {""}
    shared = _common_end(hosts)
    is_moved = project.domain and shared and not any(f".{host}".endswith(f".{project.domain}") for host in hosts)
    moved = {host: host.removesuffix(shared) + project.domain for host in hosts if is_moved}
    for service in (one for one in free if any(rule.service is one for rule in proxied)):
        rules = [one for one in proxied if one.service is service and not one.is_private]
        if front.is_private(service, project):
            service.notes.append(_TOOL)
            continue
        entry: dict[str, Any] = {"routes": []} | {
            key: service.entry[key] for key in ("port", "health") if key in service.entry
        }
        for rule in rules:
            host = moved.get(rule.host, rule.host) or project.domain
            if (is_local := _OF_THIS_MACHINE.fullmatch(host)) and len(hosts) > 1:
                text = f"The proxy's route {host}{rule.path} is only for this machine, so it is left out."
                project.notes += [text] * bool(project.domain)
                project.problems += [f"{text} Give {DOMAIN}."] * (not project.domain)
            else:
                route = (
                    _route("" if is_local else host) | {"path": rule.path} | ({"exact": True} if rule.is_exact else {})
                )
                _add(entry, route, rule.port, is_fixed=bool(service.extension.text("port")))
        if unknown := [name for one in rules for name in one.unknown]:
            is_guess = service.previous.get("routes") and not any(one.host or one.port for one in rules)
            service.problems.append(
                f"{proxies.reason(unknown)}, and the edge would only route. To make it public like that, set "
                f"{_confirming(service.previous if is_guess else entry)}. {_OR_PRIVATE}"
            )
        elif rules:
            service.entry.pop("health", None)
            service.entry |= entry
        else:
            service.notes.append("Its proxy does not offer it to everybody, so it gets no route from that.")
    served = {route.get("host") for one in project.applications for route in one.entry["routes"]}
    return {old: new for old, new in moved.items() if new in served}


def _add(entry: dict[str, Any], route: dict[str, Any], port: int, *, is_fixed: bool) -> None:
    """Add a route once. The port of the first one is that of the service, unless the file sets that."""
    if port and port != entry.get("port") and not entry["routes"] and not is_fixed:
        entry["port"] = port
        entry.pop("health", None)
    if not any(match(route) == match(other) for other in entry["routes"]):
        entry["routes"].append(route | ({"port": port} if port not in (0, entry.get("port")) else {}))


def _confirming(entry: Mapping[str, Any]) -> str:
    """Return the line that gives a service the port and the routes of an entry."""
    found = [{key: value for key, value in route.items() if key != "profile"} for route in entry["routes"]]
    keys = ({"port": entry["port"]} if "port" in entry else {}) | {"routes": found}
    return f"`x-freehold: {yaml.safe_dump(keys, default_flow_style=True, sort_keys=False, width=10**6).strip()}`"


def _check_lost(project: Project, free: Sequence[Service]) -> None:
    """Stop if a deployed service would lose all its routes or the domain, and no other service gets them."""
    now = [match(route) for one in project.applications for route in one.entry["routes"]]
    is_served = any(one[0] == project.domain for one in now)
    for one in (one for one in free if not one.problems):
        lost = [found for route in one.previous.get("routes", []) if (found := match(route)) not in now]
        if lost and (not one.entry["routes"] or (not is_served and any(each[0] == project.domain for each in lost))):
            one.problems.append(
                f"It would lose its route {''.join(lost[0][:2])}, which the file does not make public. To keep it, set "
                f"{_confirming(one.previous)}. {_OR_PRIVATE}"
            )


def _common_end(hosts: Collection[str]) -> str:
    """Return the longest domain that has all these host names."""
    labels = min(hosts, default="").split(".")
    ends = (".".join(labels[index:]) for index in range(len(labels)))
    return next((end for end in ends if all(f".{host}".endswith(f".{end}") for host in hosts)), "")


def _line(project: Project, service: Service) -> str:
    return f"`x-freehold: {{routes: [{{host: {slug(service.key)}.{project.domain or 'example.com'}}}]}}`"


def _complete(service: Service, project: Project) -> None:
    """Give a service with routes its port, and report what the user must know of them."""
    entry = service.entry
    if "port" not in entry:
        # Until the image is built, the plan checks the entry with the port of the last deploy, or a usual one.
        entry["port"] = ports.of_image(service) if service.declared else service.previous.get("port", 80)
        service.has_port_of_image = not service.declared
        if not entry["port"]:
            service.problems.append("ports: neither the file nor the image has one. Set `x-freehold: {port: NUMBER}`.")
    if known_images.is_tool(service) and project.stores and not service.previous.get("routes"):
        service.questions.append(f"Make {service.key} public? It is a tool, and may show your data without a login.")
    _check_own_tls(service)
    client_address.check(service, project)
    for host in filter(None, (str(route.get("host") or "") for route in entry["routes"])):
        if project.inventory.edge and (reason := missing_certificate(host, project.inventory.edge)):
            project.notes.append(f"{reason}.")


def _check_own_tls(service: Service) -> None:
    """Avoid a loop: a service with HTTPS of its own often answers plain HTTP with a redirect to the edge."""
    names = service.environment.get("SERVER_NAME", "").replace(",", " ").split()
    if names and service.entry["port"] == 80 and "frankenphp" in proxy_files.bases(service):
        if not all(one.startswith("http://") or one.endswith(":80") for one in names):
            service.environment["SERVER_NAME"] = ":80"
            service.notes += ["SERVER_NAME becomes :80, because the edge terminates TLS."] * (not service.previous)
    elif front.has_https(service) and not service.previous.get("routes") and "port" not in service.extension.values:
        service.questions.append(
            f"Does {service.key} answer plain HTTP without a redirect to HTTPS? The edge terminates TLS, so its port "
            "443 stays unused. With a redirect, browsers get into a loop."
        )


def _report_closed(service: Service, project: Project) -> None:
    """Report the published ports that get no route. The edge does the work of those for TLS."""
    entry = service.entry
    routed = (
        {entry.get("port"), *(route.get("port") for route in entry["routes"]), *ports.TLS} if entry["routes"] else ()
    )
    closed = [one for one in ports.published(service) if one.number not in routed]
    if http := ", ".join(dict.fromkeys(str(one) for one in closed if one.may_be_http)):
        is_tool = front.is_private(service, project) and not entry["routes"]
        is_second = any(one.entry["routes"] for one in project.applications)
        how = f"set {_line(project, service)}" if is_second else f"give {DOMAIN}"
        how = "add a route with `port` to `x-freehold.routes`" if entry["routes"] else how
        advice = _TOOL if is_tool else f"To make it public, {how}."
        service.notes.append(f"ports: only the project reaches {http}. {advice}")
    others = ", ".join(dict.fromkeys(str(one) for one in closed if not one.may_be_http))
    if others and not known_images.is_tool(service):
        service.notes.append(
            f"ports: {others} is not public, because a route takes only HTTP (docs/deploy/domains.md#tcp-ports)."
        )
