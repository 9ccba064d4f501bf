"""Test whether the off-site storage keeps what this host deletes. The test deletes only an object of its own."""

from __future__ import annotations

import uuid
from http import HTTPStatus
from urllib.parse import quote

from .host import BackupError
from .s3 import Answer, Bucket

PROTECTED, UNPROTECTED, UNKNOWN = "protected", "unprotected", "unknown"
_ENABLED = "<Status>Enabled</Status>"
_VERSIONING = (
    f'<VersioningConfiguration xmlns="http://s3.amazonaws.com/doc/2006-03-01/">{_ENABLED}</VersioningConfiguration>'
)
_CONTENT = "<probe>Freehold tests whether this bucket keeps deleted objects.</probe>"


class NoVersionsError(BackupError):
    """A deleted object is lost."""


def _expect(answer: Answer, what: str) -> Answer:
    if not answer.is_ok:
        raise BackupError(f"the hosts' key cannot {what} ({answer})")
    return answer


def _is_allowed(answer: Answer, what: str) -> bool:
    """Return whether a request has worked. Raise BackupError if it has failed without being refused."""
    # Some servers refuse to delete a locked version with status 400.
    is_locked = answer.status == HTTPStatus.BAD_REQUEST and any(word in answer.body for word in ("WORM", "locked"))
    if not (answer.is_ok or answer.status == HTTPStatus.FORBIDDEN or is_locked):
        raise BackupError(f"the storage neither allows nor refuses to {what} ({answer})")
    return answer.is_ok


def deleted_version(bucket: Bucket) -> str:
    """Write and delete an object, and return the path of the version that is left.

    Raises NoVersionsError if none is left, and BackupError if this host cannot find or read it.
    """
    path = f"{bucket.folder}/probes/{uuid.uuid4().hex}"
    version = _expect(bucket.ask("PUT", path, body=_CONTENT), "write an object").version
    _expect(bucket.ask("DELETE", path), "delete an object")
    kept = f"{path}?versionId={quote(version, safe='')}"
    # Cloudflare R2 has IDs of versions, but no versions.
    if not version or (read := bucket.ask("GET", kept)).status in (HTTPStatus.NOT_FOUND, HTTPStatus.NOT_IMPLEMENTED):
        raise NoVersionsError("the bucket keeps no versions")
    _expect(read, "read versions, which needs s3:GetObjectVersion")
    listing = bucket.ask("GET", f"?prefix={quote(path[1:], safe='')}&versions=")
    _expect(listing, "list versions, which needs s3:ListBucketVersions")
    return kept


def _weakness(bucket: Bucket) -> str:
    """Return how this host could destroy versions, or an empty text."""
    kept = deleted_version(bucket)
    if _is_allowed(bucket.ask("DELETE", kept), "delete a version"):
        return "the hosts' key can delete versions"
    # Without Object Lock, this header is an error.
    if bucket.ask("DELETE", kept, "x-amz-bypass-governance-retention: true").is_ok:
        return "the hosts' key can bypass Object Lock"
    if "<ObjectLockEnabled>Enabled<" in bucket.ask("GET", "?object-lock=").body:
        return ""  # nobody can switch off the versions of such a bucket
    # This changes nothing: it sets what the bucket has. The probe has shown that versions are on.
    current = bucket.ask("GET", "?versioning=")
    same = current.body if current.is_ok and _ENABLED in current.body else _VERSIONING
    if _is_allowed(bucket.ask("PUT", "?versioning=", body=same), "set the versioning"):
        return "the hosts' key can switch versions off"
    return ""


def test() -> dict[str, str]:
    """Return the `state` of the off-site storage, and the `reason` for it."""
    if not (bucket := Bucket.offsite()):
        return {"state": UNKNOWN, "reason": "the hosts can delete files, and SFTP does not show the server's snapshots"}
    try:
        weakness = _weakness(bucket)
    except NoVersionsError as error:
        weakness = str(error)
    except BackupError as error:
        return {"state": UNKNOWN, "reason": str(error)}
    reason = weakness or "the bucket keeps versions, and the hosts' key can neither delete them nor switch them off"
    return {"state": UNPROTECTED if weakness else PROTECTED, "reason": reason}
