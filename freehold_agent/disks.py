"""The free space that images, volumes and containers must leave, because their disk is also that of the databases."""

from __future__ import annotations

import os
import shutil
import subprocess
from contextlib import suppress
from tempfile import TemporaryDirectory

from .files import Place
from .processes import FailedError, ending

RESERVE_GB = 2
CONTAINERS, DOWNLOADS = "/var/lib/containers", "/var/tmp"  # noqa: S108
PAUSE_SECONDS = 0.2


def has_room(folder: Place, size: int = 0) -> bool:
    """Return whether the reserve stays free if a folder gets these bytes. It is at most a fifth of the disk."""
    disk = shutil.disk_usage(folder)
    return disk.free - size >= min(RESERVE_GB << 30, disk.total // 5)


def require_room(folder: Place, size: int = 0) -> None:
    """Raise FailedError unless the reserve stays free."""
    if not has_room(folder, size):
        raise FailedError(f"less than {RESERVE_GB} GB of the disk with {folder} would stay free. Make room there")


def pull(image: str) -> None:
    """Pull an image at the lowest priority, and give up at the reserve. No manifest has its unpacked size."""
    command, folders = ["nice", "-n", "19", "podman", "pull", "--quiet", image], (CONTAINERS, DOWNLOADS)
    with (
        TemporaryDirectory(dir=DOWNLOADS) as downloads,
        subprocess.Popen(
            command,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.PIPE,
            errors="replace",
            env=os.environ | {"TMPDIR": downloads},
        ) as process,
    ):
        try:
            while process.returncode is None:
                for folder in filter(os.path.exists, folders):
                    require_room(folder)
                with suppress(subprocess.TimeoutExpired):
                    said = process.communicate(timeout=PAUSE_SECONDS)[1]
        finally:
            process.terminate()
    if process.returncode:
        raise FailedError(f"podman pull {ending(process.returncode)}: {said.strip()[-2000:]}")
