"""Make an OCI image of what an engine has saved. Only the layers that the registry lacks are read and compressed."""

import hashlib
import itertools
import json
import os
import shutil
import struct
import zlib
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import IO

from freehold.images.image_files import Archive, Json, digest_of

OCI = "application/vnd.oci.image"
COMPRESSIONS = {b"\x1f\x8b": "+gzip", b"\x28\xb5": "+zstd"}
# These decide the digests. With other values, a registry that was emptied would get the same image under a new digest.
LEVEL, BLOCK_BYTES = 3, 1 << 21
GZIP_HEADER = b"\x1f\x8b\x08\x00\x00\x00\x00\x00\x00\xff"


def diff_ids(config: bytes) -> list[str]:
    """Return the digests that an image's layers have without compression."""
    return list(json.loads(config)["rootfs"].get("diff_ids") or [])


def pack(archive: Archive, config: bytes, layers: Sequence[str], folder: Path, known: Mapping[str, Json]) -> str:
    """Write a manifest, its configuration and the new layers to a folder, and return the manifest's digest.

    `known` has the descriptors of the registry's layers, by diff ID.
    """
    found, listed = dict(known), diff_ids(config)
    for diff_id, name in zip(listed, layers, strict=True):
        if diff_id not in found:
            found[diff_id] = _layer(archive.member(name), folder)
    manifest = {
        "schemaVersion": 2,
        "mediaType": f"{OCI}.manifest.v1+json",
        "config": {"mediaType": f"{OCI}.config.v1+json", "digest": _store(folder, config), "size": len(config)},
        "layers": [{key: found[one][key] for key in ("mediaType", "digest", "size")} for one in listed],
    }
    return _store(folder, json.dumps(manifest, separators=(",", ":")).encode())


def _store(folder: Path, data: bytes) -> str:
    digest = digest_of(data)
    (folder / digest.removeprefix("sha256:")).write_bytes(data)
    return digest


def _layer(source: IO[bytes], folder: Path) -> Json:
    """Write a layer to a folder, and return its descriptor. Docker may have compressed it already."""
    compression = COMPRESSIONS.get(source.read(2))
    source.seek(0)
    with (new := folder / "layer").open("w+b") as target:
        if compression:
            shutil.copyfileobj(source, target)
        else:
            target.writelines(_gzip(source))
        size = target.tell()
        target.seek(0)
        name = hashlib.file_digest(target, "sha256").hexdigest()
    new.replace(folder / name)
    return {"mediaType": f"{OCI}.layer.v1.tar{compression or '+gzip'}", "digest": f"sha256:{name}", "size": size}


def _gzip(source: IO[bytes]) -> Iterator[bytes]:
    """Yield a file in the format of gzip. All cores compress blocks, and their number does not change the result."""
    cores, checksum, size = os.cpu_count() or 1, 0, 0
    blocks = iter(lambda: source.read(BLOCK_BYTES), b"")
    yield GZIP_HEADER
    with ThreadPoolExecutor(cores) as pool:
        while batch := list(itertools.islice(blocks, 4 * cores)):
            compressed = pool.map(_deflate, batch)
            for block in batch:
                checksum, size = zlib.crc32(block, checksum), size + len(block)
            yield from compressed
    yield _deflate(b"", zlib.Z_FINISH) + struct.pack("<II", checksum, size % (1 << 32))


def _deflate(block: bytes, end: int = zlib.Z_SYNC_FLUSH) -> bytes:
    compressor = zlib.compressobj(LEVEL, wbits=-zlib.MAX_WBITS)
    return compressor.compress(block) + compressor.flush(end)
