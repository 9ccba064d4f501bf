"""Keep volumes and the disks of containers from taking the free space that the databases need."""

from __future__ import annotations

import json
import logging
import os
import shutil
import time
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from .. import disks
from ..processes import run
from . import host

PAUSE_SECONDS = 1
# Measuring reads all folders of a volume, so it waits until the disk has lost this much.
STEP_BYTES = 32 << 20
LOGGER = logging.getLogger("reserve")


class Writer(NamedTuple):
    """A volume or a container, and the command that ends its writes."""

    name: str
    stop: tuple[str, ...]


def _volumes() -> Iterator[tuple[Writer, int]]:
    for name in host.open_volumes():
        services = json.loads(Path(host.VOLUME_SETTINGS, f"{name}.json").read_bytes())["services"]
        units = (f"svc-{service}{rest}.service" for service in services for rest in ("@*", ".*.*"))
        # du fails for files that are deleted meanwhile.
        if size := run("du", "-sB1", f"{host.VOLUMES}/{name}/open", check=False).split():
            yield Writer(f"the services of the volume {name}", ("systemctl", "stop", *units)), int(size[0])


def _containers() -> Iterator[tuple[Writer, int]]:
    """Yield those with a disk of their own. It goes with its container, and systemd starts a new one."""
    total = shutil.disk_usage(disks.CONTAINERS).total
    for identity, name, process in map(
        str.split, run("podman", "ps", "--format={{.ID}} {{.Names}} {{.Pid}}").splitlines()
    ):
        with suppress(FileNotFoundError):  # it has just ended
            if (disk := shutil.disk_usage(f"/proc/{process}/root")).total != total:
                yield Writer(f"the container {name}", ("podman", "kill", identity)), disk.used


class Guard:
    """Watches one folder. Like a database, each writer may take as much of the reserve as it leaves to the others."""

    def __init__(self, folder: str) -> None:
        self._folder = folder
        self._sizes: dict[Writer, int] = {}
        self._measured_at_free: int | None = None

    def check(self) -> None:
        """Stop the writers that have grown too much since the reserve was last free."""
        if not os.path.exists(self._folder) or disks.has_room(self._folder):
            self._sizes, self._measured_at_free = {}, None
            return
        free = shutil.disk_usage(self._folder).free
        if self._measured_at_free is not None and abs(self._measured_at_free - free) < STEP_BYTES:
            return
        self._measured_at_free = free
        for writer, size in _volumes() if self._folder == host.VOLUMES else _containers():
            if size - self._sizes.setdefault(writer, size) > max(free, STEP_BYTES):
                LOGGER.error("Stopping %s: only %d MB of the disk are free", writer.name, free >> 20)
                run(*writer.stop, check=False)
                del self._sizes[writer]


def keep() -> None:
    """Check for ever."""
    guards = [Guard(host.VOLUMES), Guard(disks.CONTAINERS)]
    while True:
        for guard in guards:
            try:
                guard.check()
            except (OSError, ValueError) as error:
                LOGGER.error("The disk was not checked: %s", error)
        time.sleep(PAUSE_SECONDS)
