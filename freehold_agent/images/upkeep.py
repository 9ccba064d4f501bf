"""Keep the images in the registry that the record in etcd names, and remove old ones."""

from __future__ import annotations

import re
import time
from collections.abc import Collection, Mapping, Sequence
from pathlib import Path

from .. import files
from ..processes import run
from .api import OwnRegistry, RefusedError, Registry
from .storage import Image

RELEASES = 10
# A deploy pushes an image before it records it. After a failure, somebody may try again on the next working day.
RECENT_SECONDS = 3 * 86400
# Backups delete a list when they have used it. This is for hosts without them.
LIST_SECONDS = 400 * 86400
NAME = re.compile(r"[a-z0-9][a-z0-9._/-]*@sha256:[0-9a-f]{64}")


def wanted(record: Mapping[str, str]) -> list[Image]:
    """Return the images in any entry of the record, and then the last ones in each service's history."""
    named: list[str] = []
    histories: dict[str, list[str]] = {}
    for key in sorted(record, reverse=True):
        service, is_history, _ = key.partition("/history/")
        (histories.setdefault(service, []) if is_history else named).extend(NAME.findall(record[key]))
    for history in histories.values():
        named += list(dict.fromkeys(history))[:RELEASES]
    return [Image.of(name) for name in dict.fromkeys(named)]


def fill(own: OwnRegistry, peers: Mapping[str, Registry], images: Sequence[Image]) -> None:
    """Copy the images that this registry lacks from the others. It copies no others, so removed ones stay removed."""
    answering = dict(peers)
    with own.storage.locked():
        for image in (one for one in images if not own.storage.holds(one)):
            for host, peer in list(answering.items()):
                try:
                    own.copy(image, peer)
                except OSError as error:
                    print(f"Did not get {image} from {host}: {error}")
                    if not isinstance(error, RefusedError):
                        del answering[host]
                else:
                    print(f"Copied {image} from {host}.")
                    break


def remove_old(own: OwnRegistry, images: Collection[Image], collect: Sequence[str], lists: Path) -> None:
    """Remove all but these images and the recent ones, unless the registry is in use.

    `collect` is the command for the garbage collection. A new file in `lists` gets the paths of the removed files.
    """
    if not images:
        print("The record names no image, as before a recovery. Nothing is removed.")
        return
    storage, recently = own.storage, time.time() - RECENT_SECONDS
    try:
        with storage.locked(alone=True):
            pushed = storage.pushed()
            roots = {*images, *(image for image, at in pushed.items() if at > recently)}
            kept = {one for root in roots for one in storage.with_variants(root)}
            # The API cannot delete a manifest that lacks its data.
            old = [image for image in pushed if image not in kept and storage.document(image.digest)]
            if not old and not storage.has_garbage(kept, recently):
                return
            before = storage.files()
            for image in old:
                own.delete(image)
                print(f"Removed {image}.")
            run(*collect)
            storage.tidy()
            _note(lists, before - storage.files())
    except BlockingIOError:
        print("An upload or a backup uses the registry. The next run removes old images.")


def _note(lists: Path, paths: Collection[str]) -> None:
    name = time.strftime("%Y%m%dT%H%M%SZ.txt", time.gmtime())
    files.replace(lists / name, "".join(f"{path}\n" for path in sorted(paths)))
    for file in lists.iterdir():
        if file.stat().st_mtime < time.time() - LIST_SECONDS:
            file.unlink()
