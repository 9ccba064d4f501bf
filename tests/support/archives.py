"""Write OCI archives with at most one layer, and push archives."""

import hashlib
import io
import json
import subprocess
import tarfile
import tempfile
from collections.abc import Sequence
from pathlib import Path

from freehold.images import image_sources

OCI = "application/vnd.oci.image"


def write(
    file: Path,
    *architectures: str,
    prefix: str = "",
    lacking: str = "",
    layer: bytes = b"",
    volumes: Sequence[str] = (),
) -> str:
    """Write an image with a variant for each architecture, and return its path. `lacking` is only listed."""
    with tarfile.open(file, "w") as archive:

        def store(name: str, data: bytes) -> None:
            entry = tarfile.TarInfo(prefix + name)
            entry.size = len(data)
            archive.addfile(entry, io.BytesIO(data))

        layers = []
        if layer:
            store(f"blobs/sha256/{(digest := hashlib.sha256(layer).hexdigest())}", layer)
            layers.append({"mediaType": f"{OCI}.layer.v1.tar", "digest": f"sha256:{digest}", "size": len(layer)})

        def add(kind: str, content: dict[str, object], name: str = "", *, is_kept: bool = True) -> dict[str, object]:
            media = {"mediaType": f"{OCI}.{kind}.v1+json"}
            data = json.dumps({"schemaVersion": 2, **media, **content}).encode()
            digest = hashlib.sha256(data).hexdigest()
            if is_kept:
                store(name or f"blobs/sha256/{digest}", data)
            return {**media, "digest": f"sha256:{digest}", "size": len(data)}

        def variant(name: str) -> dict[str, object]:
            platform = {"os": "linux", "architecture": name}
            # Each archive has images that no registry has seen.
            rootfs = {"type": "layers", "diff_ids": [one["digest"] for one in layers]}
            declared: dict[str, object] = {"config": {"Volumes": {one: {} for one in volumes}}} if volumes else {}
            config = add("config", {**platform, **declared, "author": str(file), "rootfs": rootfs})
            manifest = add("manifest", {"config": config, "layers": layers}, is_kept=name != lacking)
            return manifest | {"platform": platform}

        variants = [variant(name) for name in architectures]
        listed = variants if len(variants) == 1 else [add("index", {"manifests": variants})]
        add("index", {"manifests": listed}, "index.json")
    return str(file)


def push(archive: str | Path, name: str, *, in_dockers_format: bool = False) -> str:
    """Push an OCI archive to a registry on loopback, and return its digest there."""

    def crane(*words: str) -> str:
        return subprocess.run([image_sources.crane(), *words], stdout=subprocess.PIPE, text=True, check=True).stdout

    with tempfile.TemporaryDirectory() as folder, tarfile.open(archive) as tar:
        tar.extractall(folder, filter="data")
        pushed = crane("push", folder, name)
        if in_dockers_format:
            crane("pull", name, f"{folder}/docker.tar")
            pushed = crane("push", f"{folder}/docker.tar", name)
    return pushed.strip().partition("@")[2]
