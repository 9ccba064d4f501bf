"""What an entry of `services` changes about its containers, so that an image runs as it was built."""

import json
from collections.abc import Iterable, Mapping
from typing import Any

from ansible_collections.freehold.platform.plugins.filter.service_confinement import (
    confinement,
    container_of,
    standard_options,
    writable_options,
)
from ansible_collections.freehold.platform.plugins.filter.service_volumes import volume_options
from ansible_collections.freehold.platform.plugins.filter.services import call_address
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.host import name_server
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.services.limits import unit_limits

from freehold.model.needs import KINDS
from freehold.model.trusted import trusted_ports

FILES = "/etc/freehold/services/{}/files.json"
FIRST_OPEN_PORT = 1024


def container_options(service: Mapping[str, Any]) -> list[str]:
    """Return the options of `podman run`. The other words of `entrypoint` belong before the command."""
    own = container_of(service)
    has_low_ports = own.is_standard or 0 < int(service["port"]) < FIRST_OPEN_PORT
    chosen = {"user": own.user, "stop-signal": own.stop_signal}
    return [
        *(f"--entrypoint={program}" for program in service["entrypoint"][:1]),
        # Podman would run an image's check forever, in units that fail. `start_check` runs it instead.
        "--no-healthcheck",
        *writable_options(service),
        *volume_options(service),
        *(f"--add-host={name}:{service['gateway']}" for names in service["aliases"].values() for name in names),
        *["--sysctl=net.ipv4.ip_unprivileged_port_start=0"] * has_low_ports,
        *([*standard_options(own), *_name_server(service)] if own.is_standard else []),
        *(f"--{option}={value}" for option, value in chosen.items() if value),
        *["--init"] * own.init,
        *(f"--add-host={name}:{address}" for name, address in own.extra_hosts.items()),
        # For the hook freehold_agent/host/container_disk.py.
        *[f"--annotation=freehold.working_dir={own.working_dir}"] * bool(own.working_dir),
        *[f"--annotation=freehold.files={FILES.format(service['name'])}"] * bool(own.files),
    ]


def _name_server(service: Mapping[str, Any]) -> list[str]:
    """Return the options for the hook freehold_agent/host/name_server.py."""
    names = {name: service["gateway"] for names in service["aliases"].values() for name in names} | called_hosts(
        service
    )
    records = [f"--annotation={name_server.NAME}{name}={address}" for name, address in names.items()]
    return [f"--dns={name_server.ADDRESS}", "--dns-option=ndots:0", *records] if names else []


def job_options(container: Mapping[str, Any]) -> list[str]:
    """Return the options of `podman run` that give a single run what service.container.j2 gives a replica.

    `container` has the variables of that template.
    """
    service, needs = container["service"], container["needs"]
    return [
        f"--network=svc-{service['name']}",
        *(rule.option for rule in confinement(service, "0")),
        f"--stop-timeout={0 if service['task'] else service['drain_seconds']}",
        f"--volume={container['folder']}:/run/secrets:ro",
        *(f"--env-file={file}" for file in container["environments"]),
        *(f"--add-host={name}:{service['gateway']}" for name in (needs["names"] if needs else [])),
        *(f"--add-host={name}:{address}" for name, address in called_hosts(service).items()),
        *container_options(service),
    ]


def called_hosts(service: Mapping[str, Any], own_address: str = "") -> dict[str, str]:
    """Return the address of each name in `calls`. A replica finds itself under its own names, and can bind to them."""
    prefix = service["gateway"].rsplit(".", 2)[0]
    return {
        name: own_address if own_address and number == service["number"] else call_address(number, prefix)
        for name, number in service["callees"].items()
    }


def alias_ports(service: Mapping[str, Any], ports: Mapping[str, int]) -> list[list[int]]:
    """Return the usual port of each need with an alias, and the port of the host proxy that it leads to."""
    aliased = (need.usual_port for kind, need in KINDS.items() if need.usual_port and kind in service["aliases"])
    return [[usual, ports[own]] for usual, own in aliased if usual not in trusted_ports(service)]


def unit_words(words: Iterable[object]) -> str:
    """Return words as `Exec` of a Quadlet must have them to reach the container unchanged.

    Quadlet ends a command at an empty word. systemd makes one of a variable that is not set.
    """
    quoted = (json.dumps(word, ensure_ascii=False).replace("%", "%%").replace("$", "$$") for word in words)
    return " ".join('"${EMPTY_WORD}"' if word == '""' else word for word in quoted)


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Any]:
        """Return them by name."""
        return {one.__name__: one for one in (container_options, called_hosts, alias_ports, unit_limits, unit_words)}
