#!/usr/bin/python3 -IS
"""Give a container a disk for all that it writes, and its `files`. Podman passes the OCI configuration to this hook.

The disk is a sparse file without a name, which only the container's root file system holds. It disappears when Podman
unmounts that root, and after a power cut. See docs/decisions/0062-standard-confinement.md.
"""

from __future__ import annotations

import base64
import json
import os
import shutil
import stat
import sys
import tempfile
from pathlib import Path
from typing import Any

from ..files import make_folder
from ..processes import FailedError, run

STORAGE = "/var/lib/containers"
# Annotations. A container with the strict confinement has no SIZE. It gets a small disk if it has files.
SIZE, FILES, FOLDER = "freehold.disk_mb", "freehold.files", "freehold.working_dir"
FILES_MB = 32
# An item of `files` that is not mounted. It has the words of commands, by the names that units have instead.
WORDS = "/run/freehold-words.json"

Configuration = dict[str, Any]


def prepared_root() -> Path:
    """Return where Podman has mounted the image. The configuration only has the place to which it binds that later.

    Podman holds the container's lock, so `podman inspect` would wait forever. A hook runs in the container's folder.
    """
    identity, storage = Path.cwd().parent.name, Path(STORAGE, "storage")
    known = (
        one for file in storage.glob("overlay-containers/*containers.json") for one in json.loads(file.read_bytes())
    )
    (layer,) = (one["layer"] for one in known if one["id"] == identity)
    return Path(storage, "overlay", layer, "merged")


def mount_disk(folder: Path, size_mb: int) -> None:
    """Mount a new file system. It has no journal and ignores fsync, because it never outlives its container."""
    with tempfile.TemporaryFile(dir=STORAGE) as file:
        file.truncate(size_mb << 20)
        name, inherited = f"/proc/self/fd/{file.fileno()}", [file.fileno()]
        features = (
            "-O",
            "^has_journal,^resize_inode,sparse_super2",
            "-E",
            "nodiscard,lazy_itable_init,num_backup_sb=0",
        )
        run("/usr/sbin/mkfs.ext4", "-q", "-m0", "-Tdefault", *features, name, pass_fds=inherited)
        # With `discard`, the host gets the space of deleted files back.
        options = "loop,nodev,noatime,nobarrier,noinit_itable,discard"
        try:
            run("/usr/bin/mount", "--no-canonicalize", "-text4", "-o", options, name, str(folder), pass_fds=inherited)
        except FailedError as error:
            raise FailedError(f"`confinement: standard` and `files` need loop devices on the host. {error}") from None


def replace_root(root: Path, size_mb: int) -> None:
    """Replace a root file system by one that shows its files, and keeps all changes on a new disk."""
    # Podman unmounts whatever is left in the container's folder, should this program be killed.
    disk = Path(tempfile.mkdtemp(dir=Path.cwd()))
    mount_disk(disk, size_mb)
    try:
        new, changes, work = (disk / name for name in ("new", "changes", "work"))
        for folder in (new, changes, work):
            folder.mkdir()
        original = root.stat()
        os.chown(changes, original.st_uid, original.st_gid)
        # Podman's own root is 0555. As under Docker, its owner needs no capability to write there.
        changes.chmod(stat.S_IMODE(original.st_mode) | stat.S_IWUSR)
        layers = f"lowerdir={root},upperdir={changes},workdir={work}"
        run("/usr/bin/mount", "-toverlay", f"-onodev,{layers}", "overlay", str(new))
        # An overlay keeps its layers, also when they are no longer mounted anywhere.
        run("/usr/bin/umount", "--lazy", str(root))
        run("/usr/bin/mount", "--bind", str(new), str(root))
    finally:
        run("/usr/bin/umount", "--lazy", str(disk))


def owner(container: Configuration) -> tuple[int, int]:
    """Return the IDs that the container's user and group have on the host."""
    user, linux = container["process"]["user"], container["linux"]
    return linux["uidMappings"][0]["hostID"] + user["uid"], linux["gidMappings"][0]["hostID"] + user["gid"]


def hidden_folder(root: Path) -> Path:
    """Return a new folder on the disk that the container does not see, because its own /sys covers it."""
    if (covered := root / "sys").is_symlink():
        raise FailedError("/sys of the image must be a folder.")
    covered.mkdir(exist_ok=True)
    return Path(tempfile.mkdtemp(dir=covered))


def _bind(source: Path, destination: str, mode: str = "rw") -> dict[str, Any]:
    return {"type": "bind", "source": str(source), "destination": destination, "options": ["bind", "nodev", mode]}


def move_folders_to_disk(container: Configuration, root: Path) -> None:
    """Let the disk take what Podman would keep in memory: each VOLUME of the image, and /tmp of a read-only root."""
    for mount in container["mounts"]:
        options = mount.get("options", [])
        # The folders of `writable` have a size.
        if "tmpcopyup" not in options or any(option.startswith("size=") for option in options):
            continue
        folder = Path(os.path.realpath(f"{root}/{mount['destination']}"))
        # A link of the image may lead to the host's files. Such a folder stays in memory.
        if root in folder.parents and not folder.is_relative_to(root / "sys"):
            if not folder.exists():
                make_folder(str(folder))
                os.chown(folder, *owner(container))
            mount.update(_bind(folder, mount["destination"]))


def move_names_to_disk(container: Configuration, root: Path) -> None:
    """Let the disk take /etc/hosts and the like. A container could otherwise fill the host's /run through them."""
    folder = hidden_folder(root)
    for mount in container["mounts"]:
        if (file := Path(mount["source"])).is_relative_to("/run/containers") and file.is_file():
            mount["source"], original = shutil.copy(file, folder), file.stat()
            os.chown(mount["source"], original.st_uid, original.st_gid)
            # Podman completes them when the network is up.
            file.unlink()
            file.symlink_to(mount["source"])


def deliver(container: Configuration, files: list[dict[str, Any]], root: Path, mode: str) -> None:
    """Mount a copy of each file, or of its folder. Unless it is `read_only`, an entry point may change it."""
    folder, copies = hidden_folder(root), {}
    for file in files:
        make_folder(str((copy := Path(f"{folder}{file['path']}")).parent))
        copy.write_bytes(base64.b64decode(file["base64"]))
        copy.chmod(int(file["mode"], 8))
        mounted = file["folder"] or file["path"]
        copies[mounted] = _bind(Path(f"{folder}{mounted}"), mounted, "ro" if file.get("read_only") else mode)
    for mount in container["mounts"]:  # in a read-only folder, the runtime may fail to create a mount point
        is_inside = any(Path(one) in Path(mount["destination"]).parents for one in copies)
        if is_inside and not Path(mount["source"]).is_file():
            make_folder(f"{folder}{mount['destination']}")
    for path in folder.rglob("*"):
        os.chown(path, *owner(container))
    # A file can be in a volume, and a volume in a folder of files.
    mounts = [*container["mounts"], *copies.values()]
    container["mounts"] = sorted(mounts, key=lambda mount: len(Path(mount["destination"]).parts))


def set_variables(container: Configuration, files: list[dict[str, str]]) -> None:
    """Give the command the files that are also variables. Podman's files of variables take only single lines."""
    given = {file["variable"]: base64.b64decode(file["base64"]).decode() for file in files if "variable" in file}
    kept = [item for item in container["process"]["env"] if item.partition("=")[0] not in given]
    container["process"]["env"] = kept + [f"{name}={value}" for name, value in given.items()]


def set_words(container: Configuration, files: list[dict[str, str]]) -> None:
    """Replace the names in the command by their words, which can have secrets."""
    words: dict[str, str] = next(
        (json.loads(base64.b64decode(file["base64"])) for file in files if file["path"] == WORDS), {}
    )
    container["process"]["args"] = [words.get(word, word) for word in container["process"]["args"]]


def prepare(container: Configuration) -> None:
    """Give a container what its annotations ask for."""
    given, root = container["annotations"], prepared_root()
    # Unlike --workdir, this creates a missing folder, as Docker does.
    container["process"]["cwd"] = given.get(FOLDER, container["process"]["cwd"])
    if SIZE in given or FILES in given:
        replace_root(root, int(given.get(SIZE, FILES_MB)))
    if SIZE in given:
        move_folders_to_disk(container, root)
        move_names_to_disk(container, root)
    if FILES in given:
        files = json.loads(Path(given[FILES]).read_bytes())["files"]
        deliver(container, [file for file in files if file["path"] != WORDS], root, "rw" if SIZE in given else "ro")
        set_variables(container, files)
        set_words(container, files)


def main() -> None:
    """Change the configuration on its way from standard input to standard output."""
    container = json.load(sys.stdin)
    try:
        prepare(container)
    except Exception as error:
        # Podman discards what a hook prints. The journal finds the unit by the process, and this one ends too soon.
        options = (f"--id={os.getppid()}", "--tag=container-disk", "--priority=err", "--size=4096")
        run("/usr/bin/logger", *options, f"The container did not get its disk or its files: {error}", check=False)
        raise
    json.dump(container, sys.stdout)


if __name__ == "__main__":
    main()
