"""The files of all services of a host, in the form that config_files expects."""

from __future__ import annotations

from typing import Any

QUADLETS = "/etc/containers/systemd/freehold"
HOME = "/etc/freehold/services"
# A service owns 1,000,000 user and group IDs: 1NNN000000 to 1NNN999999, where NNN is its own number. Replica R has the
# 65,536 users from 1NNNR00000, and the one-off container has those from 1NNN000000. All share the 65,537 groups from
# 1NNN000000; the last one can read secrets. Each container has a single range: with two, Podman would copy the image to
# change its owners.
SECRETS_GROUP = "1{number:03d}065536"
SPARE_FOLDER = "secrets-rotation"


def service_files(
    services: list[dict[str, Any]],
    images: dict[str, str],
    pre_deploy_images: dict[str, str],
    secrets: dict[str, str],
    authority: str,
    *,
    step: str = "",
    needs: dict[str, dict[str, Any]] | None = None,
) -> dict[str, list[Any]]:
    """Return `files`, `directories`, `purge` and `absent` for config_files.

    `images` and `pre_deploy_images` have the image of each service, `secrets` the value of each secret, both by name.
    `authority` is the certificate of the CA in PEM. `step` is that of a rotation of secrets. `needs` is the result of
    `needs_given`.
    """
    # Replicas read their passwords for each connection, but their user's name only once. So while the name changes,
    # new replicas get another folder than those that still run.
    used = SPARE_FOLDER if step == "accept" else "secrets"
    absent = [] if step in ("accept", "switch") else [f"{HOME}/{one['name']}/{SPARE_FOLDER}" for one in services]
    files: list[dict[str, Any]] = []
    directories: list[dict[str, Any]] = [{"path": QUADLETS}, {"path": HOME}]
    purge = [QUADLETS]
    for service in services:
        home, group = f"{HOME}/{service['name']}", SECRETS_GROUP.format(number=service["number"])
        unit = f"{QUADLETS}/svc-{service['name']}"
        settings = "".join(f"{name}={value}\n" for name, value in sorted(service["settings"].items()))
        directories.append({"path": home})
        first = len(files)
        files += [
            {"src": "service.network.j2", "dest": f"{unit}.network", "vars": {"service": service}},
            {
                "content": settings.replace("{gateway}", service["gateway"]),
                "dest": f"{home}/settings.env",
                "mode": "0640",
            },
        ]
        kinds = {used: (f"{unit}@.container", images, service["secrets"])}
        if service["pre_deploy"]:
            names = service["secrets"] + service["pre_deploy_secrets"]
            kinds["pre-deploy"] = (f"{unit}-pre-deploy.container", pre_deploy_images, names)
        for folder, (dest, refs, names) in kinds.items():
            environment = f"{home}/needs{'-pre-deploy' * (folder != used)}.env"
            values = {name: secrets[name] for name in names}
            if given := (needs or {}).get(service["name"]):
                got = given["replica" if folder == used else "one_off"]
                values |= {name: got["variables"][name] for name in got["files"]}
                values |= {"external.crt": given["authorities"]} if given["authorities"] else {}
                lines = "".join(f"{name}={value}\n" for name, value in sorted(got["variables"].items()))
                files.append({"content": lines, "dest": environment, "mode": "0600", "secret": True})
            variables = {
                "service": service,
                "needs": given and {"file": environment, "names": given["names"], "bundle": given["bundle"]},
                "image": refs[service["name"]],
                "folder": f"{home}/{folder}",
                "number": f"1{service['number']:03d}",
                "one_off": folder != used,
            }
            purge.append(f"{home}/{folder}")
            directories.append({"path": f"{home}/{folder}", "group": group, "mode": "0750"})
            files.append({"src": "service.container.j2", "dest": dest, "vars": variables})
            files.append({"content": authority, "dest": f"{home}/{folder}/ca.crt", "group": group, "mode": "0440"})
            files += [
                {"content": value, "dest": f"{home}/{folder}/{name}", "group": group, "mode": "0440", "secret": True}
                for name, value in values.items()
            ]
        written = {file["dest"] for file in files[first:]}
        absent += [path for path in (f"{home}/needs.env", f"{home}/needs-pre-deploy.env") if path not in written]
        # After a reboot, systemd generates only instances that have a link. The other replicas follow the load and need
        # none.
        files += [
            {"link": f"svc-{service['name']}@.container", "dest": f"{unit}@{replica}.container"}
            for replica in range(1, service["least"] + 1)
        ]
    return {"files": files, "directories": directories, "purge": purge, "absent": absent}


def service_memory(services: list[dict[str, Any]]) -> int:
    """Return the memory in MiB that all replicas on a host may take together."""
    return sum(int(service["memory_mb"]) * int(service["most"]) for service in services)


def keeper_services(
    services: list[dict[str, Any]], groups: dict[str, list[str]], network_prefix: str
) -> list[dict[str, Any]]:
    """Return what a host needs to know about its services to start and stop replicas with the load."""
    return [
        {
            "name": service["name"],
            "kind": service["kind"],
            "network": f"{network_prefix}.{service['number']}",
            "port": int(service["port"]),
            "health": service["health"],
            "metrics": service["metrics"],
            "drain_seconds": int(service["drain_seconds"]),
            "hosts": sorted(groups[service["hosts"]]),
            "min": int(service["scaling"]["min"]),
            "max": int(service["scaling"]["max"]),
            "asked_often": any(metric.get("query") for metric in service["scaling"]["metrics"]),
        }
        for service in services
        if service["scaling"]
    ]


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Any]:
        """Return them by name."""
        return {one.__name__: one for one in (keeper_services, service_files, service_memory)}
