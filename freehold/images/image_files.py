"""Images in files: OCI archives, what `docker save` and `podman save` write, and downloaded folders."""

import hashlib
import json
import tarfile
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import IO, Any, Protocol

from freehold import paths
from freehold.errors import UserError

Json = dict[str, Any]
HOW = "Save one image with `podman save --format oci-archive`."


class LackingError(UserError):
    """A folder lacks a part of an image."""


class Blobs(Protocol):
    """The parts of an image."""

    def open(self, digest: str) -> IO[bytes]:
        """Return a manifest, a configuration or a layer."""


def scratch() -> Path:
    """Return the folder for large temporary files. /tmp is often in memory."""
    (folder := paths.cache_folder() / "pushes").mkdir(parents=True, exist_ok=True)
    return folder


def digest_of(data: bytes) -> str:
    """Return the digest of a manifest or a configuration."""
    return f"sha256:{hashlib.sha256(data).hexdigest()}"


def read(blobs: Blobs, digest: str) -> bytes:
    """Return a manifest or a configuration."""
    with blobs.open(digest) as file:
        return file.read()


@dataclass(frozen=True)
class Folder:
    """A folder with a file for each blob, as `image_layers.pack` writes it, or an OCI layout."""

    path: Path

    def open(self, digest: str) -> IO[bytes]:
        """Return a manifest, a configuration or a layer."""
        name = digest.removeprefix("sha256:")
        for file in (self.path / name, self.path / "blobs/sha256" / name):
            if file.exists():
                return file.open("rb")
        raise LackingError(f"this machine lacks {digest}")


class Archive:
    """A tar file with an image."""

    def __init__(self, name: str, tar: tarfile.TarFile) -> None:
        self.name, self._tar = name, tar
        self._members = {member.name.removeprefix("./"): member for member in tar}

    def __contains__(self, name: str) -> bool:
        """Return whether it has a file."""
        return name in self._members

    def member(self, name: str) -> IO[bytes]:
        """Return a file; raise UserError if it is missing."""
        if name not in self or not (file := self._tar.extractfile(self._members[name])):
            raise UserError(f"Cannot read {self.name}, which lacks {name}. {HOW}")
        return file

    def open(self, digest: str) -> IO[bytes]:
        """Return a manifest, a configuration or a layer of an OCI archive."""
        return self.member(f"blobs/{digest.replace(':', '/')}")

    def top(self) -> str:
        """Return the digest of the only image of an OCI archive. It can have several names and variants."""
        digests = {str(one["digest"]) for one in json.load(self.member("index.json"))["manifests"]}
        if len(digests) != 1:
            raise UserError(f"Cannot read {self.name}, which has {len(digests)} images. {HOW}")
        return digests.pop()

    def variants(self) -> Iterator[tuple[bytes, list[str]]]:
        """Yield the configuration and the files of the layers for each variant whose data is here, in any format."""
        if "manifest.json" in self:
            for one in json.load(self.member("manifest.json")) or []:
                yield self.member(one["Config"]).read(), one["Layers"] or []
        # With containerd's image store, Docker lists only the variant for its own machine in manifest.json.
        yield from self._listed("index.json")

    def _listed(self, name: str) -> Iterator[tuple[bytes, list[str]]]:
        def names(descriptors: list[Json] | None) -> list[str]:
            return [f"blobs/{one['digest'].replace(':', '/')}" for one in descriptors or []]

        content = json.load(self.member(name)) if name in self else {}
        for variant in names(content.get("manifests")):
            yield from self._listed(variant)
        if "config" in content:
            config, *layers = names([content["config"], *(content["layers"] or [])])
            if all(one in self for one in (config, *layers)):
                yield self.member(config).read(), layers


@contextmanager
def archive(file: str | Path) -> Iterator[Archive]:
    """Open an archive. Raises UserError if it is damaged, also where that shows only in the block."""
    try:
        with tarfile.open(file) as tar:
            yield Archive(str(file), tar)
    except (OSError, EOFError, tarfile.TarError, ValueError, KeyError, TypeError) as error:
        if isinstance(error, OSError) and error.filename != str(file):
            raise
        raise UserError(f"Cannot read {file}. {HOW}\n{type(error).__name__}: {error}") from error
