"""What a service may connect to outside the platform. A variable can name a server in a private network."""

import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from ipaddress import IPv4Address

from freehold.compose.read.fields import Fields
from freehold.compose.read.service import HOST, Service

USUAL = ("names", "public")
# By the scheme of a URL, or a word in the name of a variable.
PORTS = {
    "postg|pg": 5432,
    "mysql|maria": 3306,
    "mongo": 27017,
    "redis|valkey": 6379,
    "amqp|rabbit": 5672,
    "sqlserver|mssql": 1433,
    "ldaps": 636,
    "ldap": 389,
    "smtp|mail": 25,
    "https": 443,
    "http": 80,
}
_URL = re.compile(r"(?P<kind>[\w+]{1,30})://(?:[^\s/]*@)?(?P<host>[\w.-]+)(?::(?P<port>\d{1,5}))?")
_PAIRS = re.compile(r"(?i)\b(?:host|server)=(?P<host>[\w.-]+)(?:[,:]|.{0,200}?\bport=)?(?P<port>\d{1,5})?")
_PRIVATE_NAME = re.compile(r".*\.(internal|local|lan|home|corp|intranet|home\.arpa|rds\.amazonaws\.com)")
_DOCKER_HOST = re.compile(r"(host|gateway)\.(docker|containers)\.internal|172\.17\.0\.1")


def of(service: Service, services: Sequence[Service]) -> list[str]:
    """Return its `egress`. A private address in it needs a grant, and the plan prints that line."""
    declared = Fields(service.document.content, "").below("networks")
    if all(declared.below(name).flag("internal") for name in service.networks):
        return []
    found = list(USUAL)
    if "egress" in service.extension.values:
        return found
    for name, given, port in _servers(service.environment):
        host = service.entry.get("extra_hosts", {}).get(given, given)
        line = f"`x-freehold: {{egress: [{', '.join(USUAL)}, '%s:{port or 'PORT'}']}}`"
        if host in service.entry.get("calls", {}):
            continue
        if other := next((one.key for one in services if host in _addresses(one)), ""):
            service.problems.append(f"environment: {name} has the address of {other}, which changes. Write its name.")
        elif _DOCKER_HOST.fullmatch(host):
            service.problems.append(
                f"environment: {name} names the machine that runs Docker. Give the server's address in your network."
            )
        elif _is_private(host) and port:
            found.append(f"{host}:{port}")
        elif _is_private(host):
            service.problems.append(f"environment: {name} has a private address, but no port. Set {line % host}.")
        elif _PRIVATE_NAME.fullmatch(host) or ("." in host and _is_database(port) and not _is_address(host)):
            service.notes.append(f"{name}: if that server is in a private network, set {line % 'ADDRESS'}.")
    return list(dict.fromkeys(found))


def _addresses(service: Service) -> list[str]:
    networks = service.fields.below("networks")
    return [networks.below(name).text("ipv4_address") for name in networks.values]


def _servers(variables: Mapping[str, str]) -> Iterator[tuple[str, str, int]]:
    """Yield each variable with the address of a server, that address, and its port or 0."""
    for name, value in variables.items():
        if re.search("(?i)ALLOWED|ORIGIN|TRUSTED|NO_PROXY|LISTEN|BIND|PUBLIC|EXTERNAL|SITE|XDEBUG", name):
            continue
        start, alone = HOST.fullmatch(name), re.fullmatch(r"([\w.-]+)(?::(\d{1,5}))?", value)
        if start and alone:
            port = alone[2] or variables.get(f"{start[1]}PORT") or variables.get(f"{start[1]}port") or ""
            yield name, alone[1], int(port) if re.fullmatch("[0-9]{1,5}", port) else _usual_port(name)
        for found in (*_URL.finditer(value), *_PAIRS.finditer(value)):
            yield name, found["host"], int(found["port"] or _usual_port(found.groupdict().get("kind", name)))


def _usual_port(text: str) -> int:
    return next((port for words, port in PORTS.items() if re.search(words, text.lower())), 0)


def _is_database(port: int) -> bool:
    return port in (5432, 3306, 27017, 6379, 5672, 1433)


def _is_address(host: str) -> bool:
    return bool(re.fullmatch(r"[\d.]+", host))


def _is_private(host: str) -> bool:
    with suppress(ValueError):
        address = IPv4Address(host)
        return not (address.is_global or address.is_loopback or address.is_unspecified or address.is_link_local)
    return False
