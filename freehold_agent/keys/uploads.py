"""The registry as a deploy key sees it: one repository of a limited size, and no other."""

from __future__ import annotations

import json
import re
import sys
from collections.abc import Iterable, Mapping
from typing import Any

from ..disks import require_room
from ..images.api import MANIFEST, OwnRegistry, RefusedError
from ..images.storage import COMPRESSIONS, LAYER, Image, Storage

DIGEST = re.compile("sha256:[0-9a-f]{64}")
CONFIG = "application/vnd.oci.image.config.v1+json"
LAYERS = (LAYER, *(LAYER + one for one in COMPRESSIONS.values()))
# Other programs read manifests and configurations into memory.
MAX_DOCUMENT_BYTES = 1 << 20
# A blob takes several files and folders, however small it is.
MIN_BYTES = 1 << 16


class Repository(Storage):
    """The folder of the registry without the other repositories. So their layers are neither found nor mounted."""

    def __init__(self, folder: str, name: str) -> None:
        super().__init__(folder)
        self.name = name

    def repositories(self) -> list[str]:
        """Return only this one."""
        return [self.name]

    def size_of(self, digest: str) -> int:
        """Return the size of one of its blobs, or -1."""
        is_here = DIGEST.fullmatch(digest) and self.has_blob(self.name, digest)
        return self._blob(digest).stat().st_size if is_here else -1

    def size(self) -> int:
        """Return the bytes of all its blobs and manifests."""
        links = (self._repositories / self.name).glob("_layers/sha256/*")
        sizes = (self.size_of(f"sha256:{one.name}") for one in links)
        return sum(max(one, MIN_BYTES) for one in sizes) + MIN_BYTES * len(self.pushed())


class KeyRegistry(OwnRegistry):
    """The registry of this host for one key."""

    def __init__(self, address: str, repository: Repository, max_gb: int) -> None:
        super().__init__(address, repository)
        self._own, self._max_gb = repository, max_gb

    def check_request(self, request: Mapping[str, Any]) -> None:
        """End the program if a request is not for this repository, or has a name that could be a path."""
        digests = {"lacking": request.get("digests"), "layers": []}.get(request["do"], [request.get("digest")])
        size = request.get("size", 0)
        if request["repository"] != self._own.name:
            sys.exit(f"This key can only use the repository {self._own.name}.")
        if not isinstance(digests, list) or not all(DIGEST.fullmatch(str(one)) for one in digests):
            sys.exit("A digest must be sha256: and 64 hexadecimal digits.")
        limit = self._max_gb << 30 if request["do"] == "blob" else MAX_DOCUMENT_BYTES
        if not isinstance(size, int) or not 0 <= size <= limit:
            sys.exit(f"A layer can have {self._max_gb} GB with this key, and a manifest 1 MB.")

    def _require_room(self, size: int) -> None:
        if self._own.size() + size > self._max_gb << 30:
            raise RefusedError(
                f"the images of this key can have {self._max_gb} GB. Raise its `max_gb`, or wait three days until old "
                "images are removed"
            )

    def add_blob(self, repository: str, digest: str, size: int, chunks: Iterable[bytes]) -> None:
        """Store a blob, if there is room."""
        self._require_room(size)
        super().add_blob(repository, digest, size, chunks)

    def add_manifest(self, image: Image, data: bytes) -> None:
        """Store a manifest as `freehold release` writes it. Another form could name data outside the repository."""
        try:
            is_plain = data == self._plain(json.loads(data))
        except (ValueError, LookupError, TypeError):
            is_plain = False
        if not is_plain:
            raise RefusedError("a key can only send the manifest of one image, after all its parts")
        if not self._own.holds(image):
            self._require_room(MIN_BYTES)
            require_room(self._own.folder, MIN_BYTES)
        super().add_manifest(image, data)

    def _plain(self, given: Mapping[str, Any]) -> bytes:
        def part(one: Mapping[str, Any], kinds: Iterable[str], limit: int) -> dict[str, Any]:
            if one["mediaType"] not in kinds or not 0 <= (size := self._own.size_of(one["digest"])) <= limit:
                raise ValueError(one)
            return {"mediaType": one["mediaType"], "digest": one["digest"], "size": size}

        config = part(given["config"], [CONFIG], MAX_DOCUMENT_BYTES)
        layers = [part(one, LAYERS, sys.maxsize) for one in given["layers"]]
        manifest = {"schemaVersion": 2, "mediaType": MANIFEST, "config": config, "layers": layers}
        return json.dumps(manifest, separators=(",", ":")).encode()
