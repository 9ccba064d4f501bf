"""What a service mounts, as the file has it."""

import re
from dataclasses import dataclass

from freehold.compose.read.fields import NUMBER, Fields
from freehold.compose.read.service import Service


@dataclass(frozen=True)
class Mount:
    """An item of `volumes` or `tmpfs`. `size_mb` is that of a tmpfs, or 0."""

    kind: str
    source: str
    target: str
    is_read_only: bool = False
    is_part: bool = False
    size_mb: int = 0


def of(service: Service) -> list[Mount]:
    """Return what a service mounts, also through `volumes_from`."""
    short = (text.partition(":") for text in service.fields.texts("tmpfs"))
    found = [Mount("tmpfs", "", folder.rstrip("/"), size_mb=_size_mb(options)) for folder, _, options in short]
    services = Fields(service.document.content, "").below("services")
    lenders = [
        (services.below(text.split(":")[0]), text.endswith(":ro")) for text in service.fields.texts("volumes_from")
    ]
    for fields, is_lent_to_read in (*lenders, (service.fields, False)):
        for one in fields.each("volumes"):
            kind, source, target = map(one.text, ("type", "source", "target"))
            is_read_only, is_part = is_lent_to_read or one.flag("read_only"), bool(one.below("volume").text("subpath"))
            size_mb = one.below("tmpfs").mebibytes("size")
            mount = Mount(kind, source, target.rstrip("/"), is_read_only, is_part, size_mb)
            if (options := declaration(service, mount).below("driver_opts")).text("type") == "tmpfs":
                mount = Mount("tmpfs", "", mount.target, size_mb=_size_mb(options.text("o")))
            found.append(mount)
    return found


def _size_mb(options: str) -> int:
    """Return the size among options such as size=512m,mode=1777, or 0. A share of the memory does not count."""
    found = re.search(rf"(?i)(?:^|,)size=({NUMBER}[kmg]?)b?(,|$)", options)
    return Fields({"size": found[1]}, "tmpfs.").mebibytes("size") if found else 0


def declaration(service: Service, mount: Mount) -> Fields:
    """Return what the top of the file has for a named volume."""
    return Fields(service.document.content, "").below("volumes").below(mount.source if mount.kind == "volume" else "")


def shown(service: Service, mount: Mount) -> str:
    """Return the source of a mount as the file has it. Compose makes it absolute."""
    return f"{mount.source}/".replace(f"{service.document.parser.folder}/", "./", 1).rstrip("/") or "/"
