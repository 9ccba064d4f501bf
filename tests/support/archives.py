"""OCI archives without layers."""

from __future__ import annotations

import hashlib
import io
import json
import tarfile
from pathlib import Path


def write(file: Path, *architectures: str, prefix: str = "") -> str:
    """Write an image with a variant for each architecture, and return its path."""
    with tarfile.open(file, "w") as archive:

        def add(content: object, name: str = "") -> dict[str, str]:
            data = json.dumps(content).encode()
            digest = hashlib.sha256(data).hexdigest()
            entry = tarfile.TarInfo(prefix + (name or f"blobs/sha256/{digest}"))
            entry.size = len(data)
            archive.addfile(entry, io.BytesIO(data))
            return {"digest": f"sha256:{digest}"}

        variants = [add({"config": add({"architecture": name}), "layers": []}) for name in architectures]
        add({"manifests": variants if len(variants) == 1 else [add({"manifests": variants})]}, "index.json")
    return str(file)
