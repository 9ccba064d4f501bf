"""What the shop's image is built on: Debian's packages where this machine can install them, or a published image.

The published image is untested, and the shop starts more slowly on it. A name keeps its first image until
orders/published.json is removed from the cache folder.
"""

import gzip
import hashlib
import json
import os
import platform
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import NamedTuple

from freehold import files, paths
from freehold.images import image_files, image_names, image_sources
from freehold.lab import debian
from freehold.lab.machine import run
from freehold.locks import locked
from freehold.running.registries import SILENCE_SECONDS
from freehold.sample.shop import IMAGE as NAME

USER_ID = 10001
PYTHON = "3.13"
EPOCH = 1735689600  # the time of everything in the image: 2025-01-01
PUBLISHED = f"python:{PYTHON}-slim-{debian.SUITE}"
VARIABLE = "FREEHOLD_SHOP_BASE"

PACKAGES = ("libstdc++6", "python3")  # protobuf, which encodes traces, needs the first
_COMPILE = "PYTHONHASHSEED=0 python3 -m compileall -q -j1 --invalidation-mode unchecked-hash"
_CUSTOMIZE = f"""
echo '{NAME}:x:{USER_ID}:{USER_ID}::/nonexistent:/usr/sbin/nologin' >>/etc/passwd
echo '{NAME}:x:{USER_ID}:' >>/etc/group
rm -rf /var/cache/* /var/log/* /var/lib/apt/lists/* /etc/machine-id /etc/hostname /etc/resolv.conf
rm -f /etc/passwd- /etc/group- /etc/shadow- /etc/gshadow- /etc/subuid- /etc/subgid- /var/lib/dpkg/*-old
find / -xdev -name __pycache__ -prune -exec rm -rf '{{}}' +
{_COMPILE} /usr/lib/python{PYTHON}
"""
# If a system library is missing, some packages silently use slower Python code. So the build loads each compiled one.
_LOAD = f"import ctypes, glob; [ctypes.CDLL(each) for each in glob.glob('/opt/{NAME}/lib/**/*.so', recursive=True)]"


class Layer(NamedTuple):
    """A layer as a registry stores it, with the digest of its uncompressed content."""

    data: bytes
    diff_id: str

    @classmethod
    def of(cls, tar: bytes) -> Layer:
        """Return the layer with this content."""
        return cls(gzip.compress(tar, compresslevel=6, mtime=0), image_files.digest_of(tar))

    @property
    def kind(self) -> str:
        """The end of its media type."""
        return "layer.v1.tar" + {b"\x1f\x8b": "+gzip", b"\x28\xb5": "+zstd"}.get(self.data[:2], "")


class OwnBase:
    """Debian's essential packages and Python. It takes Linux and root, and only fits this machine's kind of CPU."""

    machine = platform.machine()

    def identity(self) -> str:
        """Return a text that changes with the content."""
        recipe = [debian.SUITE, PACKAGES, _CUSTOMIZE, debian.APT_OPTIONS, debian.DPKG_OPTIONS, EPOCH]
        digest = hashlib.sha256(json.dumps([*recipe, debian.apt_sources()]).encode()).digest()
        return f"base-{hashlib.sha256(digest).hexdigest()[:16]}.tar"

    @cached_property
    def file(self) -> Path:
        """Where the cache has it, once it is built."""
        return paths.cache_folder() / "orders" / self.identity()

    def _archive(self) -> Path:
        with locked(paths.cache_folder() / "locks" / "orders-base"):
            if not self.file.exists():
                debian.bootstrap(self.file, "essential", PACKAGES, _CUSTOMIZE, env={"SOURCE_DATE_EPOCH": str(EPOCH)})
        return self.file

    def layers(self) -> list[Layer]:
        """Return its only layer."""
        return [Layer.of(self._archive().read_bytes())]

    @contextmanager
    def root(self) -> Iterator[Path]:
        """Yield a folder in which this user can create `opt/orders`."""
        folder = Path(tempfile.mkdtemp(prefix="orders-image-"))
        try:
            run("tar", "--extract", "--file", str(self._archive()), "--directory", str(folder), "--exclude=./dev/*")
            run("chown", f"{os.geteuid()}:{os.getegid()}", str(folder / "opt"))
            yield folder
        finally:
            run("rm", "-rf", str(folder))

    def finish(self, root: Path) -> None:
        """Check and compile what was added, so that the service starts faster."""
        run("chroot", str(root), "python3", "-B", "-c", _LOAD)
        run("chroot", str(root), "sh", "-e", "-c", f"{_COMPILE} /opt/{NAME}/lib /opt/{NAME}/src")


@dataclass(frozen=True)
class PublishedBase:
    """An image with Python, by its name or as an OCI archive. Nothing in it is run, so any machine can build on it."""

    name: str
    machine: str

    @cached_property
    def _found(self) -> image_names.Resolved:
        """The variant for the machine. A name keeps its first image, so that the shop's digest stays."""
        if Path(self.name).is_file():
            return image_names.resolve("base", self.name, [self.machine], lambda _: False)
        note = paths.cache_folder() / "orders" / "published.json"
        known, key = files.read_json(note), f"{self.name} {self.machine}"
        if key not in known:
            known[key] = vars(
                image_names.resolve(image_names.qualified(self.name), "", [self.machine], lambda _: False)
            )
            files.replace(note, json.dumps(known))
        return image_names.Resolved(**known[key])

    def identity(self) -> str:
        """Return its digest."""
        return self._found.image.partition("@")[2]

    def layers(self) -> list[Layer]:
        """Return its layers, unchanged."""
        if not self._found.source.startswith("docker://"):
            with image_files.archive(self._found.source) as archive:
                return self._read(archive)
        with tempfile.TemporaryDirectory(dir=image_files.scratch()) as folder:
            image_sources.download(self._found.source, folder, SILENCE_SECONDS)
            return self._read(image_files.Folder(Path(folder)))

    def _read(self, blobs: image_files.Blobs) -> list[Layer]:
        manifest = json.loads(image_files.read(blobs, self.identity()))
        diff_ids = json.loads(image_files.read(blobs, manifest["config"]["digest"]))["rootfs"]["diff_ids"]
        contents = (image_files.read(blobs, one["digest"]) for one in manifest["layers"])
        return [Layer(*pair) for pair in zip(contents, diff_ids, strict=True)]

    @contextmanager
    def root(self) -> Iterator[Path]:
        """Yield an empty folder."""
        with tempfile.TemporaryDirectory(prefix="orders-image-") as folder:
            yield Path(folder)

    def finish(self, root: Path) -> None:
        """Do nothing: compiling needs the image's own Python."""


Base = OwnBase | PublishedBase


def published_for(machine: str) -> str:
    """Return the image to build on for hosts with this CPU, or an empty text if this machine makes its own base."""
    if named := os.environ.get(VARIABLE):
        return str(Path(named).resolve()) if Path(named).is_file() else named
    can_try = platform.system() == "Linux" and machine == OwnBase.machine
    if not (can_try and (shutil.which("apt-get") or shutil.which("mmdebstrap"))):
        return PUBLISHED
    # Who has given the password of sudo for that before keeps the image.
    return "" if os.geteuid() == 0 or OwnBase().file.exists() or _has_sudo() else PUBLISHED


def _has_sudo() -> bool:
    command = ["sudo", "--non-interactive", "true"]
    return bool(shutil.which("sudo")) and subprocess.run(command, capture_output=True, check=False).returncode == 0
