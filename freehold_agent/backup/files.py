"""Backups of everything but PostgreSQL: etcd, RabbitMQ's definitions, the controller's state, buckets and images."""

from __future__ import annotations

import base64
import fcntl
import json
import os
import tarfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

from . import restic_copy
from .host import CONFIG, OFFSITE, STATE, BackupError, names, rclone, run, settings

REGISTRY = Path("/var/lib/docker-registry")
REMOVED = Path("/var/lib/freehold-removed-images")
STAMP = "%Y%m%dT%H%M%SZ"
CONTROLLER = STATE / "controller"
# The buckets with the backups of volumes start like this.
OF_VOLUMES = "volume-"
# The rest of RabbitMQ's export describes the old cluster itself.
DEFINITIONS = ("vhosts", "users", "permissions", "policies", "queues", "exchanges", "bindings")


def stamp(days_ago: int = 0) -> str:
    """Return a time as a name that sorts by it."""
    return time.strftime(STAMP, time.gmtime(time.time() - days_ago * 86400))


def _on_any(commands: list[list[object]], stdin: str = "", **env: str) -> str:
    """Return the output of the first command that succeeds."""
    errors = []
    for command in commands:
        try:
            return run(*command, stdin=stdin, env=env)
        except BackupError as error:
            errors.append(str(error))
    raise BackupError("; ".join(errors))


def etcdctl(*words: object, stdin: str = "") -> str:
    """Run etcdctl as root, with any member that answers."""
    etcd = settings()["etcd"]
    options = ["--dial-timeout=10s", "--command-timeout=120s"]
    return _on_any([["etcdctl", f"--endpoints={url}", *options, *words] for url in etcd["urls"]], stdin, **etcd["env"])


def _pairs(folder: str) -> list[dict[str, str]]:
    return list(json.loads(etcdctl("get", "--prefix", f"/freehold/{folder}", "--write-out=json")).get("kvs", []))


def _definitions(*options: object) -> str:
    brokers = settings()["rabbitmq"]
    login = base64.b64encode(f"admin:{brokers['password']}".encode()).decode()
    curl = ["curl", "-fsS", "--connect-timeout", 10, "--max-time", 300, "--cacert", CONFIG / "ca.crt", "--header", "@-"]
    return _on_any([[*curl, *options, url] for url in brokers["urls"]], f"Authorization: Basic {login}")


def add(file: Path, folder: str, suffix: str) -> None:
    """Add a file to a folder of versions, and delete those that have expired. It gets its name once it is complete."""
    rclone("copyto", "--ignore-times", file, f"{folder}-upload")
    rclone("moveto", f"{folder}-upload", f"{folder}/{stamp()}{suffix}")
    for name in _expired(folder):
        rclone("deletefile", f"{folder}/{name}")


def _expired(folder: str) -> list[str]:
    return [name for name in names(folder) if name < stamp(settings()["keep_days"])]


def back_up_platform(place: str) -> None:
    """Back up etcd, RabbitMQ's definitions and the controller's state."""
    # The controller has encrypted it with a key that hosts do not have.
    add(CONTROLLER, f"{place}-plain:controller", "")
    with TemporaryDirectory(dir=STATE) as temporary:
        folder, archive = Path(temporary, "platform"), Path(temporary, "platform.tar.gz")
        folder.mkdir()
        etcdctl("snapshot", "save", folder / "etcd.db")
        # These notes show from which name each image of a Compose project came, so that a deploy keeps it.
        notes = (one for one in _pairs("releases/applied/") if base64.b64decode(one["key"]).endswith(b"/sources"))
        (folder / "services.json").write_text(json.dumps({"kvs": [*_pairs("services/"), *notes]}), encoding="utf-8")
        if settings()["rabbitmq"]["urls"]:
            _definitions("--output", folder / "rabbitmq.json")
        with tarfile.open(archive, "w:gz") as packed:
            packed.add(folder, ".")
        add(archive, f"{place}:platform", ".tar.gz")


def recover_platform() -> None:
    """Restore which image each service runs, and RabbitMQ's definitions. Other keys of etcd describe the old hosts."""
    versions = names(f"{OFFSITE}:platform")
    if not versions:
        raise BackupError("The off-site storage has no backup of etcd and RabbitMQ.")
    with TemporaryDirectory(dir=STATE) as temporary:
        folder = Path(temporary)
        rclone("copyto", f"{OFFSITE}:platform/{versions[-1]}", folder / "archive")
        run("tar", "--extract", "--file", folder / "archive", "--directory", folder)
        for pair in json.loads((folder / "services.json").read_bytes()).get("kvs", []):
            etcdctl("put", base64.b64decode(pair["key"]).decode(), stdin=base64.b64decode(pair["value"]).decode())
        if (file := folder / "rabbitmq.json").exists() and settings()["rabbitmq"]["urls"]:
            exported = json.loads(file.read_bytes())
            file.write_text(json.dumps({kind: exported[kind] for kind in DEFINITIONS}), encoding="utf-8")
            _definitions("--json", f"@{file}")


def back_up_objects(place: str) -> None:
    """Mirror the buckets, and keep what was deleted or replaced since the last time. One failure stops no other."""
    errors = []
    for name in settings()["buckets"]:
        source, target, kept = f"bucket-{name}:{name}", f"{place}:objects/{name}", f"{place}:replaced/{stamp()}/{name}"
        try:
            if name.startswith(OF_VOLUMES):
                restic_copy.mirror(source, target, kept)
            else:
                rclone("sync", f"--backup-dir={kept}", source, target)
        except BackupError as error:
            errors.append(f"{name}: {error}")
    try:  # also after a failure, whose cause may be that the place is full
        for name in _expired(f"{place}:replaced"):
            # `purge` would also delete the versions that the storage keeps.
            rclone("delete", f"{place}:replaced/{name}")
            rclone("rmdirs", f"{place}:replaced/{name}")
    except BackupError as error:
        errors.append(f"expired objects: {error}")
    if errors:
        raise BackupError("; ".join(errors))


def recover_objects() -> None:
    """Fill the buckets from the off-site storage."""
    for name in sorted({*names(f"{OFFSITE}:objects")} & {*settings()["buckets"]}):
        rclone("copy", "--ignore-existing", f"{OFFSITE}:objects/{name}", f"bucket-{name}:{name}")


@contextmanager
def _whole_images() -> Iterator[None]:
    """Keep freehold-images.service from removing files of the registry."""
    folder = os.open(REGISTRY, os.O_RDONLY)
    try:
        fcntl.flock(folder, fcntl.LOCK_SH)
        yield
    finally:
        os.close(folder)


@_whole_images()
def back_up_images(place: str) -> None:
    """Copy the images of this host's registry, and delete those that it removed before the oldest backup.

    It is no mirror, because a host that was replaced has no images.
    """
    copy = f"{place}:images/{settings()['host']}"
    rclone("copy", "--size-only", "--exclude=_uploads/", REGISTRY, copy)
    lists = {file: file.read_text(encoding="utf-8").splitlines() for file in REMOVED.glob("*.txt")}
    expired = [file for file in lists if file.name < stamp(settings()["keep_days"])]
    # A file can have been pushed again, and removed again.
    later = {path for file in lists if file not in expired for path in lists[file]}
    paths = {path for file in expired for path in lists[file] if path not in later and not (REGISTRY / path).exists()}
    if paths:
        rclone("delete", "--files-from-raw=-", copy, stdin="\n".join(sorted(paths)))
    for file in expired:
        file.unlink()


@_whole_images()
def recover_images() -> None:
    """Fill this host's registry with the images of all old ones."""
    # A copy that the disaster interrupted is shorter than the other host's. So each file comes from its largest copy.
    largest: dict[str, tuple[int, str]] = {}
    for host in names(f"{OFFSITE}:images"):
        for file in json.loads(rclone("lsjson", "-R", "--files-only", "--no-modtime", f"{OFFSITE}:images/{host}")):
            largest[file["Path"]] = max(largest.get(file["Path"], (0, "")), (file["Size"], host))
    for host in sorted({host for _, host in largest.values()}):
        wanted = "\n".join(path for path, (_, source) in largest.items() if source == host)
        rclone("copy", "--size-only", "--files-from-raw=-", f"{OFFSITE}:images/{host}", REGISTRY, stdin=wanted)
    run("chown", "--recursive", "docker-registry:", REGISTRY)
