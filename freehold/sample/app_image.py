"""Build the order service's container image on the controller, from a base with Python, wheels and our code.

`python -m freehold.sample.app_image build` prints the image's digest. It also writes what `freehold up` reads into the
lab's state folder: `images.json`, and `artifacts/orders.tar`, a link to the archive in the cache.

Unchanged sources give the same digest: timestamps are fixed, names are sorted, owners are set, and Python's compiled
files depend only on the content of their sources.
"""

import argparse
import hashlib
import io
import json
import os
import platform
import shutil
import sys
import tarfile
import tempfile
from pathlib import Path
from typing import Any

from freehold import files, paths
from freehold.errors import UserError
from freehold.images.image_names import ARCHITECTURES
from freehold.lab import Lab, LabError, lab_name
from freehold.lab.machine import run
from freehold.locks import locked
from freehold.sample import image_bases
from freehold.sample.image_bases import EPOCH, PYTHON, USER_ID, Base, Layer, OwnBase, PublishedBase
from freehold.sample.shop import IMAGE as NAME

GLIBC_MINOR = 41
# Granian's worker imports this file again.
_COMMAND = "#!/usr/bin/env -S python3 -P\nfrom orders.cli import main\n\nif __name__ == '__main__':\n    main()\n"


# ---- wheels ----------------------------------------------------------------------------------------------------------


def site_packages(requirements: Path, machine: str = platform.machine()) -> Path:
    """Return a folder with the packages of a hash-pinned requirements file, for the Python version of the hosts.

    They come from the cache or, if it does not have them, from PyPI.
    """
    key = _hash(requirements.read_bytes(), PYTHON.encode(), machine.encode())
    folder = paths.cache_folder() / "wheels" / f"{requirements.stem}-{key}"
    with locked(paths.cache_folder() / "locks" / f"wheels-{key}"):
        if not folder.exists():
            temporary = folder.with_suffix(f".{os.getpid()}")
            shutil.rmtree(temporary, ignore_errors=True)
            platforms = [f"--platform=manylinux_2_{minor}_{machine}" for minor in range(GLIBC_MINOR, 4, -1)]
            run(
                *(sys.executable, "-m", "pip", "install", "--quiet", "--disable-pip-version-check", "--no-compile"),
                *("--no-deps", "--require-hashes", "--only-binary=:all:", "--implementation=cp"),
                *(f"--python-version={PYTHON}", *platforms, f"--platform=manylinux2014_{machine}"),
                *(f"--target={temporary}", f"--requirement={requirements}"),
                root=False,
            )
            # Scripts name this machine's interpreter; the rest differs from one pip to the next.
            shutil.rmtree(temporary / "bin", ignore_errors=True)
            for name in ("RECORD", "INSTALLER", "REQUESTED", "direct_url.json"):
                for path in temporary.glob(f"*.dist-info/{name}"):
                    path.unlink()
            temporary.rename(folder)
    return folder


# ---- layers ----------------------------------------------------------------------------------------------------------


def _hash(*parts: bytes) -> str:
    return hashlib.sha256(b"\0".join(hashlib.sha256(part).digest() for part in parts)).hexdigest()[:16]


def _tree_hash(folder: Path) -> str:
    found = sorted(path for path in folder.rglob("*") if path.is_file() and "__pycache__" not in path.parts)
    return _hash(*(str(path.relative_to(folder)).encode() + b"\0" + path.read_bytes() for path in found))


def _archive(root: Path, names: list[str]) -> bytes:
    """Return paths below a root file system as an archive in which nothing tells when, where or by whom it was made."""

    def normal(entry: tarfile.TarInfo) -> tarfile.TarInfo:
        entry.uid = entry.gid = 0
        entry.uname = entry.gname = ""
        entry.mtime = EPOCH
        entry.mode = 0o755 if entry.isdir() or entry.mode & 0o100 else 0o644
        return entry

    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w", format=tarfile.GNU_FORMAT) as archive:
        for name in names:
            for path in [root / name, *sorted((root / name).rglob("*"))]:
                archive.add(path, str(path.relative_to(root)), recursive=False, filter=normal)
    return buffer.getvalue()


def _blob(data: bytes, blobs: Path, kind: str) -> dict[str, Any]:
    """Store a part of the image, and return its descriptor."""
    digest = hashlib.sha256(data).hexdigest()
    (blobs / digest).write_bytes(data)
    return {"mediaType": f"application/vnd.oci.image.{kind}", "digest": f"sha256:{digest}", "size": len(data)}


def _json(content: object) -> bytes:
    return json.dumps(content, sort_keys=True, separators=(",", ":")).encode()


# ---- the image -------------------------------------------------------------------------------------------------------


def build(base: Base) -> Path:
    """Return the image's OCI archive in the cache, and build it if needed. Its name has a hash of the sources."""
    requirements = paths.APP / "requirements.txt"
    key = _hash(
        *(base.identity().encode(), base.machine.encode(), requirements.read_bytes()),
        *(Path(file).read_bytes() for file in (__file__, image_bases.__file__)),
        *(_tree_hash(paths.APP / part).encode() for part in ("src", "migrations")),
    )
    archive = paths.cache_folder() / "orders" / f"image-{key}.tar"
    with locked(paths.cache_folder() / "locks" / f"orders-{key}"):
        if not archive.exists():
            with tempfile.TemporaryDirectory(prefix="orders-image-") as folder:
                layout = Path(folder)
                _write(layout, base, site_packages(requirements, base.machine))
                files.replace(archive, _archive(layout, sorted(path.name for path in layout.iterdir())))
    return archive


def _layers(base: Base, packages: Path) -> list[Layer]:
    """Return the layers of the base, one with the packages, and one with our code."""
    with base.root() as root:
        home = root / "opt" / NAME
        shutil.copytree(packages, home / "lib", ignore=shutil.ignore_patterns("__pycache__"))
        for part in ("src", "migrations"):
            shutil.copytree(paths.APP / part, home / part, ignore=shutil.ignore_patterns("__pycache__"))
        command = home / "bin" / NAME
        command.parent.mkdir()
        command.write_text(_COMMAND, encoding="utf-8")
        command.chmod(0o755)
        base.finish(root)
        ours = [[f"opt/{NAME}/{part}" for part in parts] for parts in (["lib"], ["bin", "migrations", "src"])]
        return [*base.layers(), *(Layer.of(_archive(root, names)) for names in ours)]


def _write(folder: Path, base: Base, packages: Path) -> None:
    blobs = folder / "blobs" / "sha256"
    blobs.mkdir(parents=True)
    layers = _layers(base, packages)
    home_path = f"/opt/{NAME}"
    created = "2025-01-01T00:00:00Z"
    config = {
        "architecture": ARCHITECTURES[base.machine],
        "os": "linux",
        "created": created,
        "config": {
            "User": f"{USER_ID}:{USER_ID}",
            "WorkingDir": "/",
            "Cmd": [NAME, "serve"],
            "StopSignal": "SIGTERM",
            "ExposedPorts": {"8000/tcp": {}, "8001/tcp": {}},
            "Env": [
                f"PATH={home_path}/bin:/usr/local/bin:/usr/bin:/bin",
                f"PYTHONPATH={home_path}/src:{home_path}/lib",
                "PYTHONDONTWRITEBYTECODE=1",
                "PYTHONUNBUFFERED=1",
            ],
        },
        "rootfs": {"type": "layers", "diff_ids": [layer.diff_id for layer in layers]},
        "history": [{"created": created, "created_by": "freehold.app_image"} for _ in layers],
    }
    manifest = {
        "schemaVersion": 2,
        "mediaType": "application/vnd.oci.image.manifest.v1+json",
        "config": _blob(_json(config), blobs, "config.v1+json"),
        "layers": [_blob(one.data, blobs, one.kind) for one in layers],
    }
    entry = _blob(_json(manifest), blobs, "manifest.v1+json")
    entry["annotations"] = {"org.opencontainers.image.ref.name": NAME}
    (folder / "oci-layout").write_text('{"imageLayoutVersion":"1.0.0"}', encoding="utf-8")
    index = {"schemaVersion": 2, "manifests": [entry]}
    (folder / "index.json").write_text(json.dumps(index, sort_keys=True), encoding="utf-8")


def _reference(path: Path) -> str:
    """Return what an inventory names: the repository and the digest of the image in an archive."""
    with tarfile.open(path) as archive:
        index = archive.extractfile("index.json")
        if index is None:
            raise LabError(f"{path} is not an OCI archive. Remove it, then try again.")
        (entry,) = json.load(index)["manifests"]
    return f"{NAME}@{entry['digest']}"


def publish(archive: Path, state: Path) -> None:
    """Record the newest image in a state folder: its reference in images.json, and a link to its archive."""
    files.link(state / "artifacts" / f"{NAME}.tar", archive)
    images = files.read_json(state / "images.json") | {NAME: _reference(archive)}
    files.replace(state / "images.json", json.dumps(images, sort_keys=True) + "\n")


def main() -> int:
    """Run the command and return the process's exit status."""
    parser = argparse.ArgumentParser(prog="python -m freehold.sample.app_image", description=__doc__)
    parser.add_argument("command", choices=["build"])
    parser.add_argument(
        "state",
        nargs="?",
        type=Path,
        default=Lab(lab_name()).state,
        help="state folder that gets the image (default: that of the lab)",
    )
    parser.add_argument("--base", help="name or OCI archive of an image to build on, which needs no root")
    parser.add_argument("--machine", choices=ARCHITECTURES, default="x86_64", help="the CPU, with --base")
    arguments = parser.parse_args()
    try:
        archive = build(PublishedBase(arguments.base, arguments.machine) if arguments.base else OwnBase())
    except UserError as error:
        print(error, file=sys.stderr)
        return 1
    publish(archive, arguments.state)
    print(_reference(archive))
    return 0


if __name__ == "__main__":
    sys.exit(main())
