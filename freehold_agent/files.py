"""Write files so that readers, and a power cut, find either the old content or the new one."""

from __future__ import annotations

import os
from contextlib import suppress

Place = str | os.PathLike[str]
FOLDER_MODE = 0o755


def write(path: Place, data: str | bytes, mode: int = 0o644, ids: tuple[int, int] | None = None) -> None:
    """Create a file anew, whatever the umask is, and wait for the disk. `ids` are those of its owner and group."""
    with suppress(FileNotFoundError):
        os.unlink(path)
    with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "wb") as file:
        file.write(data.encode() if isinstance(data, str) else data)
        file.flush()
        if ids:
            os.fchown(file.fileno(), *ids)
        os.fchmod(file.fileno(), mode)
        os.fsync(file.fileno())


def replace(path: Place, data: str | bytes, mode: int = 0o644, *, via: Place = "") -> None:
    """Replace a file in one step. Until then the content is in `via`, by default next to it."""
    write(new := via or f"{path}.new", data, mode)
    os.replace(new, path)


def staged(path: str, data: bytes, mode: int, ids: tuple[int, int] | None = None) -> str:
    """Write the next version of a file next to it, and return its path, so that it can be validated."""
    folder, name = os.path.split(path)
    make_folder(folder)
    # The name keeps its suffix, which some validators need. It starts with a dot, so that daemons which read the
    # folder skip it.
    new = os.path.join(folder, f".{os.urandom(4).hex()}.{name}")
    try:
        write(new, data, mode, ids)
    except OSError:
        # No later run would find this name again.
        with suppress(FileNotFoundError):
            os.unlink(new)
        raise
    return new


def make_folder(path: str) -> None:
    """Create a folder and its missing parents, readable for all users whatever the umask is."""
    if not os.path.isdir(path):
        make_folder(os.path.dirname(path))
        os.mkdir(path)
        os.chmod(path, FOLDER_MODE)


def diff(path: str, old: bytes | None, new: bytes) -> dict[str, str]:
    """Return the change of a file as Ansible shows it."""
    before, after = (data.decode(errors="replace") for data in (old or b"", new))
    return {"before_header": path, "after_header": path, "before": before, "after": after}
