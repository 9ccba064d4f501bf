"""The files of all services of a host, in the form that config_files expects."""

import base64
import hashlib
import json
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from pathlib import PurePosixPath
from typing import Any

from ansible_collections.freehold.platform.plugins.filter.service_confinement import container_of
from ansible_collections.freehold.platform.plugins.filter.service_container import FILES, job_options
from ansible_collections.freehold.platform.plugins.filter.service_volumes import SETTINGS
from ansible_collections.freehold.platform.plugins.filter.services import preferred_hosts, replica_network
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.services import start_check

from freehold.model.schedules import Schedule
from freehold.model.section import Place, parse
from freehold.model.services import without_texts
from freehold.model.tasks import RUNNER_MB
from freehold.model.volumes import mounts
from freehold.state.secret_versions import Secret, current

UNITS = "/etc/systemd/system"
QUADLETS = "/etc/containers/systemd/freehold"
HOME = "/etc/freehold/services"
# A service owns 1,000,000 user and group IDs: 1NNN000000 to 1NNN999999, where NNN is its own number. Replica R has the
# 65,536 users from 1NNNR00000, and the one-off container has those from 1NNN000000. All share the 65,537 groups from
# 1NNN000000; the last one can read secrets. Each container has a single range: with two, Podman would copy the image to
# change its owners.
ROOT_GROUP, SECRETS_GROUP = "1{number:03d}000000", "1{number:03d}065536"
SPARE_FOLDER = "secrets-rotation"
ONE_OFF_FOLDER = "pre-deploy"
RUNNER_LINK = UNITS + "/multi-user.target.wants/svc-{}@1.service"


@dataclass(frozen=True)
class Credentials:
    """What one kind of container gets: a folder of secrets, and a file of secret variables."""

    folder: str
    files: dict[str, str]
    environment: str
    variables: dict[str, str]

    def entries(
        self, service: Mapping[str, Any], authority: str, own: Mapping[str, Secret]
    ) -> Iterator[dict[str, Any]]:
        """Yield its files for config_files."""
        container = container_of(service)
        mode = "0444" if container.is_standard else "0440"
        readable = {"group": SECRETS_GROUP.format(number=service["number"]), "mode": mode}
        yield {"content": authority, "dest": f"{self.folder}/ca.crt", **readable}
        # The folder is read-only, so a file of `files` needs something to be mounted on.
        mounted = {PurePosixPath(one.path).name for one in container.files if one.is_among_secrets}
        for name in sorted(mounted.difference(self.files)):
            yield {"content": "", "dest": f"{self.folder}/{name}", **readable}
        for name, value in self.files.items():
            version = f" version={own[name].version}" if name in own else ""
            audit = f"delivered service={service['name']} secret={name}{version}"
            yield {"content": value, "dest": f"{self.folder}/{name}", "secret": True, "audit": audit, **readable}
        if self.variables:
            # A change of this file makes `pre_deploy` run, which it also must when it is added to an entry.
            mark = "# No pre_deploy.\n" * (self.folder.endswith(ONE_OFF_FOLDER) and not _runs_once(service))
            yield {"content": mark + _lines(self.variables), "dest": self.environment, "mode": "0600", "secret": True}


def _runs_once(service: Mapping[str, Any]) -> bool:
    """Return whether it has a container that runs before each deploy. A job can use the command of its image."""
    return bool(service["pre_deploy"] or service.get("is_job"))


def _lines(variables: Mapping[str, str]) -> str:
    return "".join(f"{name}={value}\n" for name, value in sorted(variables.items()))


def _credentials(
    service: Mapping[str, Any], folder: str, secrets: Mapping[str, str], given: Mapping[str, Any] | None
) -> Credentials:
    home, one_off = f"{HOME}/{service['name']}", folder == ONE_OFF_FOLDER
    files = {name: secrets[name] for name in service["secrets"] + service["pre_deploy_secrets"] * one_off}
    variables = {}
    if given:
        got = given["one_off" if one_off else "replica"]
        variables = dict(got["variables"])
        files |= {name: variables[name] for name in got["files"]}
        files |= {"external.crt": given["authorities"]} if given["authorities"] else {}
    return Credentials(f"{home}/{folder}", files, f"{home}/needs{'-pre-deploy' * one_off}.env", variables)


def _folders(service: Mapping[str, Any], used: str) -> list[dict[str, Any]]:
    """Return the folder of a service, and those with its secrets.

    An entry point that drops root also drops the group that can read secrets. So with the standard confinement, all can
    read them, and the folder above keeps the host's users out.
    """
    home = f"{HOME}/{service['name']}"
    root, readers = (group.format(number=service["number"]) for group in (ROOT_GROUP, SECRETS_GROUP))
    inner = [{"path": f"{home}/{folder}", "group": readers, "mode": "0750"} for folder in (used, ONE_OFF_FOLDER)]
    if container_of(service).is_standard:
        return [{"path": home, "group": root, "mode": "0750"}, *(one | {"mode": "0755"} for one in inner)]
    # In this order, no secret is open for a moment when the confinement changes.
    return [*inner, {"path": home}]


def _delivered(service: Mapping[str, Any], own: Mapping[str, Secret]) -> list[dict[str, Any]]:
    """Return the file from which a host makes the `files` of each container (freehold_agent/host/container_disk.py)."""
    container, secrets = container_of(service), {name: one.value for name, one in own.items()}
    files = [
        {
            "path": one.path,
            "folder": one.folder,
            "mode": one.mode,
            "base64": base64.b64encode(one.data(secrets)).decode(),
        }
        | ({"variable": one.variable} if one.variable else {})
        | ({"read_only": True} if one.read_only else {})
        for one in sorted(container.files, key=lambda one: one.path)
    ]
    content = json.dumps({"files": files}, indent=2) + "\n"
    return [{"content": content, "dest": FILES.format(service["name"]), "mode": "0600", "secret": True}] * bool(files)


def _job(container: Mapping[str, Any], image: str) -> dict[str, Any]:
    """Return the file from which a host starts single runs of a container (freehold_agent/jobs/container.py)."""
    service = container["service"]
    described = {
        "service": service["name"],
        "image": image,
        "options": job_options(container),
        "words": list(map(str, service["entrypoint"][1:])),
        "network": service["gateway"].rpartition(".")[0],
        "secrets": container["folder"],
        "bundle": container["needs"]["bundle"] if container["needs"] else "",
        "memory_mb": int(service["memory_mb"]),
        "cpus": float(service["cpus"]),
        "drain_seconds": int(service["drain_seconds"]),
        "is_task": bool(service["task"]),
    }
    if container_of(service).is_standard:
        described["confinement"] = service["confinement"]
    dest = f"{HOME}/{service['name']}/{'owner' if container['one_off'] else 'user'}.json"
    return {"content": json.dumps(described, indent=2) + "\n", "dest": dest}


def _replicas(container: Mapping[str, Any]) -> Iterator[dict[str, Any]]:
    """Yield the unit of a service's replicas, or of a task's runner, and what starts it after a reboot."""
    service = container["service"]
    unit = f"svc-{service['name']}@"
    if not service["task"]:
        yield {"src": "service.container.j2", "dest": f"{QUADLETS}/{unit}.container", "vars": container}
        # systemd generates only instances that have a link. The other replicas follow the load and need none.
        for replica in range(1, service["least"] + 1):
            yield {"link": f"{unit}.container", "dest": f"{QUADLETS}/{unit}{replica}.container"}
        return
    task = service["task"] | {
        "command": list(map(str, service["command"])),
        "has_routes": bool(service["routes"]),
        "listen": f"{replica_network(service, '')}.11:{service['port']}",
    }
    yield {"content": json.dumps(task, indent=2) + "\n", "dest": f"{HOME}/{service['name']}/task.json"}
    yield {"src": "runner.service.j2", "dest": f"{UNITS}/{unit}.service", "vars": container}
    if service["least"]:
        yield {"link": f"../{unit}.service", "dest": RUNNER_LINK.format(service["name"])}


def read_schedules(service: Mapping[str, Any]) -> list[dict[str, Any]]:
    """Return the schedules of a service as its hosts run them, with the names of their units."""
    schedules = (parse(Schedule, one, Place(service["name"])) for one in service["schedules"])
    return [_timed(one, f"svc-{service['name']}.{one.name}") for one in schedules if one]


def _timed(schedule: Schedule, unit: str) -> dict[str, Any]:
    return {
        "name": schedule.name,
        "command": list(map(str, schedule.command)),
        "timeout_seconds": schedule.timeout_seconds,
        "retries": schedule.retries,
        "events": (events := schedule.events),
        "unit": f"{unit}.service",
        # A timer that got another time would at once make up for the last such time. A new timer does not.
        "timer": f"{unit}.{hashlib.sha256(str(events).encode()).hexdigest()[:8]}.timer",
    }


def _schedule_files(service: Mapping[str, Any]) -> Iterator[dict[str, Any]]:
    for one in read_schedules(service):
        variables = {"owner": service["name"], "schedule": one}
        yield {"src": "schedule.service.j2", "dest": f"{UNITS}/{one['unit']}", "vars": variables}
        yield {"src": "schedule.timer.j2", "dest": f"{UNITS}/{one['timer']}", "vars": variables}


def service_files(
    services: list[dict[str, Any]],
    images: dict[str, str],
    pre_deploy_images: dict[str, str],
    secrets: dict[str, str],
    authority: str,
    *,
    step: str = "",
    needs: dict[str, dict[str, Any]] | None = None,
    stored: Mapping[str, Any] | None = None,
) -> dict[str, list[Any]]:
    """Return `files`, `directories`, `purge` and `absent` for config_files.

    `images` and `pre_deploy_images` have the image of each service, `secrets` the value of each secret, both by name.
    `authority` is the certificate of the CA in PEM. `step` is that of a rotation of secrets. `needs` is the result of
    `needs_given`, and `stored` the variable `service_secrets`.
    """
    # Replicas read their passwords for each connection, but their user's name only once. So while the name changes,
    # new replicas get another folder than those that still run.
    used = SPARE_FOLDER if step == "accept" else "secrets"
    absent = [] if step in ("accept", "switch") else [f"{HOME}/{one['name']}/{SPARE_FOLDER}" for one in services]
    files: list[dict[str, Any]] = []
    directories: list[dict[str, Any]] = [{"path": QUADLETS}, {"path": HOME}, {"path": SETTINGS}]
    purge = [QUADLETS, SETTINGS]
    for service in services:
        name = service["name"]
        home, unit = f"{HOME}/{name}", f"{QUADLETS}/svc-{name}"
        given, own = (needs or {}).get(name), current(stored or {}, name)
        settings = _lines(service["settings"]).replace("{gateway}", service["gateway"])
        directories += _folders(service, used)
        files += (delivered := _delivered(service, own))
        absent += [FILES.format(name)] * (not delivered)
        files += [
            {"src": "service.network.j2", "dest": f"{unit}.network", "vars": {"service": service}},
            {"content": settings, "dest": f"{home}/settings.env", "mode": "0600", "secret": True},
        ]
        shared = [f"{home}/settings.env"]
        if own:
            # With all names, so that the replicas are also replaced when a secret leaves that is only a file.
            variables = f"# {' '.join(sorted(own))}\n" + _lines(
                {key: one.value for key, one in own.items() if one.is_variable}
            )
            shared.append(f"{home}/secrets.env")
            files.append({"content": variables, "dest": shared[-1], "mode": "0600", "secret": True})
        else:
            absent.append(f"{home}/secrets.env")
        for folder, image in ((used, images[name]), (ONE_OFF_FOLDER, pre_deploy_images[name])):
            got = _credentials(service, folder, secrets, given)
            got.files.update({key: one.value for key, one in own.items()})
            container = {
                "service": service,
                "needs": given and {"names": given["names"], "bundle": given["bundle"]},
                "environments": shared + [got.environment] * bool(got.variables),
                "image": image,
                "folder": got.folder,
                "one_off": folder != used,
            }
            purge.append(got.folder)
            absent += [] if got.variables else [got.environment]
            files += got.entries(service, authority, own)
            files.append(_job(container, images[name]))
            if folder == used:
                files += _replicas(container)
            elif _runs_once(service):
                files.append({"src": "service.container.j2", "dest": f"{unit}-pre-deploy.container", "vars": container})
        files += _schedule_files(service)
        if "start_check" in service:
            check = json.dumps(service["start_check"], indent=2) + "\n"
            files.append({"content": check, "dest": f"{home}/{start_check.FILE}", "mode": "0600", "secret": True})
        else:
            absent.append(f"{home}/{start_check.FILE}")
        absent += [RUNNER_LINK.format(name)] * (not service["least"])
    return {"files": files, "directories": directories, "purge": purge, "absent": absent}


def without_contents(service: Mapping[str, Any]) -> dict[str, Any]:
    """Return a service without what can have secrets: `files`, `settings`, its check, and the texts in its needs."""
    check = {"start_check": service["start_check"] | {"command": []}} if "start_check" in service else {}
    folders = [{"folder": name} for name in sorted({one.get("folder", "") for one in service["files"]} - {""})]
    return {**service, "files": folders, "settings": {}, "needs": without_texts(service["needs"]), **check}


def secret_clashes(services: list[dict[str, Any]], stored: Mapping[str, Any], needs: Mapping[str, Any]) -> list[str]:
    """Return a message for each secret of `service_secrets` whose name its service uses for something else."""
    found = []
    for service in services:
        places = {key: service[key] for key in ("settings", "secrets", "pre_deploy_secrets")}
        places["needs"] = needs[service["name"]]["replica"]["variables"] if service["name"] in needs else {}
        found += [
            f"`freehold secrets` gives {service['name']} {name}, and so does its `{key}`"
            for name in current(stored, service["name"])
            for key, names in places.items()
            if name in names
        ]
    return found


def missing_file_secrets(services: list[dict[str, Any]], stored: Mapping[str, Any]) -> list[str]:
    """Return a message for each secret that `files` names, and that `service_secrets` lacks."""
    return [
        f"`files` of {service['name']} needs the secret {one.secret}: "
        f"run `freehold secrets set {service['name']} {one.secret}`"
        for service in services
        for one in container_of(service).files
        if one.secret and one.secret not in current(stored, service["name"])
    ]


def service_memory(services: list[dict[str, Any]]) -> int:
    """Return the memory in MiB that all replicas on a host may take, with one scheduled run for each service."""
    return sum(
        int(one["memory_mb"]) * (int(one["most"]) * one["task"].get("concurrency", 1) + bool(one["schedules"]))
        + RUNNER_MB * bool(one["task"] and one["most"])
        for one in services
    )


def _reached(service: Mapping[str, Any], network_prefix: str) -> dict[str, Any]:
    """Return how a host reaches the replicas of a service."""
    return {
        "name": service["name"],
        "kind": service["kind"],
        "network": f"{network_prefix}.{service['number']}",
        "port": int(service["port"]),
        "health": service["health"],
        "is_standard": service.get("confinement") == "standard",
    } | ({"start_seconds": seconds} if (seconds := service.get("start_seconds")) else {})


def watched_services(services: list[dict[str, Any]], network_prefix: str) -> list[dict[str, Any]]:
    """Return the services whose replicas are killed when they hang."""
    return [
        {"service": _reached(service, network_prefix), "hang_seconds": seconds}
        for service in services
        if (seconds := int(service.get("hang_seconds") or 0))
    ]


def keeper_services(
    services: list[dict[str, Any]], groups: dict[str, list[str]], network_prefix: str
) -> list[dict[str, Any]]:
    """Return what a host needs to know about its services whose replicas come and go."""
    return [
        {
            **_moving(service, network_prefix),
            "metrics": service["metrics"],
            "hosts": sorted(groups[service["hosts"]]),
            "min": int(service["scaling"].get("min", 1)),
            "max": int(service["scaling"].get("max", 1)),
            "asked_often": any(metric.get("query") for metric in service["scaling"].get("metrics", [])),
            "is_singleton": service["singleton"],
        }
        for service in services
        if service["scaling"] or service["singleton"]
    ]


def singleton_services(
    services: list[dict[str, Any]], groups: dict[str, list[str]], network_prefix: str
) -> list[dict[str, Any]]:
    """Return the singletons, each with its hosts in the order in which they take a free lock."""
    return [
        {"service": _moving(service, network_prefix), "hosts": preferred_hosts(service, groups)}
        for service in services
        if service["singleton"]
    ]


def released_services(
    services: list[dict[str, Any]], groups: dict[str, list[str]], network_prefix: str
) -> dict[str, dict[str, Any]]:
    """Return what a host needs to know to take part in the releases of its services."""
    scaled = keeper_services([one for one in services if one["scaling"]], groups, network_prefix)
    shares = {one["name"]: {key: one[key] for key in ("name", "hosts", "min", "max")} for one in scaled}
    return {
        one["name"]: {
            "service": _moving(one, network_prefix)
            | {"replicas": int(one["least"]), "pre_deploy": _runs_once(one)}
            | {"is_singleton": one["singleton"], "is_task": bool(one["task"])},
            "scaling": shares.get(one["name"], {}),
            "has_schedules": bool(one["schedules"]),
            "may_overlap": _may_overlap(one, groups),
            "memory_mb": int(one["memory_mb"]),
        }
        for one in services
    }


def _may_overlap(service: Mapping[str, Any], groups: dict[str, list[str]]) -> bool:
    """Return whether a host may run more replicas during a release. A volume or a worker can rely on being alone."""
    is_shared = service["kind"] == "web" or len(groups[service["hosts"]]) > 1
    # Twice as many sessions could exceed `connections`.
    has_sessions = any(service["needs"].get("postgres", {}).get(key) for key in ("owner", "trusted"))
    return is_shared and not (has_sessions or service["volumes"] or service["task"] or service["singleton"])


def release_leaders(services: list[dict[str, Any]], groups: dict[str, list[str]]) -> dict[str, Any]:
    """Return what a host needs to know to lead the release of any service."""
    return {
        "hosts": {one["name"]: preferred_hosts(one, groups) for one in services},
        "prepared": [one["name"] for one in services if _runs_once(one)],
        "keep_files": [one["name"] for one in services if not one["take_back"] and _writes_volume(one)],
        "routed": [one["name"] for one in services if one["kind"] == "web" and one["routes"]],
        "singletons": [one["name"] for one in services if one["singleton"]],
    }


def _writes_volume(service: Mapping[str, Any]) -> bool:
    return any(one.mode == "rw" for one in mounts(service["volumes"]))


def _moving(service: Mapping[str, Any], network_prefix: str) -> dict[str, Any]:
    more = {"drain_seconds": int(service["drain_seconds"]), "is_called": service["is_called"]}
    return _reached(service, network_prefix) | more


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Any]:
        """Return them by name."""
        filters = (
            *(service_files, without_contents, read_schedules, service_memory, secret_clashes, missing_file_secrets),
            *(keeper_services, watched_services, singleton_services, released_services, release_leaders),
        )
        return {one.__name__: one for one in filters}
