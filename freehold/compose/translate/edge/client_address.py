"""Stop for rules on the address of a visitor. Docker keeps that address, and here requests come from the gateway."""

import ipaddress
import posixpath
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress

from freehold.compose.read import mounts
from freehold.compose.read.project import Project
from freehold.compose.read.service import Service
from freehold.compose.translate.edge import directives, proxy_files
from freehold.compose.translate.edge.directives import Directive

_SERVERS = "nginx|openresty|caddy|traefik|haproxy|apache|httpd"
# Every use of the address counts, except to log it, to pass it on, or to admit only the container itself.
_OF_NGINX = re.compile(
    r"(?:^|[\s{;'\"]|\\n)(allow|deny)\s+(?!127\.|::1\b)(?:[0-9]+\.|[0-9a-fA-F]*:[0-9a-fA-F:])|^(geo|geoip\w+) |"
    r"^(?:(?!(?:_headers?|_param|log_format|return|hash) ).)*?(\$\{?(?:binary_)?remote_addr)"
)
# Rules of Caddy, Apache, HAProxy and Traefik, each with the setting after which they see the visitor's address.
_OF_OTHERS = {
    r"(?<![\w>.])(remote_ip)[ \t]|^[ \t]*(?:@\S+ )?(expression) .*\bremote": "",
    r"(?<![\w>.])(client_ip)[ \t]": r"trusted_proxies static .*private_ranges",
    r"^[ \t]*(require)[ \t]+(?:not[ \t]+)?(?:ip|host)[ \t]+(?!127\.0\.0\.1\s*$)|"
    r"^[ \t]*((?:allow|deny)[ \t]+from)[ \t]+(?!all|env|127\.0\.0\.1\s*$)|"
    r"^[ \t]*(rewritecond) .*REMOTE_ADDR": r"RemoteIPHeader\s+X-Forwarded-For",
    r"^[ \t]*(?:acl|http-request|tcp-request|use_backend)\s.*\s(src)\s": r"http-request set-src .*x-forwarded-for",
    r"\b(ip(?:allow|white)list|ClientIP(?=\())": "",
}


def check(service: Service, project: Project) -> None:
    """Add a problem if a service with routes has such a rule, and does not take the address from X-Forwarded-For."""
    gateways = f"{project.inventory.edge.get('topology_service_network_prefix', '10.89')}.0.0/16"
    texts: dict[str, str] = {}
    for path, text in _texts(service):  # a build argument can choose among several files
        texts[path] = f"{texts.get(path, '')}{text}\n"
    parsed = {path: directives.split(text, directives.NGINX) for path, text in texts.items()}
    top = [
        inner for found in parsed.values() for one in found for inner in (one.inner if one.name == "http" else [one])
    ]
    headers = {one.words[-1].lower() for one in directives.walk(top) if one.name == "real_ip_header"}
    trusted = gateways if headers <= {"x-forwarded-for", "x-real-ip"} else ""
    is_trusted = trusted and _trusts(top, trusted)
    plain = {path: re.sub(r"(?m)(^|\s)#.*", "", text) for path, text in texts.items()}
    for path, text in plain.items():
        found = [] if is_trusted else [_OF_NGINX.search(line) for line in _untrusting(parsed[path], trusted)]
        for rule, remedy in _OF_OTHERS.items():
            if not (remedy and re.search(f"(?i){remedy}", "\n".join(plain.values()))):
                found.append(re.search(f"(?im){rule}", text))
        if first := next(filter(None, found), None):
            service.problems.append(
                f"`{first[first.lastindex or 0]}` in {path} depends on the visitor's address, but here all visitors "
                "have the same private address. Remove it, or take the address from X-Forwarded-For: in nginx with "
                f"`set_real_ip_from {gateways}; real_ip_header X-Forwarded-For;`, in Caddy with `client_ip` and "
                "`trusted_proxies static private_ranges`."
            )


def _texts(service: Service) -> Iterator[tuple[str, str]]:
    """Yield the settings of a web server in it. A folder of code can also have some for another server."""
    files, recipe = proxy_files.Files(service), proxy_files.recipe(service)[1]
    command = " ".join(service.words("entrypoint") + service.words("command"))
    targets = [one.target for one in mounts.of(service)]
    if re.search(_SERVERS, f"{service.program} {recipe} {command}"):
        yield from (("its Dockerfile", recipe), ("its command", command))
    for path, source in files.sources:
        is_given = isinstance(source, bytes) or any(
            path == one or (path.startswith(f"{one}/") and re.search(_SERVERS, one)) for one in targets
        )
        is_named = is_given or posixpath.basename(path) in f"{recipe} {command} .htaccess"
        if re.fullmatch(proxy_files.FOLDERS, path) or (is_named and proxy_files.SETTINGS.fullmatch(path)):
            yield path, files.text(source) or ""


def _trusts(block: Sequence[Directive], network: str) -> bool:
    for one in (one for one in block if one.name == "set_real_ip_from"):
        with suppress(ValueError):
            if ipaddress.IPv4Network(network).subnet_of(ipaddress.IPv4Network(one.words[-1], strict=False)):
                return True
    return False


def _untrusting(block: Sequence[Directive], network: str) -> Iterator[str]:
    """Yield the directives of nginx that see the gateway's address."""
    for one in () if network and _trusts(block, network) else block:
        yield " ".join(one.words)
        yield from _untrusting(one.inner, network)
