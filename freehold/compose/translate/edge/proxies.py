"""Replace a bundled proxy by the edge, if all of its settings are known. Otherwise the user confirms the routes."""

import re
from dataclasses import replace as changed

from freehold.compose.read import mounts
from freehold.compose.read.project import BY_EDGE, Project
from freehold.compose.read.service import Service
from freehold.compose.translate import ports
from freehold.compose.translate.edge import caddy, nginx, proxy_files, traefik
from freehold.compose.translate.edge.proxy_files import Files
from freehold.compose.translate.edge.routing import Routing, Rule

# These read the labels or variables of other containers through the Docker socket.
DISCOVERING = ("traefik", "caddy-docker-proxy", "nginx-proxy")
OTHERS = ("caddy", "nginx", "https-portal", "haproxy", "swag")
UNKNOWN = "a proxy that the edge cannot replace"
_ALIKE = {"nginx-unprivileged": "nginx", "openresty": "nginx"}
# What is known besides the settings: commands, variables, and places for certificates, logs and data.
_COMMAND = (
    r"|nginx -g daemon off;|(/bin/)?sh -c while :; do sleep \w+ & wait \$+\{!\}; nginx -s reload; done & nginx -g "
    r".daemon off;.|caddy run( --(config /etc/caddy/Caddyfile|adapter caddyfile|watch))*|"
    r"caddy reverse-proxy --from[ =]\S+ --to[ =]\S+"
)
_VARIABLES = {
    "nginx": r"(?!NGINX_ENVSUBST).*",
    "caddy-docker-proxy": r"(?!CADDY_DOCKER_).*",
    "https-portal": r"TZ|DOMAINS|STAGE|WEBSOCKET|CLIENT_MAX_BODY_SIZE|HSTS_MAX_AGE|FORCE_RENEW",
    "nginx-proxy": r"TZ|DEFAULT_(HOST|EMAIL)|ENABLE_(IPV6|HTTP[23]|ACCESS_LOG)|TRUST_DOWNSTREAM_PROXY|SSL_POLICY|HSTS|"
    r"HTTPS_METHOD|DHPARAM_\w+|LOG_\w+|DISABLE_ACCESS_LOGS|RESOLVERS|ACME_HTTP_CHALLENGE_LOCATION|DOCKER_HOST",
}
_PLACES = (
    r"/(data|config|srv|tmp|run|logs?|var|usr/share)(/.*)?|/etc/(localtime|timezone)|"
    r"(?!/docker-entrypoint|/etc/nginx/(conf\.d|templates|htpasswd|vhost\.d)|.*ca\.cr[tl]$).*"
    r"(cert|ssl|tls|acme|letsencrypt|dhparam|secrets/|\.(pem|crt|key|log|sock)$).*|/etc/nginx/vhost\.d"
)
_TLS = re.compile(r"(?m)(?:^|[{;])[ \t]*(?:ssl_certificate\s|(?:bind|listen)\s[^\n;#]{0,200}\sssl\b)")


def replace(project: Project) -> list[Rule]:
    """Leave out the proxies that the edge replaces. Return their rules, and those for a proxy outside the file."""
    programs = {one: program for one in project.services if (program := _program(one, project))}
    found = []
    for program in DISCOVERING:  # labels mean what their proxy makes of them, also if that is left out
        alike = [one for one in programs if programs[one] == program]
        for one in [one for one in alike if not one.outcome] or alike:
            found += _settle(_read(project, one, program))
        found += [] if alike else _settle(_read(project, None, program))
    for one, program in programs.items():
        if program in OTHERS and _is_replaceable(one) and not _works(one, program):
            found += _settle(_read(project, one, program))
        elif program in OTHERS and one.extension.flag("skip"):  # variables follow the host names that are confirmed
            found += [rule for rule in _read(project, one, program).rules if "routes" in rule.service.extension.values]
    return [rule for rule in found if not rule.service.outcome]


def _program(service: Service, project: Project) -> str:
    """Return the proxy that a service is, by its image or else by where its settings are."""
    name, mounted = _of_image(service), mounts.of(service)
    is_written = any(one.kind == "volume" and "conf.d" in one.target for one in mounted)
    if name == "nginx" and is_written and any(one.program == "docker-gen" for one in project.services):
        return "nginx-proxy"
    is_front = any(port.number in (80, 443) for port in ports.published(service))
    if name not in (*DISCOVERING, *OTHERS):
        if not is_front or "frankenphp" in proxy_files.bases(service):  # that one is the application itself
            return ""
        places = " ".join([*(one.target for one in mounted), proxy_files.recipe(service)[1], *service.words("command")])
        found = re.search(r"/etc/(nginx|caddy|haproxy|traefik)|--(?i:providers|entrypoints)\.", places)
        name = (found[1] or "traefik") if found else ""
    return {"nginx": "nginx-proxy", "caddy": "caddy-docker-proxy"}.get(name, name) if _has_socket(service) else name


def _of_image(service: Service) -> str:
    return _ALIKE.get(name := proxy_files.bases(service)[-1], name)


def _has_socket(service: Service) -> bool:
    return any(one.source.endswith(("docker.sock", "podman.sock")) for one in mounts.of(service))


def _is_replaceable(proxy: Service) -> bool:
    return not proxy.outcome and proxy.may_be_replaced and not proxy.extension.values.get("routes")


def _works(proxy: Service, program: str) -> bool:
    """Return whether a proxy can run as its container: it serves plain HTTP, and needs nothing of the host."""
    if _has_socket(proxy) or proxy.fields.text("network_mode") == "host":
        return False
    if not any(port.number in ports.TLS or port.outside == "443" for port in ports.published(proxy)):
        return True
    files = Files(proxy)
    if program == "caddy":
        return caddy.is_plain(caddy.load(files))
    texts = (files.text(source) or "" for path, source in files.sources if proxy_files.SETTINGS.fullmatch(path))
    return program in ("nginx", "haproxy") and not any(map(_TLS.search, texts))


def _read(project: Project, proxy: Service | None, program: str) -> Routing:
    # One that is left out needs none of its files, so a copy gets the problems with them.
    reader = changed(proxy, problems=[], files=[]) if proxy and proxy.outcome else proxy
    routing, files = Routing(project, proxy), Files(reader) if reader else None
    if program == "traefik":
        traefik.read(routing, files)
    elif program == "nginx-proxy":
        nginx.read_virtual_hosts(routing, files)
    elif program == "caddy-docker-proxy":
        caddy.read(routing, caddy.of_labels(routing))
    elif files and program == "caddy":
        caddy.read(routing, caddy.load(files))
    elif files and program == "nginx":
        nginx.read(routing, files)
    elif reader and program == "https-portal":
        nginx.read_portal(routing, reader.environment.get("DOMAINS", ""))
    if reader and files:
        command = " ".join(reader.words("entrypoint") + reader.words("command"))
        routing.unknown += ["image"] * (_of_image(reader) != program or program in ("haproxy", "swag"))
        routing.unknown += ["command"] * (program != "traefik" and not re.fullmatch(_COMMAND, command))
        routing.unknown += proxy_files.unknown_instructions(reader)
        routing.unknown += [one for one in reader.environment if not re.fullmatch(_VARIABLES.get(program, ".*"), one)]
        # nginx, Caddy and Traefik ignore a file that their settings do not name.
        left = [path for path, source in files.unread.items() if not (source and path.startswith(f"/etc/{program}/"))]
        routing.unknown += [path for path in left if not re.fullmatch(_PLACES, path)]
    return routing


def _settle(routing: Routing) -> list[Rule]:
    """Decide what becomes of the proxy. Return its rules, each with all that is not known of it."""
    project, proxy, unknown = routing.project, routing.proxy, routing.unknown
    rules = [changed(one, unknown=(*one.unknown, *unknown)) for one in routing.rules if one.service is not proxy]
    for one in rules:
        one.service.notes += routing.notes * (not one.service.previous and not one.is_private and not one.unknown)
    if not proxy or not _is_replaceable(proxy):
        return rules
    if not unknown and (rules or any(one.extension.values.get("routes") for one in project.services)):
        proxy.outcome = BY_EDGE
        return rules
    proxy.outcome = UNKNOWN
    plain = "" if _program(proxy, project) in DISCOVERING else " Or let it serve plain HTTP, and remove its port 443."
    proxy.problems.append(
        f"{reason(unknown)}, so the edge does not replace it. To do without it, set `x-freehold: {{skip: true}}`, and "
        f"give `routes` to the services behind it.{plain}"
    )
    guessed = [one for one in project.active.values() if one.key in proxy.dependencies or one.previous.get("routes")]
    return rules or [Rule(one, unknown=(*unknown, "")) for one in guessed]


def reason(unknown: list[str]) -> str:
    """Return the start of a sentence that names the first of some unknown settings."""
    found = [f"`{name[:70]}`" for name in dict.fromkeys(unknown) if name]
    if not found:
        return "Freehold finds no route in the proxy's settings"
    return f"Freehold does not know the proxy's {', '.join(found[:4])}{' and more' * bool(found[4:])}"
