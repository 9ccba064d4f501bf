"""The variables and files in which containers get their needs, and placeholders such as `{needs.postgres.password}`."""

import re
from collections.abc import Container, Mapping
from typing import Any
from urllib.parse import unquote, urlsplit

from freehold.model.need import BUNDLE, Consumer, Platform
from freehold.model.needs import KINDS, own_needs, servers

TRUST = dict.fromkeys(("SSL_CERT_FILE", "REQUESTS_CA_BUNDLE", "NODE_EXTRA_CA_CERTS"), BUNDLE)
PLACEHOLDER = re.compile(r"\{needs\.(\w+)\.(\w+)\}")
URLS = {name: kind.url_variable for name, kind in KINDS.items() if kind.url_variable}


def _parts(url: str) -> dict[str, str]:
    found = urlsplit(url)
    return {
        "url": url,
        "host": found.hostname or "",
        "port": str(found.port),
        "user": unquote(found.username or "default"),  # as Valkey calls the user without a name
        "password": unquote(found.password or ""),
        "name": unquote(found.path.removeprefix("/")),
    }


def placeholder_problems(service: str, settings: Mapping[str, str], needs: Container[str]) -> list[str]:
    """Return a message for each placeholder that stands for nothing."""
    kinds = [kind for kind in URLS if kind in needs]
    return [
        f"the setting {name} of {service} has {found[0]}. Write {{needs.KIND.PART}}, with one of its needs "
        f"({', '.join(kinds) or 'it has none'}) and one of {', '.join(_parts(''))}"
        for name, value in settings.items()
        for found in PLACEHOLDER.finditer(value)
        if found[1] not in kinds or found[2] not in _parts("")
    ]


def _filled(settings: Mapping[str, str], gateway: str, variables: Mapping[str, str]) -> dict[str, str]:
    """Return the settings that have placeholders, with the values from the variables of the needs."""
    known = {kind: _parts(variables[name]) for kind, name in URLS.items() if name in variables}

    def value_of(found: re.Match[str]) -> str:
        return known.get(found[1], {}).get(found[2], found[0])

    return {
        name: PLACEHOLDER.sub(value_of, value.replace("{gateway}", gateway))
        for name, value in settings.items()
        if PLACEHOLDER.search(value)
    }


def _variables(service: Consumer, platform: Platform, *, one_off: bool) -> dict[str, dict[str, str]]:
    """Return the variables of each need. Their order must stay, because replicas restart when their file changes."""
    own = own_needs(service.needs)
    return {
        kind: server.variables(service.needs[kind], one_off=one_off)
        for kind, (server, _) in servers(service.needs, platform.external).items()
    } | {kind: own[kind].variables(service, platform, one_off=one_off) for kind in KINDS if kind in own}


def credentials(
    service: Consumer,
    settings: Mapping[str, str],
    secrets: Mapping[str, Container[str]],
    platform: Platform,
    stored: Container[str] = (),
) -> dict[str, Any]:
    """Return what the containers of a service get. `secrets` has the names of its secrets by the key that lists them.

    `stored` has the names of its secrets in `service_secrets`.
    `replica` and `one_off` each have `variables` and `files`. `names` lead to the gateway. `authorities` has more
    certificates for the `bundle`. `clashes` has messages.
    """
    taken = {"settings": [name for name, value in settings.items() if not PLACEHOLDER.search(value)], **secrets}
    outside = [server for server, _ in servers(service.needs, platform.external).values()]
    # A program that needs no login keeps the address that it has under Compose.
    trusted = [name for need in service.needs.values() if need.is_trusted for name in need.files]
    replaced = {name for name in trusted if any(name in names for names in (stored, *taken.values()))}
    unwanted = {name for need in service.needs.values() if need.has_own_login for name in need.files}
    if all(need.has_own_login for need in service.needs.values()):
        unwanted |= TRUST.keys()
    given: dict[str, Any] = {
        "names": [
            f"{name}.{platform.domain}" for name, kind in KINDS.items() if kind.has_host_name and name in service.needs
        ],
        "bundle": BUNDLE,
        "authorities": "".join(f"{server.ca}\n" for server in outside if server.ca),
        "clashes": [
            f"`needs.{kind}` of {service.name} sets {name}, and so does its `{key}`"
            for kind, variables in _variables(service, platform, one_off=False).items()
            for name in variables
            for key, names in taken.items()
            if name in names and name not in replaced
        ],
    }
    for container in ("replica", "one_off"):
        variables = {name: value for name, value in TRUST.items() if name not in settings}
        for of_need in _variables(service, platform, one_off=container == "one_off").values():
            variables |= of_need
        filled = _filled(settings, service.gateway, variables)
        variables = {name: value for name, value in variables.items() if name not in unwanted} | filled
        variables = {name: value for name, value in variables.items() if name not in replaced}
        files = [name for kind in KINDS.values() for name in kind.files if name in variables]
        given[container] = {"variables": variables, "files": files}
    return given
