#!/usr/bin/python3
"""Look after the images in this host's registry. The arguments are the file with the settings, and a command.

session   take images from the controller
fill      copy the images that the record names from the other registries
tend      fill, and remove old images
"""

from __future__ import annotations

import json
import sys
import time
from collections.abc import Mapping
from contextlib import closing
from pathlib import Path
from typing import Any

from ..etcd import Etcd, UnreachableError
from ..services.record import PREFIX
from . import session, upkeep
from .api import OwnRegistry, Registry
from .storage import Storage

START_SECONDS = 20


def await_start(own: OwnRegistry) -> None:
    """Wait for a registry that is starting."""
    give_up = time.monotonic() + START_SECONDS
    while True:
        try:
            return own.check()
        except OSError as error:
            if time.monotonic() > give_up:
                sys.exit(f"docker-registry.service does not answer: {error}")
            time.sleep(0.2)


def peers_of(settings: Mapping[str, Any]) -> dict[str, Registry]:
    """Return the registries of the other hosts."""
    return {host: Registry(address, settings["tls"]) for host, address in settings["peers"].items()}


def _record(connection: Mapping[str, Any] | None) -> dict[str, str]:
    """Return the record of all services. It is empty if it cannot be read: the next run tries again."""
    if not connection:
        print("etcd_users lacks the user images. Copy it from the default.")
        return {}
    try:
        with closing(Etcd(connection)) as etcd:
            return etcd.below(PREFIX)
    except UnreachableError as error:
        print(f"etcd does not answer: {error}")
        return {}


def main(file: str, command: str) -> None:
    """Run a command."""
    settings = json.loads(Path(file).read_bytes())
    own = OwnRegistry(settings["address"], Storage(settings["folder"]))
    peers = peers_of(settings)
    await_start(own)
    if command == "session":
        session.serve(own, peers)
        return
    upkeep.fill(own, peers, upkeep.wanted(_record(settings["record"])))
    if command == "tend":
        # Read again, because copies can take long.
        images = upkeep.wanted(_record(settings["record"]))
        upkeep.remove_old(own, images, settings["collect"], Path(settings["removed"]))


if __name__ == "__main__":
    if len(sys.argv) != 3 or sys.argv[2] not in {"session", "fill", "tend"}:
        sys.exit(__doc__)
    main(*sys.argv[1:])
