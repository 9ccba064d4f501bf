"""What the registry of this host has, read from its folder. Its HTTP API has no times, and lists only tags."""

from __future__ import annotations

import fcntl
import gzip
import hashlib
import json
import os
import zlib
from collections.abc import Collection, Iterable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any, NamedTuple

Json = dict[str, Any]
LAYER = "application/vnd.oci.image.layer.v1.tar"
COMPRESSIONS = {b"\x1f\x8b": "+gzip", b"\x28\xb5": "+zstd"}


class Image(NamedTuple):
    """A manifest in a repository."""

    repository: str
    digest: str

    @classmethod
    def of(cls, name: str) -> Image:
        """Return the image REPOSITORY@DIGEST."""
        return cls(*name.split("@", 1))

    def __str__(self) -> str:
        """Return REPOSITORY@DIGEST."""
        return f"{self.repository}@{self.digest}"


def blobs_of(manifest: Json) -> list[Json]:
    """Return the descriptors of a manifest's configuration and layers. An index has none."""
    return [manifest["config"], *(manifest.get("layers") or [])] if "config" in manifest else []


class Storage:
    """The folder of the registry."""

    def __init__(self, folder: str) -> None:
        self.folder = Path(folder)
        self._blobs = self.folder / "docker/registry/v2/blobs/sha256"
        self._repositories = self.folder / "docker/registry/v2/repositories"

    @contextmanager
    def locked(self, *, alone: bool = False) -> Iterator[None]:
        """Keep others from removing images. With `alone`, keep all others out, or raise BlockingIOError."""
        descriptor = os.open(self.folder, os.O_RDONLY)
        try:
            fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB if alone else fcntl.LOCK_SH)
            yield
        finally:
            os.close(descriptor)

    def _blob(self, digest: str) -> Path:
        name = digest.removeprefix("sha256:")
        return self._blobs / name[:2] / name / "data"

    def _has(self, repository: str, kind: str, digest: str) -> bool:
        link = self._repositories / repository / kind / digest.replace(":", "/") / "link"
        return link.exists() and self._blob(digest).exists()

    def has_blob(self, repository: str, digest: str) -> bool:
        """Return whether a repository has a layer or a configuration."""
        return self._has(repository, "_layers", digest)

    def document(self, digest: str) -> Json:
        """Return a manifest or a configuration. It is empty if a recovery brought back only a part of its image."""
        try:
            found = json.loads(self._blob(digest).read_bytes())
        except (FileNotFoundError, ValueError, RecursionError):
            return {}
        return found if isinstance(found, dict) else {}

    def repositories(self) -> list[str]:
        """Return the names of all repositories."""
        found = []
        for parent, folders, _ in os.walk(self._repositories):
            if "_layers" in folders or "_manifests" in folders:
                found.append(str(Path(parent).relative_to(self._repositories)))
            folders[:] = [one for one in folders if not one.startswith("_")]
        return sorted(found)

    def pushed(self) -> dict[Image, float]:
        """Return all manifests, each with the time of its last push."""
        return {
            Image(repository, f"sha256:{link.parent.name}"): link.stat().st_mtime
            for repository in self.repositories()
            for link in (self._repositories / repository).glob("_manifests/revisions/sha256/*/link")
        }

    def with_variants(self, image: Image) -> Iterator[Image]:
        """Yield the manifests that an index lists, and then the image itself."""
        for variant in self.document(image.digest).get("manifests") or []:
            yield from self.with_variants(Image(image.repository, variant["digest"]))
        yield image

    def holds(self, image: Image) -> bool:
        """Return whether all parts of an image are here."""
        return all(
            self._has(image.repository, "_manifests/revisions", one.digest)
            and all(self.has_blob(image.repository, blob["digest"]) for blob in blobs_of(self.document(one.digest)))
            for one in self.with_variants(image)
        )

    def layers(self, repository: str, config: str, diff_ids: Collection[str]) -> dict[str, Json]:
        """Return a descriptor for each uncompressed layer (diff ID) that the registry has in some form.

        An image with the same configuration comes first, so that its manifest is written again with the same digest.
        """
        manifests = {image: self.document(image.digest) for image in self.pushed()}
        configs = {image: one["config"]["digest"] for image, one in manifests.items() if "config" in one}
        found: dict[str, Json] = {}
        for image in sorted(configs, key=lambda one: (one.repository != repository, configs[one] != config, one)):
            for diff_id, layer in zip(self._diff_ids(configs[image]), blobs_of(manifests[image])[1:], strict=False):
                digest = layer["digest"]
                if diff_id not in diff_ids or diff_id in found or not self.has_blob(image.repository, digest):
                    continue
                # A configuration can claim any diff ID, and another repository may belong to somebody else.
                if image.repository == repository or self._diff_id(digest) == diff_id:
                    size = self._blob(digest).stat().st_size
                    found[diff_id] = {"mediaType": LAYER + self._compression(digest), "digest": digest, "size": size}
        return found

    def _diff_ids(self, config: str) -> list[str]:
        match self.document(config):
            case {"rootfs": {"diff_ids": [*listed]}}:
                return [str(one) for one in listed]
        return []

    def _compression(self, digest: str) -> str:
        with self._blob(digest).open("rb") as file:
            return COMPRESSIONS.get(file.read(2), "")

    def _diff_id(self, digest: str) -> str:
        if self._compression(digest) != "+gzip":
            return digest
        try:
            with gzip.open(self._blob(digest)) as file:
                return f"sha256:{hashlib.file_digest(file, 'sha256').hexdigest()}"
        except (gzip.BadGzipFile, EOFError, zlib.error):
            return ""

    def has_garbage(self, images: Iterable[Image], before: float) -> bool:
        """Return whether there is data from before a time that none of these manifests uses."""
        used = {self._blob(one.digest) for one in images}
        used |= {self._blob(blob["digest"]) for one in images for blob in blobs_of(self.document(one.digest))}
        return any(file not in used and file.stat().st_mtime < before for file in self._blobs.glob("*/*/data"))

    def files(self) -> set[str]:
        """Return the paths of all files, relative to the folder."""
        return {
            str(Path(parent, name).relative_to(self.folder))
            for parent, _, names in os.walk(self.folder / "docker")
            for name in names
        }

    def tidy(self) -> None:
        """Remove the links to removed blobs and the empty folders, which the garbage collection leaves."""
        for repository in self.repositories():
            for link in (self._repositories / repository).glob("_layers/sha256/*/link"):
                if not self._blob(link.parent.name).exists():
                    link.unlink()
            for kind in ("_layers", "_manifests/revisions"):
                for folder in (self._repositories / repository / kind).glob("sha256/*"):
                    with suppress(OSError):
                        folder.rmdir()
