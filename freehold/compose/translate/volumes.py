"""Decide what each mount becomes: a volume for data, `files` for settings, or nothing."""

import re
from collections.abc import Sequence
from pathlib import PurePosixPath

from freehold.compose.read import mounts
from freehold.compose.read.mounts import Mount
from freehold.compose.read.project import Project
from freehold.compose.read.service import Service
from freehold.compose.translate import binds, code_mounts, files, program_keys, volume_names
from freehold.model.volumes import GROUP, TEMPORARY, is_disposable

# Each container has its own, or needs none.
_GIVEN = (TEMPORARY, "/dev/shm", "/etc/localtime", "/etc/timezone", "/dev/urandom", "/dev/random")  # noqa: S108


def fill(project: Project) -> None:
    """Give each application its `volumes`, `writable` and `files`. Those that share a volume get the same host."""
    found = [(one, mount) for one in project.applications for mount in mounts.of(one)]
    # A folder that one service writes is data for those that read it too.
    data = {mount.source for one, mount in found if mount.kind == "bind" and binds.is_data(one, mount)}
    uses = [(one, mount) for one in project.applications for mount in _fill(one, project, data)]
    names, existing = volume_names.choose(uses, project), volume_names.known(project)
    for one, mount in uses:
        one.entry.setdefault("volumes", []).append(f"{names[one, mount]}:{mount.target}{':ro' * mount.is_read_only}")
        if names[one, mount] not in existing and (one, mount) in found:
            _report_new(one, mount)
    kept = [(one, mount) for one, mount in found if mount.source in data]
    for one, mount in kept:
        if any(other is not one and mount.source.startswith(f"{each.source}/") for other, each in kept):
            one.problems.append(
                f"volumes: {mounts.shown(one, mount)} is inside a folder that another service mounts, but each becomes "
                "a volume of its own. Mount the same folder in both."
            )
    for one in (one for one in project.applications if not one.previous):
        _check_lent(one, project, uses)
    _place(project)


def _check_lent(service: Service, project: Project, uses: Sequence[volume_names.Use]) -> None:
    """Stop if `volumes_from` would share nothing, or a volume without a name, which each service gets for itself."""
    for key in (text.split(":")[0] for text in service.fields.texts("volumes_from")):
        lender = next((one for one in project.services if one.key == key), None)
        lent = mounts.of(lender) if lender and not lender.fields.texts("volumes_from") else []
        if not lent or any(
            not each.source and (one is lender or each in lent) for one, each in uses if one in (lender, service)
        ):
            service.problems.append(
                f"volumes_from: it would not get all the files of {key}. Mount a named volume in both services instead."
            )


def _fill(service: Service, project: Project, data: set[str]) -> list[Mount]:
    """Add `writable` and `files` to an entry, and return the mounts that become volumes."""
    # By folder, what the user lets the containers lose. An item can have a size.
    given_up = {item.partition(":")[0].rstrip("/"): item.rstrip("/") for item in service.extension.texts("writable")}
    every = mounts.of(service)
    taken = {*_GIVEN, *given_up, *(one.target for one in every)}
    own = [one for one in every if one.target not in (*_GIVEN, *given_up)]
    code = [one.target for one in every if code_mounts.is_code(service, one)]
    delivered, writable, copied = files.of_configs(service), [], set()
    for mount in (one for one in every if one.target in given_up):
        if mount.target not in code and mount.source not in data and binds.is_copy(service, mount):
            delivered += files.of_mount(service, mount)
            del given_up[mount.target]
        elif mount.target in code and not service.fields.flag("read_only"):  # the container's disk takes it
            del given_up[mount.target]
    volumes = []
    for mount in own:
        if mount.kind == "tmpfs":
            writable.append(mount.target + f":{mount.size_mb}" * bool(mount.size_mb))
        elif mount.target in code:
            service.notes.append(f"volumes: {mount.target} is not mounted. It has the code of the image.")
            volumes += [] if mount.is_read_only else code_mounts.kept_below(service, mount, project, taken)
        elif mount.kind == "volume":
            volumes += _of_volume(service, mount, project, code)
        elif mount.kind != "bind" or binds.is_of_host(service, mount):
            binds.refuse(service, mount)
        elif mount.source in data:
            volumes.append(mount)
        else:
            delivered += binds.copies(service, mount, writable)
            copied.add(mount.target)
    taken |= {one.target for one in volumes}
    volumes += [one for folder in _of_image(service, project, taken) for one in _unnamed(service, folder, project)]
    _report_temporary(service, every)
    items = files.items(service, delivered)
    keys = {
        "writable": [item for item in dict.fromkeys((*given_up.values(), *writable)) if item != TEMPORARY],
        "files": [one | {"read_only": True} if one.get("folder", one["path"]) in copied else one for one in items],
    }
    service.entry |= {key: value for key, value in keys.items() if value}
    return volumes


def _of_volume(service: Service, mount: Mount, project: Project, code: Sequence[str]) -> list[Mount]:
    """Return a mount of the type `volume`, unless it needs no volume."""
    if re.match("[A-Za-z]:", mount.target):
        service.problems.append(
            f"volumes: Compose reads {mount.target} as a Windows drive. Give the volume a longer key."
        )
        return []
    if not mount.source:
        # Below mounted code, it usually only uncovers the image's files, such as .venv. A volume would miss updates.
        folder = PurePosixPath(mount.target)
        is_code = any(map(folder.is_relative_to, code)) and not code_mounts.DATA.fullmatch(folder.name)
        return [] if is_code else _unnamed(service, mount.target, project)
    declared = mounts.declaration(service, mount)
    is_folder = declared.below("driver_opts").text("type") in ("", "none", "bind")
    if mount.is_part or not is_folder or declared.text("driver") not in ("", "local"):
        service.problems.append(
            f"volumes: the platform creates {mount.source} as a folder of its own. Remove `driver`, `driver_opts` and "
            "`subpath`, and copy the files in after the deploy (docs/deploy/files.md)."
        )
    return [mount]


def _unnamed(service: Service, folder: str, project: Project) -> list[Mount]:
    """Return the volume for a folder that Docker would give each container, unless its files may be lost."""
    if volume_names.had(service, mount := Mount("volume", "", folder), project):
        return [mount]
    if service.is_job or is_disposable(folder):
        return []
    if program_keys.count(service) > 1 or service.extension.values.keys() & {"replicas", "scaling"}:
        service.problems.append(
            f"volumes: each replica would lose the files in {folder} when it stops. Mount a named volume there. If "
            f"they may be lost, set `x-freehold: {{writable: [{folder}]}}`."
        )
        return []
    return [mount]


def _of_image(service: Service, project: Project, taken: set[str]) -> list[str]:
    """Return the other folders that its image declares as volumes. Until it is built, the last deploy counts."""
    before = (item.split(":")[1] for item in service.previous.get("volumes", []))
    kept = [folder for folder in before if volume_names.had(service, Mount("volume", "", folder), project)]
    return [folder for folder in (service.declared.volumes if service.declared else kept) if folder not in taken]


def _report_temporary(service: Service, found: Sequence[Mount]) -> None:
    for mount in (one for one in found if one.target == TEMPORARY and one.source and not service.previous):
        service.questions.append(
            f"Run without `{mounts.shown(service, mount)}` at {TEMPORARY}? Each container has its own {TEMPORARY}, and "
            "loses it when it stops. To keep or share files, mount it at another folder."
        )


def _report_new(service: Service, mount: Mount) -> None:
    """Ask about a new volume that has files under Compose."""
    copy_in = "copy them in after the deploy (docs/deploy/files.md)"
    if mount.kind == "volume":
        declared = mounts.declaration(service, mount)
        if declared.flag("external") or declared.below("driver_opts").text("device"):
            service.questions.append(
                f"Start the external volume {mount.source} without the files that it has? If you need them, {copy_in}."
            )
        return
    if service.document.boundary.is_open(source := service.path(mount.source)) and files.below(source):
        service.questions.append(
            f"Start {mounts.shown(service, mount)} as an empty volume, without the files that it has here? If they are "
            f"settings, mount it with `:ro`. If they are data, {copy_in}."
        )
    # Under Compose the folder has the owner that it has on the host, which is often the reason for `user`.
    if not mount.is_read_only and service.fields.text("user").partition(":")[0] not in ("", "0", "root"):
        service.notes.append(
            "volumes: if the image has the mounted folder, a new volume gets its owner. If `user` cannot write there, "
            "remove that key, or run `chown` in a job."
        )


def _place(project: Project) -> None:
    """Give the same group to services that share a volume, and report what a new volume means."""
    names = {one: {item.partition(":")[0] for item in one.entry.get("volumes", [])} for one in project.applications}
    chosen_by: dict[Service, list[str]] = {}
    for service in (one for one in names if names[one]):
        if service not in chosen_by:
            sharing = [service]
            for one in sharing:
                sharing += [other for other in names if names[other] & names[one] and other not in sharing]
            chosen_by |= dict.fromkeys(sharing, sorted({one.extension.text("hosts") for one in sharing} - {""}))
        chosen = chosen_by[service]
        group = service.extension.text("hosts") or next(iter(chosen), GROUP)
        service.entry |= {"hosts": group} if chosen else {}
        if (hosts := project.inventory.groups.get(group, 0)) != 1:
            service.problems.append(
                f"volumes: its files are on one host, but the group {group} has {hosts}. Add "
                f"`{GROUP}: {{hosts: {{HOST: {{}}}}}}` with an app host to hosts.yml, and leave `hosts` out."
            )
        elif set(service.entry["volumes"]) - set(service.previous.get("volumes", [])):
            service.notes.append(
                f"volumes: no failover. It runs only on the host of the group {group}, and is down during a deploy. A "
                "new volume starts empty or with the image's files, and is backed up every hour."
            )
