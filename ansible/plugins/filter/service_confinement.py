"""What confines the containers of a service: its replicas, `pre_deploy`, single runs and tasks."""

from collections.abc import Mapping
from typing import Any, NamedTuple

from freehold.model.container import IDS, Container
from freehold.model.section import Place, keys, parse
from freehold.model.volumes import TEMPORARY, writable_sizes


class Rule(NamedTuple):
    """The same setting as a line of a Quadlet, and as an option of `podman run`."""

    line: str
    option: str


def _tmpfs(folder: str, size_mb: int, default: str = "64m") -> str:
    return f"{folder}:rw,nosuid,nodev,size={f'{size_mb}m' if size_mb else default},mode=1777"


def _strict(service: Mapping[str, Any]) -> list[Rule]:
    temporary = _tmpfs(TEMPORARY, writable_sizes(service["writable"]).get(TEMPORARY, 0))
    return [
        # This group can read the secrets.
        Rule(f"GroupAdd={IDS}", f"--group-add={IDS}"),
        Rule("ReadOnly=true", "--read-only"),
        Rule("ReadOnlyTmpfs=false", "--read-only-tmpfs=false"),
        Rule(f"Tmpfs={temporary}", f"--tmpfs={temporary}"),
        Rule("DropCapability=all", "--cap-drop=all"),
    ]


def writable_options(service: Mapping[str, Any]) -> list[str]:
    """Return the options of `podman run` for `writable`. Every container has /tmp, on its disk or in `confinement`."""
    is_standard, sizes = container_of(service).is_standard, writable_sizes(service["writable"])
    return [
        f"--tmpfs={_tmpfs(folder, size, '50%' if is_standard else '64m')},tmpcopyup"
        for folder, size in sorted(sizes.items())
        if folder != TEMPORARY or (is_standard and size)
    ]


def container_of(service: Mapping[str, Any]) -> Container:
    """Return the keys of an item of `topology_services` that are about its containers."""
    given = {key: service[key] for key in keys(Container) if key in service}
    return parse(Container, given, Place(service["name"])) or Container()


def confinement(service: Mapping[str, Any], replica: str) -> list[Rule]:
    """Return the rules of a container. `replica` is the digit that chooses its user IDs."""
    first = f"1{service['number']:03d}"
    users, groups = f"0:{first}{replica}00000:{IDS}", f"0:{first}000000:{IDS + 1}"
    return [
        Rule(f"UIDMap={users}", f"--uidmap={users}"),
        Rule(f"GIDMap={groups}", f"--gidmap={groups}"),
        *(() if container_of(service).is_standard else _strict(service)),
        Rule("NoNewPrivileges=true", "--security-opt=no-new-privileges"),
        Rule("PidsLimit=0", "--pids-limit=0"),
    ]


def confinement_lines(service: Mapping[str, Any], replica: str) -> list[str]:
    """Return the rules as lines of a Quadlet."""
    return [rule.line for rule in confinement(service, replica)]


def standard_options(container: Container) -> list[str]:
    """Return the options of `podman run` that only the standard confinement has."""
    return [
        # For the hook freehold_agent/host/container_disk.py.
        f"--annotation=freehold.disk_mb={container.disk_mb}",
        f"--shm-size={container.shm_mb}m",
        "--systemd=false",
        *["--read-only"] * container.read_only,
        # Unlike Docker, Podman would pass those of --cap-add on to a user who is not root.
        *(f"--cap-drop={name}" for name in container.dropped),
    ]


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Any]:
        """Return them by name."""
        return {"confinement_lines": confinement_lines}
