"""Checksums of inventories and of the code that reads them, to notice that one has changed."""

import hashlib
import os
from collections.abc import Iterator
from pathlib import Path


def of(*values: object) -> str:
    """Return a checksum of texts, numbers and paths, and of lists and mappings of those."""
    return hashlib.sha256(ascii(values).encode()).hexdigest()


def of_code(*tops: Path) -> str:
    """Return a checksum of the names and times of the files below these folders."""
    return of([(file, file.stat().st_mtime_ns) for top in tops for file in below(top)])


def below(top: Path, without: Path | None = None) -> Iterator[Path]:
    """Yield the files below a folder in a fixed order, without hidden ones. Like Ansible, this follows links."""
    for parent, folders, names in os.walk(top, followlinks=True):
        folders[:] = sorted(one for one in folders if not one.startswith((".", "__")) and Path(parent, one) != without)
        yield from (Path(parent, name) for name in sorted(names) if not name.startswith("."))


def content(file: Path) -> bytes:
    """Return the content of a file, which is empty if it cannot be read."""
    try:
        return file.read_bytes()
    except OSError:
        return b""
