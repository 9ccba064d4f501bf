"""Variables with the application's own address. Under Compose that is localhost, and here the name of its route."""

import re
from collections.abc import Mapping
from dataclasses import dataclass

from freehold.compose.read.project import BY_EDGE, Project
from freehold.compose.read.service import Service
from freehold.compose.read.texts import slug
from freehold.compose.translate import known_images, ports

# Variables with an address for browsers, and those with one for the program itself.
_PUBLIC = re.compile(
    r"(?i)(SITE|APP|BASE|ROOT|AUTH|FRONTEND|WEB|WEBHOOK|SERVER|CLIENT|CALLBACK|REDIRECT)_?(UR[LI]|ROOT)$|^url$|"
    r"ORIGINS?$|DOMAIN$|PUBLIC|EXTERNAL|^(VITE|REACT_APP)_"
)
_INNER = re.compile("(?i)INTERNAL|HEALTH|LISTEN|BIND|PROXY|MAIL_|SMTP")
_ALLOWED = re.compile(r"(?i)(ALLOWED_?HOSTS|TRUSTED_DOMAINS)$")
_ADDRESS = re.compile(
    r"(?:\b(?P<scheme>http|ws)s?://|^(?=[\w.:-]+$))(?P<host>[\w.-]+)(?::(?P<port>\d+))?(?![\w.:@-])", re.ASCII
)
_LOCAL = ("localhost", "127.0.0.1")
_EXAMPLE = re.compile(r"(.*\.)?(example|(my|your)?-?domain)\.\w+")
_PLAIN = re.compile(
    r"(?i)(?!(.*_)?(DB|DATABASE|PG|POSTGRES\w*|MYSQL|REDIS|LDAP|IMAP|S3|SMTP|E?MAIL\w*)_)"
    r"[^=]*(_(SCHEME|PROTOCOL)=http|(HTTPS|SSL|TLS)(_?ENABLED?)?=(false|0|no|off)|ADD_?PORT=(true|1|yes|on))"
)


@dataclass(frozen=True)
class _Site:
    """The host names of all routes, and that of the web application.

    `published` has the service and the port behind each port of the host. `moved` has the new names of a proxy's hosts.
    """

    hosts: list[str]
    front: str
    published: Mapping[str, tuple[Service, int]]
    moved: Mapping[str, str]

    def host_of(self, outside: str) -> str:
        """Return the host name that leads where a published port did, or nothing."""
        if outside not in self.published:
            return ""
        service, port = self.published[outside]
        if service.outcome == BY_EDGE or (port in ports.TLS and service.entry.get("routes")):
            return self.front
        routes = (one for one in service.entry.get("routes", []) if one.get("port", service.entry.get("port")) == port)
        return next((host for one in routes if (host := str(one.get("host", ""))) and "*" not in host), "")


def fill(project: Project, moved: Mapping[str, str]) -> None:
    """Point such variables to the routes, and report those that stay."""
    routes = [route for one in project.applications for route in one.entry["routes"]]
    if not routes:
        return
    hosts = list(dict.fromkeys(str(route["host"]) for route in routes if route.get("host")))
    # The edge has taken the ports of a proxy.
    owners = [one for one in project.services if one.outcome in ("", BY_EDGE)]
    published = {port.outside: (one, port.number) for one in owners for port in ports.published(one) if port.outside}
    fronts = [host for host in hosts if "*" not in host and (host == project.domain or len(hosts) == 1)]
    site = _Site(hosts, next(iter(fronts), ""), published, moved)
    for service in (one for one in project.applications if not known_images.store_port(one)):
        before = dict(service.environment)
        for name, value in before.items():
            new = _with_hosts(name, value, hosts) if _ALLOWED.search(name) else _with_route(service, name, value, site)
            service.environment[name] = new
        _report_left(service, site, project)
        if not service.previous:
            _report_changes(service, [name for name in before if service.environment[name] != before[name]])


def _is_public(service: Service, name: str) -> bool:
    """Return whether the name of a variable suggests an address for browsers, as SITE_URL or PROJECT_URL do."""
    start = re.fullmatch("(.*?)-(url|host(-?name)?)", slug(name))
    is_own = start and f"-{start[1]}-" in f"-{service.project}-{service.program}-app-site-"
    return bool(is_own or _PUBLIC.search(name))


def _listens(service: Service, port: str) -> bool:
    numbers = (service.entry.get("port"), *(one.number for one in ports.published(service)))
    return port in (*map(str, numbers), *service.fields.texts("expose"))


def _with_route(service: Service, name: str, value: str, site: _Site) -> str:
    def changed(found: re.Match[str]) -> str:
        host, port, is_public = "", found["port"], _is_public(service, name)
        if found["host"] not in _LOCAL:
            host = site.moved.get(found["host"], "") * bool(found["scheme"] or is_public)
        elif not port:  # without a scheme, it can be the address that the program binds to
            host = site.front * (is_public and bool(found["scheme"] or name.upper().endswith("DOMAIN")))
        elif is_public or (found["scheme"] and not _listens(service, port)):
            # In a container that lacks this port, only a browser can have used the address.
            host = site.host_of(port)
        tls = "s" * (service.program != "caddy")  # with https, Caddy would terminate TLS itself
        return f"{found['scheme']}{tls}://{host}" if host and found["scheme"] else host or found[0]

    return value if _INNER.search(name) else _ADDRESS.sub(changed, value)


def _with_hosts(name: str, value: str, hosts: list[str]) -> str:
    """Return a list of allowed host names with those of the routes, in its own spelling.

    A service behind the project's proxy gets these names too.
    """
    allowed = re.findall(r"[\w.*-]+", value)
    if not allowed or "*" in allowed or not re.fullmatch(r"[\w.,:\s*\[\]-]+", value) or re.match(r"\[[^:]", value):
        return value
    missing = [
        host.lstrip("*")
        for host in hosts
        if not any(host == one or f".{host}".endswith(one) * (one[0] == ".") for one in allowed)
    ]
    has_spaces = (" " in value.strip() and "," not in value) or name.startswith("NEXTCLOUD")
    return (" " if has_spaces else ",").join([value, *missing])


def _report_left(service: Service, site: _Site, project: Project) -> None:
    """Report addresses that browsers may get, and that lead to no route."""
    arguments = {f"{name} in build.args": value for name, value in service.source.arguments}
    left: dict[str, list[str]] = {}
    for label, value in (service.environment | arguments).items():
        name = label.partition(" ")[0]
        for found in () if _INNER.search(name) or _ALLOWED.search(name) else _ADDRESS.finditer(value):
            if remark := _remark(service, name, found, site, project):
                left.setdefault(remark, []).append(label)
    service.notes += [remark.replace("NAMES", ", ".join(dict.fromkeys(names))) for remark, names in left.items()]


def _remark(service: Service, name: str, found: re.Match[str], site: _Site, project: Project) -> str:
    host, port, is_public = found["host"], found["port"], _is_public(service, name)
    if host not in _LOCAL:
        is_example = is_public and _EXAMPLE.fullmatch(host) and host not in site.hosts and service.entry["routes"]
        return "Set these to the address that users open, instead of an example: NAMES." * bool(is_example)
    other, number = site.published.get(port, (service, 0))
    if found["scheme"] and other is not service and not other.entry.get("routes") and not _listens(service, port):
        if known_images.is_tool(other):
            return ""
        line = f"{{port: {number}, routes: [{{host: {slug(other.key)}.{project.domain or 'example.com'}}}]}}"
        return f"NAMES: browsers cannot reach {other.key} on localhost. If they must, give it `x-freehold: {line}`."
    is_opened = is_public or (found["scheme"] and port in site.published)
    return "Set these to the address that users open, instead of localhost: NAMES." * bool(is_opened)


def _report_changes(service: Service, changed: list[str]) -> None:
    variables = service.environment
    if changed:
        service.notes.append(f"These get the host name of the route: {', '.join(changed)}.")
    plain = [name for name, value in variables.items() if _PLAIN.fullmatch(f"{name}={value}")]
    if plain and (changed or service.entry["routes"]):
        service.notes.append(f"Users open it with HTTPS. Change these if they are about that: {', '.join(plain)}.")
    names = " ".join(variables)
    if "port" in service.entry and "DJANGO" in names and not re.search("CSRF|PROXY_SSL", names):
        service.notes.append(
            "Users open it with HTTPS. Django then refuses forms, unless its settings have the address in "
            "CSRF_TRUSTED_ORIGINS, or SECURE_PROXY_SSL_HEADER."
        )
