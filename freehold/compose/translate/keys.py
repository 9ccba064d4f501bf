"""The keys of a Compose service that describe its container, and those that the platform does not map."""

import re
from typing import Any

from freehold.compose.read.service import ONLY_LOCAL, Service
from freehold.model.container import CAPABILITIES

MAPPED = (
    "image build platform pull_policy ports expose environment env_file healthcheck depends_on links volumes tmpfs "
    "command entrypoint profiles scale mem_limit cpus stop_grace_period deploy deploy.replicas deploy.resources "
    "deploy.resources.limits deploy.resources.limits.cpus deploy.resources.limits.memory "
    "deploy.resources.reservations build.context build.dockerfile build.args build.target build.network build.pull "
    "build.no_cache read_only cap_drop cap_add user working_dir init shm_size extra_hosts stop_signal configs secrets "
    "networks hostname volumes_from restart labels deploy.labels deploy.mode deploy.restart_policy"
)
# The plan does not mention these, because a program notices no difference.
SILENT = (
    "container_name logging tty stdin_open develop attach build.tags build.cache_from build.cache_to build.labels "
    "label_file annotations deploy.update_config deploy.rollback_config mem_reservation domainname"
)
HARMLESS = {
    "dns dns_search dns_opt mac_address external_links": "the platform sets up the network",
    "group_add userns_mode": "each replica has user IDs of its own",
    "deploy.placement deploy.endpoint_mode": "`x-freehold.hosts` chooses the hosts",
    "build.platforms build.shm_size build.extra_hosts": "Podman builds one image with its own settings",
    "ulimits sysctls pids_limit memswap_limit mem_swappiness oom_score_adj oom_kill_disable cpu_shares cpu_count "
    "cpu_percent cpu_period cpu_quota cpuset blkio_config security_opt deploy.resources.limits.pids "
    "deploy.resources.reservations.cpus deploy.resources.reservations.memory": "the platform sets these limits",
}
OF_HOST = "privileged devices device_cgroup_rules gpus pid ipc uts cgroup network_mode runtime"
OF_HOST += " deploy.resources.reservations.devices"
# Values that change nothing.
USUAL = {"network_mode": "bridge|default", "ipc": "private|shareable", "security_opt": "no-new-privileges([:=]true)?"}
# Programs ask for these to lock memory or to change priorities, and run without them.
OPTIONAL_CAPABILITIES = "AUDIT_WRITE DAC_READ_SEARCH IPC_LOCK MKNOD NET_RAW SYS_NICE SYS_PTRACE SYS_RESOURCE"
_NO_ACCESS = (
    f"replicas have no access to the host or to other containers. If the program works without it, {ONLY_LOCAL}"
)


def of_container(service: Service) -> dict[str, Any]:
    """Return the keys of the entry that say how the container runs."""
    fields = service.fields
    keys = {
        **{key: fields.text(key) for key in ("user", "working_dir", "stop_signal")},
        **{key: fields.flag(key) for key in ("init", "read_only")},
        "cap_drop": [name for name in _capabilities(service, "cap_drop") if name in ("ALL", *CAPABILITIES)],
        "cap_add": _added(service),
        "shm_mb": fields.mebibytes("shm_size"),
        "extra_hosts": _extra_hosts(service),
    }
    return {key: value for key, value in keys.items() if value}


def _capabilities(service: Service, key: str) -> list[str]:
    return [name.upper().removeprefix("CAP_") for name in service.fields.texts(key)]


def _added(service: Service) -> list[str]:
    wanted = _capabilities(service, "cap_add")
    for name in (one for one in wanted if one not in CAPABILITIES):
        if name in OPTIONAL_CAPABILITIES.split():
            service.notes.append(f"cap_add: it runs without {name}.")
        else:
            service.problems.append(f"cap_add: it asks for {name}, but {_NO_ACCESS}.")
    return [name for name in wanted if name in CAPABILITIES]


def _extra_hosts(service: Service) -> dict[str, str]:
    found = {}
    for name, address in service.fields.pairs("extra_hosts").items():
        if re.fullmatch(r"[0-9.]+", address or ""):
            found[name] = str(address)
        else:
            service.notes.append(
                f"extra_hosts: {name} is left out, because replicas reach neither their host nor IPv6."
            )
    return found


def report(service: Service) -> None:
    """Add a note or a problem for each key that is not mapped. An unknown key is a problem."""
    deploy = service.fields.below("deploy")
    resources = deploy.below("resources")
    build = service.fields.below("build")
    for fields in (service.fields, build, deploy, resources, *map(resources.below, ("limits", "reservations"))):
        for name, value in fields.values.items():
            key = fields.place.removeprefix(service.fields.place) + name
            if key in f"{MAPPED} {SILENT}".split() or name.startswith("x-") or not value or value == "false":
                continue
            if key in USUAL and all(re.fullmatch(USUAL[key], text) for text in fields.texts(name)):
                continue
            if reason := next((reason for keys, reason in HARMLESS.items() if key in keys.split()), ""):
                service.notes.append(f"{key}: not used, because {reason}.")
            elif key in OF_HOST.split():
                service.problems.append(f"{key}: {_NO_ACCESS}.")
            else:
                service.problems.append(
                    f"{key}: Freehold does not support this key. If the program works without it, {ONLY_LOCAL}."
                )
