"""Tell what a mounted file or folder of this machine is: data, settings, or a part of the host."""

import re
from contextlib import suppress
from pathlib import Path

from freehold.compose.read import mounts
from freehold.compose.read.mounts import Mount
from freehold.compose.read.service import ONLY_LOCAL, Service
from freehold.compose.translate import files

_OF_HOST = re.compile(r"/|/(proc|sys|dev|run|etc|lib|boot|var/(run|log|lib/docker))(/.*)?")
_SETTINGS = re.compile(r"^/etc/(?!letsencrypt)|/etc(/|$)|initdb|\.d$")
_DATA = re.compile(
    r"(?i)^/var/(lib|opt|log)/|(data(base)?|(?<![a-z])db|storage|uploads?|media|files|logs?|cache|backups?|library|"
    r"state|content|system|exports?|consume|attachments|letsencrypt|config|home|repositories)s?(/|$|[_-])"
)
_FILE_NAME = re.compile(
    r"(?i)(\.(conf|cnf|cfg|ini|json|ya?ml|toml|xml|env|sh|sql|py|js|php|pem|crt|key|txt|template|db|sqlite3?|"
    r"properties)|(Caddy|Docker)file)$"
)
# Programs are known not to write to these files and folders. If one does, it gets an error.
_ONLY_READ = re.compile(r"(?i)(\.(conf|cnf|sh|sql|py|js|rb|pem|crt|template)|Caddyfile)$")
_ONLY_READ_FOLDER = re.compile(r"^/etc/(nginx|caddy|haproxy|mysql|prometheus|grafana/provisioning)(/|$)|\.d$")
_DATABASE_FILE = re.compile(r"(?i)\.(db|sqlite3?)$")


def is_database(file: Path) -> bool:
    """Return whether a file of this machine is a database of SQLite."""
    if not _DATABASE_FILE.search(file.name) or not file.is_file():
        return False
    with suppress(OSError), file.open("rb") as opened:
        return b"SQLite format 3\0".startswith(opened.read(16))
    return True


def is_of_host(service: Service, mount: Mount) -> bool:
    """Return whether a mount is a socket, or a folder of the operating system."""
    is_inside = service.path(mount.source).is_relative_to(service.document.boundary.root)
    return mount.source.endswith(".sock") or (not is_inside and bool(_OF_HOST.fullmatch(mount.source)))


def _is_like_a_file(mount: Mount) -> bool:
    return bool(_FILE_NAME.search(mount.source) or _FILE_NAME.search(mount.target))


def is_data(service: Service, mount: Mount) -> bool:
    """Return whether a mounted folder is one in which the program keeps its files."""
    source, shown = service.path(mount.source), mounts.shown(service, mount)
    if mount.is_read_only or source == service.source.context or is_of_host(service, mount):
        return False
    if any(item.split(":")[1] == mount.target for item in service.previous.get("volumes", [])):
        return True
    is_open = service.document.boundary.is_open(source)
    if not is_open or not source.is_dir():
        return not (is_open and source.exists()) and not _is_like_a_file(mount)
    if not files.below(source):
        return True
    return not _SETTINGS.search(mount.target) and bool(_DATA.search(mount.target) or _DATA.search(Path(shown).name))


def copies(service: Service, mount: Mount, writable: list[str]) -> list[files.File]:
    """Return the files of a mount that is no data. A folder without files is added to `writable` instead.

    The copies are read-only. So if the mount is data after all, the program gets an error and loses nothing.
    """
    source, shown = service.path(mount.source), mounts.shown(service, mount)
    is_open = service.document.boundary.is_open(source)
    if _DATABASE_FILE.search(mount.target) and not mount.is_read_only:
        service.problems.append(f"volumes: what it writes to {shown} would be lost. Mount the file's folder instead.")
    elif (
        is_open and (source.is_dir() or not _is_like_a_file(mount)) and not source.is_file() and not files.below(source)
    ):
        service.notes.append(f"volumes: {shown} has no files, so {mount.target} gets none.")
        writable.append(mount.target)
    else:
        before = (one.get("folder", one["path"]) for one in service.previous.get("files", []) if one.get("read_only"))
        if is_open and source.exists() and not mount.is_read_only and mount.target not in before:
            _report_read_only(service, mount, is_folder=source.is_dir())
        return files.of_mount(service, mount)
    return []


def _report_read_only(service: Service, mount: Mount, *, is_folder: bool) -> None:
    if (_ONLY_READ_FOLDER if is_folder else _ONLY_READ).search(mount.target):
        service.notes.append(f"volumes: {mount.target} is a read-only copy.")
        return
    folder = mount.target if is_folder else Path(mount.target).parent
    service.questions.append(
        f"Make {mount.target} a read-only copy of `{mounts.shown(service, mount)}`? If the program keeps data there, "
        f"mount a named volume instead, such as `data:{folder}`. If its changes may be lost, set "
        f"`x-freehold: {{writable: [{mount.target}]}}`."
    )


def is_copy(service: Service, mount: Mount) -> bool:
    """Return whether a mount has files that a container can get as copies."""
    source = service.path(mount.source)
    if mount.kind != "bind" or is_of_host(service, mount) or not service.document.boundary.is_open(source):
        return False
    return (source.is_file() or bool(files.below(source))) and not files.is_too_large(source)


def refuse(service: Service, mount: Mount) -> None:
    """Report a part of the host. Programs often run without the Docker socket, or the host's certificates."""
    if mount.source.endswith(("docker.sock", "podman.sock")):
        if not service.previous:
            service.questions.append(
                f"Run {service.key} without the Docker socket? It cannot see or start containers. To leave it out, "
                "set `x-freehold: {skip: true}`."
            )
    elif re.match("/etc/(ssl|pki|ca-certificates|passwd|group|machine-id)", mount.source):
        service.notes.append(f"volumes: {mount.target} is that of the image, not that of the host.")
    else:
        service.problems.append(
            f"volumes: replicas have no access to {mount.source or mount.kind} of the host. If the program works "
            f"without it, {ONLY_LOCAL}."
        )
