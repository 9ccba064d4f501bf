"""Requests to the off-site storage that rclone has no command for. curl signs them."""

from __future__ import annotations

import base64
import hashlib
import json
from configparser import ConfigParser
from dataclasses import dataclass
from typing import Self
from urllib.parse import quote

from .host import CONFIG, OFFSITE, run

_CURL = ("curl", "--disable", "--silent", "--show-error", "--connect-timeout", 15, "--max-time", 30, "--config", "-")


@dataclass(frozen=True)
class Answer:
    """The answer to a request."""

    status: int
    version: str
    """The ID of the object's version. It is empty if the bucket does not keep this version."""
    body: str

    @property
    def is_ok(self) -> bool:
        """Return whether the request has worked."""
        return self.status // 100 == 2

    def __str__(self) -> str:
        """Return the status with S3's name of the error."""
        return f"{self.status} {self.body.partition('<Code>')[2].partition('<')[0]}".strip()


@dataclass(frozen=True)
class Bucket:
    """The bucket of the off-site storage."""

    url: str
    """With the hosts' key."""
    region: str
    folder: str
    """The path of the backups in the bucket. It is empty or starts with a slash."""
    remote: str
    """The bucket and the folder, as rclone names them."""

    @classmethod
    def offsite(cls) -> Self | None:
        """Return the bucket, or None if the off-site storage has SFTP."""
        remotes = ConfigParser(interpolation=None)
        remotes.read(CONFIG / "rclone.conf", encoding="utf-8")
        server, remote = remotes[f"{OFFSITE}-server"], remotes[f"{OFFSITE}-plain"]["remote"].partition(":")[2]
        if server["type"] != "s3":
            return None
        # In curl's option `user`, an access key could not contain a colon.
        login = ":".join(quote(server[name], safe="") for name in ("access_key_id", "secret_access_key"))
        name = remote.partition("/")[0]
        url = f"https://{login}@{server['endpoint'].removeprefix('https://')}/{name}"
        return cls(url, server["region"], remote.removeprefix(name), remote)

    def ask(self, method: str, path: str, *headers: str, body: str = "") -> Answer:
        """Return the answer to a request; raise BackupError if there is none."""
        options = [
            ("url", self.url + path),
            ("request", method),
            ("aws-sigv4", f"aws:amz:{self.region}:s3"),
            ("cacert", str(CONFIG / "ca.crt")),
            ("capath", "/etc/ssl/certs"),
            ("write-out", "\n%{http_code} %header{x-amz-version-id}"),
        ]
        if body:
            checksum = base64.b64encode(hashlib.md5(body.encode(), usedforsecurity=False).digest()).decode()
            headers += (f"Content-MD5: {checksum}", "Content-Type: application/xml")
            options.append(("data-raw", body))
        options += [("header", header) for header in headers]
        lines = [f"{name} = {json.dumps(value, ensure_ascii=False)}\n" for name, value in options]
        text, _, last = run(*_CURL, stdin="".join(lines)).rpartition("\n")
        status, _, version = last.partition(" ")
        return Answer(int(status), "" if version == "null" else version, text)
