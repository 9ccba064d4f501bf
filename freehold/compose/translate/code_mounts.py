"""A mounted folder whose code the image has already. The mount is left out, so data below it needs a volume."""

import re
from collections.abc import Collection, Iterator
from pathlib import Path, PurePosixPath

from freehold.compose.read import mounts, origin
from freehold.compose.read.mounts import Mount
from freehold.compose.read.project import Project
from freehold.compose.read.service import Service
from freehold.compose.translate import binds, build_context, files, volume_names
from freehold.model import volumes

DATA = re.compile(r"(?i)data|storage|uploads?|media|attachments")
_CODE = re.compile(r"(?i)\.(py|rb|php|[cm]?[jt]sx?|go|rs|java|exs?|html|s?css)$")
_OF_TOOLS = re.compile(r"\..*|node_modules|vendor|venv|__pycache__|tests?|spec|fixtures")
# It looks this many folders deep. The question covers the rest.
_DEPTH = 2


def is_code(service: Service, mount: Mount) -> bool:
    """Return whether a mount only repeats what the build has copied into the image."""
    context, recipe, source = service.source.context, service.source.recipe, service.path(mount.source)
    if mount.kind != "bind" or not context or not recipe or not source.is_relative_to(context) or not source.is_dir():
        return False
    if not all(map(service.document.boundary.is_open, (source, recipe))):
        return False
    is_copied = build_context.is_copied(source.relative_to(context), recipe, service.source.options)
    return is_copied and (source == context or (files.is_too_large(source) and not binds.is_data(service, mount)))


def kept_below(service: Service, mount: Mount, project: Project, taken: Collection[str]) -> list[Mount]:
    """Return the folders below the mount that become volumes, and report what else is lost.

    `taken` has the targets of the service's other mounts.
    """
    before = (PurePosixPath(one.folder) for one in volumes.mounts(service.previous.get("volumes", [])))
    earlier = (_part(mount, one.relative_to(mount.target)) for one in before if one.is_relative_to(mount.target))
    found = [one for one in earlier if one.target not in taken and volume_names.had(service, one, project)]
    for path in _search(service, mount, {*taken, *(one.target for one in found)}):
        part = _part(mount, path.relative_to(service.path(mount.source)))
        if path.is_dir():
            found.append(part)
        else:
            service.problems.append(
                f"volumes: what it writes to {part.target} would be lost. Move the database into a named volume. If "
                f"it does not use that file here, set `x-freehold: {{writable: [{mount.target}]}}`."
            )
    lost = f"What it writes below {mount.target} is lost when it stops, except in volumes"
    if service.previous:
        service.notes.append(f"volumes: {lost}.")
    else:
        service.questions.append(
            f"Run the image's code without the mount `{mounts.shown(service, mount)}`? {lost}. To keep a folder, "
            f"add a line such as `files:{mount.target}/files` to `volumes`."
        )
    return sorted(found, key=lambda one: one.target)


def _part(mount: Mount, below: PurePosixPath | Path) -> Mount:
    return Mount("bind", f"{mount.source}/{below}", f"{mount.target}/{below}")


def _search(service: Service, mount: Mount, taken: Collection[str]) -> Iterator[Path]:
    """Yield the folders with data and the databases that no other mount covers."""
    source = service.path(mount.source)
    for top, folders, names in source.walk():
        is_deep = len(top.relative_to(source).parts) >= _DEPTH
        free = sorted(
            path
            for name in (*names, *([] if is_deep else folders))
            if not (path := top / name).is_symlink() and not _OF_TOOLS.fullmatch(name)
            if _part(mount, path.relative_to(source)).target not in taken and service.document.boundary.is_open(path)
        )
        found = [one for one in free if (_is_data(service, one) if one.is_dir() else binds.is_database(one))]
        folders[:] = [one.name for one in free if one.is_dir() and one not in found]
        yield from found


def _is_data(service: Service, folder: Path) -> bool:
    """Return whether a folder has a name for data, and no part of the program. A volume would miss its updates."""
    if not DATA.fullmatch(folder.name):
        return False
    found = set(files.below(folder))
    has_code = any(_CODE.search(one.name) for one in found)
    return not has_code and found.isdisjoint(origin.tracked(service.document.origin.root, [folder]))
