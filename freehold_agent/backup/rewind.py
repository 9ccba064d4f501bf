"""Put the off-site storage back to an earlier time, from the versions that its bucket keeps.

Earlier versions are copied over the current objects, so no version is lost. A recovery that only read them would leave
a damaged repository, in which the recovered platform could make no backups.
"""

from __future__ import annotations

import json
import re
import time

from . import protection
from .host import OFFSITE, RECOVERING, STATE, BackupError, rclone
from .instance import live
from .repository import shown
from .s3 import Bucket

# The time that the off-site storage was put back to.
REWOUND = STATE / "rewound"
# pgBackRest replaces the first one at each backup, so its versions are the first to expire.
NEEDED = ("postgresql/backup/main/backup.info", "controller/", "platform/")
# The place can also have other data, such as the folder of another environment. That must stay as it is.
FOLDERS = ("controller", "images", "objects", "platform", "postgresql", "probes", "replaced", "valkey")
# Also unfinished uploads, and an object with a folder's name, which rclone would take for the folder.
_OWN = re.compile(rf"({'|'.join(FOLDERS)})(/|(-upload)?(\.bin)?\Z)")


def _objects(remote: str) -> dict[str, tuple[int, str]]:
    """Return the size of each of our objects, and when the storage received it, which no uploader can choose."""
    listed = rclone("lsjson", "-R", "--files-only", "--fast-list", "--use-server-modtime", "--no-mimetype", remote)
    return {one["Path"]: (one["Size"], one["ModTime"]) for one in json.loads(listed) if _OWN.match(one["Path"])}


def _versioned_bucket() -> Bucket:
    if not (bucket := Bucket.offsite()):
        raise BackupError("SFTP has no versions. Restore a snapshot on that server, and recover without a time.")
    try:
        protection.deleted_version(bucket)
    except BackupError as error:
        raise BackupError(
            f"The off-site storage cannot be put back, because {error}. Correct that, and try again."
        ) from None
    return bucket


def to_time(moment: float) -> int:
    """Make the objects of a time the current ones, and return how many have changed."""
    if not RECOVERING.exists():
        raise BackupError("Only a disaster recovery can put the off-site storage back. Run `freehold recover`.")
    if (live() / "PG_VERSION").exists():
        # The recovered database may have archived WAL since then.
        if REWOUND.exists() and REWOUND.read_text(encoding="ascii") == shown(moment):
            return 0
        raise BackupError(f"The database is already recovered, but not as of {shown(moment)}. Use empty servers.")
    bucket, stamp = _versioned_bucket(), time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(moment))
    # The last slash keeps rclone from taking an object of the folder's name for the folder.
    then, now = (f"{OFFSITE}-server{option}:{bucket.remote}/" for option in (f",version_at='{stamp}'", ""))
    wanted, current = _objects(then), _objects(now)
    if missing := [name for name in NEEDED if not any(path.startswith(name) for path in wanted)]:
        raise BackupError(
            f"The off-site storage has no complete backup as of {shown(moment)}: it lacks {', '.join(missing)}. "
            "That time is before the first backup, or its versions have expired."
        )
    changed = [path for path in sorted({*wanted, *current}) if wanted.get(path) != current.get(path)]
    if changed:
        # An ETag is no checksum if the storage encrypts with its own keys.
        options = (
            "--ignore-times",
            "--ignore-checksum",
            "--server-side-across-configs",
            "--fast-list",
            "--transfers=16",
        )
        rclone("sync", *options, "--files-from-raw=-", then, now, stdin="\n".join(changed))
    REWOUND.write_text(shown(moment), encoding="ascii")
    return len(changed)
