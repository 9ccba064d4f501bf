"""Give the volumes of a project their names on the platform. A volume keeps the name that it has."""

import hashlib
from collections.abc import Sequence
from pathlib import Path

from freehold.compose.read import mounts
from freehold.compose.read.mounts import Mount
from freehold.compose.read.project import Project
from freehold.compose.read.service import Service
from freehold.compose.read.texts import short_name, slug
from freehold.model import volumes

Use = tuple[Service, Mount]


def known(project: Project) -> set[str]:
    """Return the volumes that a project has, has had, or is granted."""
    inventory, owner = project.inventory, project.inventory.owners.get(project.name)
    return {
        *(item.partition(":")[0] for one in project.previous for item in one.get("volumes", [])),
        *(str(one.get("volume")) for one in inventory.grants if one["project"] == project.name),
        *(owner.names.get("volume", []) if owner else []),
    }


def had(service: Service, mount: Mount, project: Project) -> bool:
    """Return whether the last deploy gave a service the volume for this mount."""
    return any(_had(service, mount, name) for name in _candidates(service, mount, project))


def choose(uses: Sequence[Use], project: Project) -> dict[Use, str]:
    """Return the name of each volume. Of those that would get the same, all but one get a checksum."""
    names, existing = {}, known(project)
    rivals: dict[str, dict[str, list[Use]]] = {}
    # Among new ones, a named volume gets the plain name.
    for use in sorted(uses, key=lambda use: (use[1].kind != "volume" or not use[1].source, _identity(*use))):
        plain, names[use] = _candidates(*use, project)
        if names[use] not in existing:
            rivals.setdefault(plain, {}).setdefault(names[use], []).append(use)
    for plain, alike in rivals.items():
        groups = list(alike.values())
        holders = [group for group in groups if any(_had(*use, plain) for use in group)]
        if groups[1:] and plain in existing and len(holders) != 1:
            project.problems.append(
                f"volumes: {' or '.join(_identity(*group[0]) for group in groups)} may have the files of the volume "
                f"{plain}. Deploy once with only the one that has them, and then add the others."
            )
        names |= dict.fromkeys((holders or groups)[0], plain)
    return names


def _had(service: Service, mount: Mount, name: str) -> bool:
    return any(one[:2] == (name, mount.target) for one in volumes.mounts(service.previous.get("volumes", [])))


def _identity(service: Service, mount: Mount) -> str:
    """Return a text that is the same only for mounts that Compose gives the same files."""
    if mount.kind == "bind":
        return mounts.shown(service, mount)
    own = mounts.declaration(service, mount).text("name")
    return own or mount.source or f"{service.key}:{mount.target}"


def _candidates(service: Service, mount: Mount, project: Project) -> tuple[str, str]:
    """Return the usual name of a volume, and the one for when that is taken."""
    plain, checksum = _plain(service, mount, project), hashlib.sha256(_identity(service, mount).encode()).hexdigest()
    other = short_name(project.name, plain.removeprefix(f"{project.name}-"), checksum[:6])
    # Nothing remains of a name in another script than Latin.
    return (other if plain == project.name and plain not in known(project) else plain), other


def _plain(service: Service, mount: Mount, project: Project) -> str:
    if mount.kind == "bind":
        path, folder = Path(mount.source), service.document.parser.folder
        # The start of a path outside the project differs between operators.
        parts = path.relative_to(folder).parts if path.is_relative_to(folder) else path.parts[-2:]
        return short_name(project.name, *parts or ["folder"])
    if not mount.source:
        return short_name(project.name, service.name.removeprefix(project.name), mount.target)
    declared = mounts.declaration(service, mount)
    name, is_whole = slug(declared.text("name") or mount.source), declared.text("name") or declared.flag("external")
    if is_whole and name in known(project):
        return name
    return short_name(project.name, name.removeprefix(f"{project.name}-") if is_whole else name)
