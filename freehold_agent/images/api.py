"""The HTTP API of registries: this host's own, which it changes, and those of the other hosts, which it reads."""

from __future__ import annotations

import hashlib
import json
from collections.abc import Iterable, Iterator, Mapping
from contextlib import closing, contextmanager
from http import HTTPStatus
from http.client import HTTPConnection, HTTPException, HTTPResponse, HTTPSConnection
from typing import Any

from ..disks import require_room
from ..web import client_tls
from .storage import Image, Storage, blobs_of

INDEX, MANIFEST = "application/vnd.oci.image.index.v1+json", "application/vnd.oci.image.manifest.v1+json"
DOCKER = "application/vnd.docker.distribution.manifest"
ACCEPTED = f"{INDEX}, {MANIFEST}, {DOCKER}.v2+json, {DOCKER}.list.v2+json"
CONNECT_SECONDS, SILENCE_SECONDS = 5, 120
CHUNK_BYTES = 1 << 18


class RefusedError(OSError):
    """A registry answered with an error."""


class Registry:
    """A registry at ADDRESS:PORT. `tls` has the files of `client_tls`."""

    def __init__(self, address: str, tls: Mapping[str, Any] | None = None) -> None:
        self._address, self._tls = address, tls

    @contextmanager
    def _answer(
        self, method: str, path: str, body: bytes | Iterable[bytes] = b"", headers: Mapping[str, str] | None = None
    ) -> Iterator[HTTPResponse]:
        line = (
            HTTPSConnection(self._address, timeout=CONNECT_SECONDS, context=client_tls(self._tls))
            if self._tls
            else HTTPConnection(self._address, timeout=CONNECT_SECONDS)
        )
        try:
            with closing(line):
                line.connect()
                line.sock.settimeout(SILENCE_SECONDS)
                line.request(method, path, body, {"Accept": ACCEPTED, **(headers or {})})
                with line.getresponse() as answer:
                    if answer.status >= HTTPStatus.MULTIPLE_CHOICES:
                        text = " ".join(answer.read(1000).decode(errors="replace").split())
                        raise RefusedError(f"HTTP {answer.status} for {method} {path.partition('?')[0]}: {text}")
                    yield answer
        except HTTPException as error:
            raise OSError(f"the answer is not valid HTTP: {error!r}") from error

    def _ask(
        self, method: str, path: str, body: bytes | Iterable[bytes] = b"", headers: Mapping[str, str] | None = None
    ) -> str:
        """Make a request, and return the location that its answer names."""
        with self._answer(method, path, body, headers) as answer:
            return answer.getheader("Location", "")

    def check(self) -> None:
        """Raise OSError unless the registry answers."""
        self._ask("GET", "/v2/")

    def manifest(self, image: Image) -> bytes:
        """Return a manifest."""
        with self._answer("GET", f"/v2/{image.repository}/manifests/{image.digest}") as answer:
            return answer.read()

    def blob(self, repository: str, digest: str) -> Iterator[bytes]:
        """Yield the content of a layer or a configuration."""
        with self._answer("GET", f"/v2/{repository}/blobs/{digest}") as answer:
            while chunk := answer.read(CHUNK_BYTES):
                yield chunk


class OwnRegistry(Registry):
    """The registry of this host."""

    def __init__(self, address: str, storage: Storage) -> None:
        super().__init__(address)
        self.storage = storage

    def lacking(self, repository: str, digests: Iterable[str]) -> list[str]:
        """Give a repository these blobs from other repositories, and return those that none has."""
        lacking, others = [], self.storage.repositories()
        for digest in dict.fromkeys(digests):
            if not self.storage.has_blob(repository, digest):
                if other := next((one for one in others if self.storage.has_blob(one, digest)), ""):
                    self._ask("POST", f"/v2/{repository}/blobs/uploads/?mount={digest}&from={other}")
                else:
                    lacking.append(digest)
        return lacking

    def add_blob(self, repository: str, digest: str, size: int, chunks: Iterable[bytes]) -> None:
        """Store a blob, if the disk has room. The registry checks its digest."""
        require_room(self.storage.folder, size)
        place = self._ask("POST", f"/v2/{repository}/blobs/uploads/")
        headers = {"Content-Type": "application/octet-stream", "Content-Length": str(size)}
        self._ask("PUT", f"{place}&digest={digest}", chunks, headers)

    def add_manifest(self, image: Image, data: bytes) -> None:
        """Store a manifest after its parts, or renew the time of its push."""
        if f"sha256:{hashlib.sha256(data).hexdigest()}" != image.digest:
            raise RefusedError(f"the manifest of {image} has another digest")
        content = json.loads(data)
        kind = content.get("mediaType") or (INDEX if "manifests" in content else MANIFEST)
        # The tag keeps it through an operator's `garbage-collect --delete-untagged`.
        tag = image.digest.removeprefix("sha256:")[:12]
        self._ask("PUT", f"/v2/{image.repository}/manifests/{tag}", data, {"Content-Type": kind})

    def copy(self, image: Image, source: Registry) -> None:
        """Get the parts of an image that this registry lacks from another one."""
        content = json.loads(data := source.manifest(image))
        for variant in content.get("manifests") or []:
            self.copy(Image(image.repository, variant["digest"]), source)
        sizes = {one["digest"]: one["size"] for one in blobs_of(content)}
        for digest in self.lacking(image.repository, sizes):
            self.add_blob(image.repository, digest, sizes[digest], source.blob(image.repository, digest))
        self.add_manifest(image, data)

    def delete(self, image: Image) -> None:
        """Delete a manifest and its tags. Its data stays until a garbage collection."""
        self._ask("DELETE", f"/v2/{image.repository}/manifests/{image.digest}")
