"""The known settings of Caddy and caddy-docker-proxy."""

import posixpath
import re
from collections.abc import Sequence

from freehold.compose.translate.edge import directives
from freehold.compose.translate.edge.directives import Directive
from freehold.compose.translate.edge.proxy_files import Files
from freehold.compose.translate.edge.routing import FORWARDED, HEADERS, REDIRECT, Routing

# None of these decides who gets an answer, or from which service.
_GLOBAL = (
    r"(email|admin|debug|log|acme_(ca|dns)|auto_https|grace_period|persist_config)( .*)?|"
    r"servers \{((trusted_proxies\w*|client_ip_headers|protocols|metrics)[^;{]*;)+\}"
)
_HARMLESS = r"(encode|log|header|request_body|@\S+)( .*)?|tls( [^\s{]*)*( \{((dns|protocols|resolvers) [^;]*;)+\})?"
_OF_UPSTREAM = (
    rf"(flush_interval|health_\w+|lb_\w+|trusted_proxies) .*|header_up (?i:{FORWARDED}|host(?= \{{\S*host)) .*"
)
_SITE = re.compile(r"(?:(https?)://)?([^:/]*)(?::([0-9]+))?")


def load(files: Files) -> list[Directive]:
    """Return the sites of its Caddyfile, or that of its command."""
    service = files.service

    def of_files(place: str) -> list[Directive] | None:
        texts = [
            re.sub(r"\{\$(\w+)(?::([^{}]*))?\}", lambda found: service.environment.get(found[1], found[2] or ""), text)
            for text in files.read(posixpath.join("/etc/caddy", place))
        ]
        return [one for text in texts for one in directives.split(text, directives.CADDY)] if texts else None

    if found := re.search(r"reverse-proxy --from[ =](\S+) --to[ =](\S+)", " ".join(service.words("command"))):
        return [Directive([found[1]], [Directive(["reverse_proxy", found[2]])])]
    return _sites(of_files("Caddyfile") or [], of_files)


def of_labels(routing: Routing) -> list[Directive]:
    """Return the sites in the labels of all services. Each part of a label's name is a directive."""
    top = []
    for service, labels in routing.labels().items():
        blocks = {"": Directive([])}
        for label in sorted(one for one in labels if re.match(r"caddy(_\d+)?(\.|$)", one)):
            parts = label.split(".", directives.MAX_DEPTH)
            for depth, part in enumerate(parts):
                if (key := ".".join(parts[: depth + 1])) not in blocks:
                    blocks[key] = Directive([re.sub(r"^\d+_|_\d+$", "", part)] if depth else [])
                    blocks[".".join(parts[:depth])].inner.append(blocks[key])
            upstream = r'\{\{\s*upstreams(?:\s+"?http"?)?(?:\s+([0-9]+))?\s*\}\}'
            value = re.sub(upstream, rf"{service.key}:\1", labels[label])
            blocks[label].words += [word.removesuffix(":") for word in value.split()]
        top += blocks[""].inner
    return _sites(top, lambda _: None)


def _sites(top: list[Directive], of_files: directives.Loader) -> list[Directive]:
    snippets = {one.name.strip("()"): one.inner for one in top if one.name.startswith("(")}
    top = [one for one in top if not one.name.startswith("(")]
    top = directives.included(top, "import", lambda name: snippets[name] if name in snippets else of_files(name))
    sites = [one for one in top if one.words]
    if sites and not sites[0].inner and sites[0].name != "import":  # a single site needs no braces
        sites = [Directive(sites[0].words, sites[1:])]
    return [one for one in top if not one.words] + sites


def is_plain(top: Sequence[Directive]) -> bool:
    """Return whether there are sites, and none of them has TLS."""
    names = [name for one in top for name in _addresses(one)]
    return bool(names) and all(re.match(r"http://|:(?!443)|.*:80$", name) for name in names)


def _addresses(site: Directive) -> list[str]:
    return " ".join(site.words).replace(",", " ").split()


def read(routing: Routing, top: Sequence[Directive]) -> None:
    """Add these sites."""
    for site in top:
        if not site.words:
            routing.unknown += directives.unknown(site.inner, _GLOBAL)
        elif re.fullmatch(r".* \{((tls|log|encode)[^;]*;)*redir https?://[^/ ]+\{uri\}( \w+)?;\}", str(site)):
            routing.notes += [REDIRECT.format("redir")] * ("//{host}" not in str(site))
        elif site.name == "import" or not all(found := [*map(_SITE.fullmatch, _addresses(site))]):
            routing.unknown.append("import" if site.name == "import" else "site with a path")
        else:
            for scheme, host, port in (one.groups() for one in found if one):
                _handle(routing, site, host, port or ("80" if scheme == "http" else "443"), "/*")
    routing.notes += [HEADERS for one in directives.walk(top) if one.name == "header"]


def _handle(routing: Routing, block: Directive, host: str, port: str, outer: str) -> None:
    names = {one.name for one in directives.walk(block.inner)}
    if block.name != "route" and "reverse_proxy" not in names:  # it answers these requests itself
        routing.unknown.append("handle" if block.name == "handle" else "site without reverse_proxy")
    for one in block.inner:
        rest = [word for word in one.words[1:] if word != "*"]
        path = rest.pop(0) if rest and rest[0].startswith("/") and outer == "/*" else outer
        if one.name in ("handle", "route"):
            routing.unknown += [one.name] * bool(rest)
            _handle(routing, one, host, port, path)
        elif one.name == "reverse_proxy" and len(rest) == 1 and (target := routing.target(rest[0])):
            routing.add(target, [host], path, [port])
            routing.unknown += directives.unknown(one.inner, _OF_UPSTREAM)
        else:
            routing.unknown += directives.unknown([one], _HARMLESS)
