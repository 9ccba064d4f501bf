"""Volumes of an application. Replicas keep no files, so a volume that may hold data stops the deploy."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import PurePosixPath

from freehold.compose.service import ONLY_LOCAL, Service

TEMPORARY = "/tmp"  # noqa: S108  (in the container, which always has it)


@dataclass(frozen=True)
class Mount:
    """An item of `volumes` or `tmpfs`."""

    kind: str
    source: str
    target: str


def mounts(service: Service) -> list[Mount]:
    """Return what a service mounts."""
    found = [Mount("tmpfs", "", text.partition(":")[0].rstrip("/")) for text in service.fields.texts("tmpfs")]
    for one in service.fields.each("volumes", "short"):
        source, target = one.text("source"), one.text("target")
        if short := one.text("short"):
            source, target = short.split(":")[:2] if ":" in short else ("", short)
        kind = one.text("type") or ("bind" if source.startswith((".", "/", "~")) else "volume")
        found.append(Mount(kind, source, target.rstrip("/")))
    return found


def refusal(folder: str) -> str:
    """Return why a volume cannot be kept, and the ways out."""
    return (
        f"the files in {folder} would be lost, because replicas keep none. Store them in the database or a bucket. "
        f"If they may be lost, set `x-freehold: {{writable: [{folder}]}}`."
    )


def writable(service: Service) -> list[str]:
    """Return the folders that are writable, and report each other mount."""
    folders = [folder.rstrip("/") for folder in service.extension.texts("writable")]
    found = mounts(service)
    code = [one.target for one in found if one.kind == "bind" and service.path(one.source) == service.source.context]
    for one in found:
        # An unnamed volume below the code only uncovers the image's files, such as node_modules.
        uncovers = not one.source and any(map(PurePosixPath(one.target).is_relative_to, code))
        if one.kind == "tmpfs":
            folders.append(one.target)
        elif one.target in folders:
            service.notes.append(f"volumes: each replica has its own {one.target} of 64 MB, which a restart resets.")
        elif one.target in (*code, "/etc/localtime", "/etc/timezone") or uncovers:
            service.notes.append(f"volumes: {one.target} is not mounted. It has the image's files, and is read-only.")
        elif one.target.endswith(".sock"):
            service.problems.append(
                f"volumes: replicas get no socket of a host, such as {one.target}. Set `x-freehold: {{skip: true}}`."
            )
        elif one.kind == "bind":
            service.problems.append(
                f"volumes: the hosts do not have {one.source}. Copy code and settings into the image, and store data "
                f"in the database or a bucket. Then {ONLY_LOCAL}."
            )
        else:
            service.problems.append(f"volumes: {refusal(one.target)}")
    return [folder for folder in dict.fromkeys(folders) if folder != TEMPORARY]
