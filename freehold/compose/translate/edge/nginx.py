"""The known settings of nginx, nginx-proxy and HTTPS-PORTAL."""

import posixpath
import re
from collections.abc import Mapping, Sequence

from freehold.compose.read import mounts
from freehold.compose.translate.edge import directives
from freehold.compose.translate.edge.directives import Directive
from freehold.compose.translate.edge.proxy_files import Files
from freehold.compose.translate.edge.routing import FORWARDED, HEADERS, REDIRECT, Routing

_SITES = "/etc/nginx/conf.d/*.conf"
_REDIRECT = r"return 30[1278] https?://[^/ ]+\$request_uri"
_TO_HTTPS = r"return 30[1278] https://\$(host|http_host|server_name)\$request_uri"
# None of these decides who gets an answer, or from which service.
_HARMLESS = (
    r"(ssl_(certificate(_key)?|protocols|ciphers|prefer_server_ciphers|session_\w+|dhparam|ecdh_curve|stapling\w*|"
    r"trusted_certificate|early_data|buffer_size)|gzip\w*|\w+_timeout|(access|error)_log|log_\w+|\w+_size|\w+_buffers|"
    r"proxy_(\w*buffering|http_version|cache\w*|no_cache)|keepalive\w*|worker_\w+|events|user|pid|sendfile|tcp_\w+|"
    r"types|default_type|charset|server_tokens|http[23]|resolver|map|add_header|expires|set_real_ip_from|real_ip_\w+|"
    r"chunked_transfer_encoding)( .*)?|proxy_redirect (off|default)|ssl on|"
    rf"proxy_set_header (?i:({FORWARDED}|accept-encoding|early-data|x-frame-options|x-nginx-proxy|proxy) .*|"
    r"host \$\S+)|"
    r"include (\S*/)?(mime\.types|proxy_params|options-ssl-nginx\.conf|modules(-enabled)?/\*\.conf)|"
    r"location (\S+ )?\S*well-known(/acme-challenge)?/? \{((root|alias|allow all|default_type|try_files|break|"
    r"auth_\w+ off)[^;{]*;)+\}|"
    rf"if \(\$(scheme|ssl_protocol) [^{{]*\{{{_TO_HTTPS};\}}"
)
_OF_SERVER = rf"{_HARMLESS}|(listen|server_name) .*"
_REDIRECTS = rf"{_REDIRECT}|(location /|if \(\$host = \S+\)) \{{{_REDIRECT};\}}"
# The variables and labels of nginx-proxy that a service can have, and those of them that are known.
_OF_SERVICE = r"VIRTUAL_(?!ENV)\w+=.+|NETWORK_ACCESS=.+|EXTERNAL_HTTPS?_PORT=.+|com\.github\.nginx-proxy\..*"
_KNOWN_OF_SERVICE = (
    r"VIRTUAL_(HOST=.*|PATH=.*|PORT=[0-9]{1,5}|PROTO=http)|NETWORK_ACCESS=external|"
    r"com\.github\.nginx-proxy\.nginx-proxy\.(keepalive|http[23]\.enable|trust-default-cert)=.*"
)


def read(routing: Routing, files: Files) -> None:
    """Add the servers of nginx."""
    # At its start, the image fills in the variables of its templates.
    variables = files.service.environment

    def load(place: str) -> list[Directive] | None:
        texts = files.read(pattern := posixpath.join("/etc/nginx", place))
        for text in files.read("/etc/nginx/templates/*.conf.template") if pattern == _SITES else ():
            texts.append(re.sub(r"\$\{(\w+)\}|\$(\w+)", lambda one: variables.get(one[1] or one[2], one[0]), text))
        found = [one for text in texts for one in directives.split(text, directives.NGINX)]
        return found if texts or pattern == _SITES else None

    top = directives.included(load("nginx.conf") or load(_SITES) or [], "include", load)
    top = [inner for one in top for inner in (one.inner if one.name == "http" else [one])]
    upstreams = {
        one.words[-1]: found[1]
        for one in top
        if (found := re.fullmatch(r"upstream \S+ \{server ([^\s;]+)[^;]*;(keepalive[^;]*;)*\}", str(one)))
    }
    for one in top:
        if one.name == "server":
            _server(routing, one.inner, upstreams)
        elif one.name != "upstream":
            routing.unknown += directives.unknown([one], _HARMLESS)
    routing.notes += [HEADERS for one in directives.walk(top) if one.name == "add_header"]


def _server(routing: Routing, inner: Sequence[Directive], upstreams: Mapping[str, str]) -> None:
    hosts = [word for one in inner if one.name == "server_name" for word in one.words[1:] if word not in ("_", "")]
    listeners = [word for one in inner if one.name == "listen" for word in one.words[1:2]] or ["80"]
    passing = [one for one in inner if one.name == "location" and "proxy_pass" in (each.name for each in one.inner)]
    others = [one for one in inner if one not in passing]
    if not passing:  # it must refuse no name for which another server would get a route
        refuses = "|return (404|444)" * (not hosts or all(re.search(r"(^|:)80$", one) for one in listeners))
        is_file_server = not any(one.name == "return" for one in directives.walk(inner))
        routing.unknown += (
            directives.unknown(others, f"{_OF_SERVER}|{_REDIRECTS}{refuses}") or ["server"] * is_file_server
        )
        returns = (str(one) for one in directives.walk(inner))
        if any(re.fullmatch(_REDIRECT, one) and not re.fullmatch(_TO_HTTPS, one) for one in returns):
            routing.notes.append(REDIRECT.format("return"))
        return
    routing.unknown += directives.unknown(others, _OF_SERVER)
    urls = {
        " ".join(one.words[1:]): each.words[-1] for one in passing for each in one.inner if each.name == "proxy_pass"
    }
    routing.unknown += [name for one in passing for name in directives.unknown(one.inner, f"{_HARMLESS}|proxy_pass .*")]
    for place, url in urls.items():
        found = re.fullmatch(r"http://([^/]+)(.*)", url)
        path = re.fullmatch(r"(= ?|\^~ ?)?(/\S*)", place)
        if not found or not (target := routing.target(upstreams.get(found[1], found[1]))):
            routing.unknown.append("proxy_pass")
        elif path:
            routing.add(target, hosts or [""], path[2] + "*" * (not place.startswith("=")), listeners)
            routing.unknown += ["proxy_pass"] * (found[2] not in ("", path[2]))  # it changes the path
        elif {one.rstrip("/") for one in urls.values()} != {url} or "/" not in urls:
            routing.unknown.append("location")  # a pattern that takes requests from another service


def read_virtual_hosts(routing: Routing, files: Files | None) -> None:
    """Add the services with VIRTUAL_HOST."""
    for pattern in (_SITES, "/etc/nginx/vhost.d/*", "/etc/nginx/proxy.conf"):
        for text in files.read(pattern) if files else ():
            routing.unknown += directives.unknown(directives.split(text, directives.NGINX), _HARMLESS)
    if files:  # a file in any of its folders can be a rule, so the plan must see them all
        folders = [one for one in mounts.of(files.service) if one.kind == "bind" and "/etc/nginx" in one.target]
        is_open = files.service.document.boundary.is_open
        routing.unknown += [one.target for one in folders if not is_open(files.service.path(one.source))]
    for one, labels in routing.labels().items():
        variables = one.environment
        hosts = re.findall(r"[^\s,]+", variables.get("VIRTUAL_HOST", ""))
        lines = {name: f"{name}={value}" for name, value in (variables | labels).items()}
        own = [name for name, line in lines.items() if re.fullmatch(_OF_SERVICE, line, re.DOTALL)]
        unknown = [name for name in own if not re.fullmatch(_KNOWN_OF_SERVICE, lines[name])]
        port = 0 if "VIRTUAL_PORT" in unknown else int(variables.get("VIRTUAL_PORT") or 0)
        hosts = hosts or [""] * ("VIRTUAL_HOST_MULTIPORTS" in unknown)
        routing.add((one, port), hosts, f"{variables.get('VIRTUAL_PATH') or '/'}*", ["80", "443"], unknown)


def read_portal(routing: Routing, domains: str) -> None:
    """Add the sites of HTTPS-PORTAL. One with a login or a list of addresses has another form."""
    for site in filter(str.strip, domains.split(",")):
        found = re.fullmatch(r"([\w.-]+) *-> *(\S+)( +#(local|staging|production))?", site.strip())
        if found and (target := routing.target(found[2])):
            routing.add(target, [found[1]], "/*", ["443"])
        else:
            routing.unknown.append("DOMAINS")
