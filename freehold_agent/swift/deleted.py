"""Keep deleted objects for some days, and bring them back (docs/deploy/files.md#buckets).

Before an object server deletes an object, its file gets a second name in deleted/HOUR/ACCOUNT. That copies nothing, and
counts towards no quota. Swift's own versions would do both, so that a full bucket could not be emptied.
"""

from __future__ import annotations

import json
import os
import shutil
import sys
import time
from collections.abc import Callable, Iterator
from functools import partial
from http import HTTPStatus
from pathlib import Path
from typing import Any
from urllib.parse import quote

from swift.common.swob import Request, str_to_wsgi, wsgi_to_str
from swift.common.utils import drain_and_close, hash_path, storage_directory
from swift.obj.diskfile import read_metadata

DEVICE = Path("/var/lib/swift/disk")
KEPT = DEVICE / "deleted"
HOUR = 3600

App = Callable[[dict[str, Any], object], object]


def _has_room(reserved_mb: int) -> bool:
    """Return whether the disk is far from refusing uploads. Deleted objects must not be the reason for that."""
    disk = os.statvfs(DEVICE)
    has_inodes = 5 * disk.f_favail >= disk.f_files
    return has_inodes and 5 * disk.f_bavail >= disk.f_blocks and disk.f_bavail * disk.f_frsize >= 2 * reserved_mb << 20


def _keep(partition: str, account: str, container: str, key: str) -> None:
    name, now = hash_path(account, container, key), time.time()
    for file in sorted((DEVICE / storage_directory("objects", partition, name)).glob("*.data"))[-1:]:
        folder = KEPT / str(int(now) // HOUR) / account
        folder.mkdir(parents=True, exist_ok=True)
        os.link(file, folder / f"{now:.6f}-{name}")


def keep_deleted(_: object, buckets: str, reserved_mb: str, **_others: str) -> Callable[[App], App]:
    """Return the filter of the object server that keeps what is deleted in these buckets."""
    accounts = {f"AUTH_{name}" for name in buckets.split()}

    def answer(app: App, env: dict[str, Any], start_response: object) -> object:
        place = wsgi_to_str(env["PATH_INFO"]).split("/", 5)[2:]  # /DEVICE/PARTITION/ACCOUNT/CONTAINER/KEY
        if env["REQUEST_METHOD"] == "DELETE" and len(place) == 4 and place[1] in accounts:
            try:
                if _has_room(int(reserved_mb)):
                    _keep(*place)
            except OSError as error:  # a deletion must work on a full disk too
                print(f"<4>A deleted object of {place[1]} is not kept: {error}", file=sys.stderr)
        return app(env, start_response)

    return lambda app: partial(answer, app)


def expire(days: int, reserved_mb: int) -> None:
    """Remove what has been kept for long enough, and the oldest of the rest while the disk needs room."""
    for folder in sorted(KEPT.glob("*"), key=lambda one: int(one.name)):
        if (int(folder.name) + 1) * HOUR < time.time() - days * 24 * HOUR:
            shutil.rmtree(folder)
        elif not _has_room(reserved_mb):
            shutil.rmtree(folder)
            print(f"<4>Removed the objects deleted at {time.ctime(int(folder.name) * HOUR)}, to free the disk")


def _newest(account: str, since: float) -> dict[str, tuple[Path, dict[str, str]]]:
    """Return the file and the metadata of each object that was deleted since a time, by /ACCOUNT/CONTAINER/KEY."""
    found = {}
    for file in sorted(KEPT.glob(f"*/{account}/*"), key=lambda one: one.name):
        if float(file.name.partition("-")[0]) >= since:
            metadata = read_metadata(str(file))
            found[metadata.pop("name")] = (file, metadata)
    return found


def _ask(proxy: App, name: str, **request: object) -> int:
    """Return the status of the answer to a request for an object; raise OSError unless it is a success or 404."""
    answer = Request.blank(quote(f"/v1{name}"), **request).get_response(proxy)
    drain_and_close(answer)
    if not answer.is_success and answer.status_int != HTTPStatus.NOT_FOUND:
        raise OSError(f"Swift answered {answer.status} for {name}")
    return int(answer.status_int)


def _exists(proxy: App, name: str) -> bool:
    return _ask(proxy, name, method="HEAD", headers={"X-Newest": "true"}) != HTTPStatus.NOT_FOUND


def _upload(proxy: App, name: str, file: Path, metadata: dict[str, str]) -> None:
    """Upload an object as it was stored, with a new time. The type of a list of parts has a reserved parameter."""
    headers = {str_to_wsgi(key): str_to_wsgi(str(value)) for key, value in metadata.items() if key != "X-Timestamp"}
    with file.open("rb") as content:
        environ = {"REQUEST_METHOD": "PUT", "wsgi.input": content, "swift.content_type_overridden": True}
        if _ask(proxy, name, environ=environ, headers=headers) == HTTPStatus.NOT_FOUND:
            raise OSError(f"The bucket of {name} does not exist")


def undelete(proxy: App, bucket: str, prefix: str, since: float) -> Iterator[str]:
    """Bring the objects back whose keys start with a prefix, unless these are in use again. Yield the keys."""
    account = f"AUTH_{bucket}"
    kept, start = _newest(account, since - HOUR), f"/{account}/{bucket}/"
    for name, (file, metadata) in sorted(kept.items()):
        if not name.startswith(start + prefix) or float(file.name.partition("-")[0]) < since:
            continue
        # The file of a multipart upload only lists its parts, which were deleted just before it.
        is_list = "X-Static-Large-Object" in metadata
        parts = [f"/{account}{one['name']}" for one in json.loads(file.read_bytes())] if is_list else []
        if _exists(proxy, name) or not all(part in kept or _exists(proxy, part) for part in parts):
            continue
        for one in (*parts, name):
            if one in kept:
                _upload(proxy, one, *kept[one])
        yield name.removeprefix(start)
