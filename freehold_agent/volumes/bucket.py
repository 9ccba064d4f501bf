"""The backups of one volume: a repository of restic in the volume's own bucket."""

from __future__ import annotations

import json
import os
import re
import subprocess
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path
from typing import Any

from ..processes import FailedError, ending
from ..upgrade.volume_password import VolumePassword

NO_REPOSITORY, WRONG_PASSWORD = 10, 12
# A file that is deleted during a backup cannot be read.
INCOMPLETE = 3
# Only a snapshot with a tag that starts like this shows all files at one moment.
COPY = "copy="
# Its host has closed the volume, so that no file is newer.
LAST = "last"
# restic ends with status 0 after these warnings.
LEFT_OUT = re.compile("ignoring|could not load", re.IGNORECASE)


class NoRepositoryError(FailedError):
    """The bucket is empty."""


class WrongPasswordError(FailedError):
    """No key of the repository has this password."""


@dataclass(frozen=True, order=True)
class Snapshot:
    """A backup. `copy` names the folder that it is of: a folder that replaces another has a name that sorts later."""

    copy: str
    time: float
    id: str
    is_last: bool

    @property
    def host(self) -> str:
        """Return the host that has made it."""
        return self.copy.partition("-")[2]


class Bucket:
    """The repository. `protected` is the file of its migration."""

    def __init__(self, settings: dict[str, Any], protected: Path) -> None:
        self._password: str = settings.get("password", "")
        self.migration = VolumePassword(self._password, protected)
        self._environment = {
            "PATH": os.defpath,
            "RESTIC_REPOSITORY": f"s3:{settings['storage']}/{settings['bucket']}",
            "RESTIC_CACHE_DIR": "/var/cache/freehold-volumes",
            "AWS_ACCESS_KEY_ID": f"{settings['bucket']}:freehold",
            "AWS_SECRET_ACCESS_KEY": settings["key"],
            # Each file that restic uploads waits here. /tmp is in memory.
            "TMPDIR": "/var/tmp",  # noqa: S108
        }

    def _restic(self, *words: str, cwd: Path = Path("/"), seconds: float | None = None, is_urgent: bool = False) -> str:
        for password in self.migration.attempts():
            with suppress(WrongPasswordError):
                return self._with(password, *words, cwd=cwd, seconds=seconds, is_urgent=is_urgent)
        raise FailedError(
            f"restic {words[0]}: the password does not open the backups. It follows from the first backup_passphrase, "
            f"so the vault needs that one at the end of backup_passphrases_previous. {self.migration.advice()}"
        )

    def _with(
        self, password: str, *words: str, cwd: Path = Path("/"), seconds: float | None = None, is_urgent: bool = True
    ) -> str:
        nice = [] if is_urgent else ["nice", "-n", "19"]
        try:
            done = subprocess.run(
                [*nice, "restic", *([] if password else ["--insecure-no-password"]), "--quiet", *words],
                input=self._password,  # for `key add`
                capture_output=True,
                errors="replace",
                check=False,
                cwd=cwd,
                env=self._environment | ({"RESTIC_PASSWORD": password} if password else {}),
                timeout=seconds,
            )
        except subprocess.TimeoutExpired:
            raise FailedError(f"restic {words[0]} has not ended after {seconds} s") from None
        if done.returncode == INCOMPLETE and words[0] == "backup":
            return ""
        if done.returncode or (words[0] in ("snapshots", "tag") and LEFT_OUT.search(done.stderr)):
            kinds = {NO_REPOSITORY: NoRepositoryError, WRONG_PASSWORD: WrongPasswordError}
            kind = kinds.get(done.returncode, FailedError)
            how = ending(done.returncode) if done.returncode else "left something out"
            raise kind(f"restic {words[0]} {how}: {' '.join(done.stderr.split())[-1000:]}".rstrip(": "))
        return done.stdout

    def _key_of(self, password: str) -> str:
        """Return the ID of a key that has this password; empty if there is none."""
        try:
            keys = json.loads(self._with(password, "key", "list", "--no-lock", "--json"))
        except WrongPasswordError:
            return ""
        return next(str(key["id"]) for key in keys if key["current"])

    def _listed(self) -> list[dict[str, Any]]:
        # Without a limit, restic would try for a quarter of an hour.
        return list(json.loads(self._restic("snapshots", "--no-lock", "--json", seconds=90, is_urgent=True)))

    def snapshots(self) -> list[Snapshot]:
        """Return the backups, the current one last. An empty bucket gets a repository."""
        try:
            listed = self._listed()
        except NoRepositoryError:
            self._restic("init", is_urgent=True)
            return []
        return sorted(
            Snapshot(
                tag.removeprefix(COPY), datetime.fromisoformat(one["time"]).timestamp(), one["id"], LAST in one["tags"]
            )
            for one in listed
            for tag in one.get("tags", [])
            if tag.startswith(COPY)
        )

    def claim(self) -> None:
        """Remove the locks of interrupted runs, and set the password. Only the host that has the volume may do this."""
        self._restic("unlock", "--remove-all", is_urgent=True)
        self.migration.apply(self._with, self._key_of)

    def repair(self) -> None:
        """Let later backups not rely on data that is missing, as in a copy of the bucket that was interrupted."""
        self._restic("repair", "index", is_urgent=True)

    def draft(self, folder: Path, seconds: float | None = None) -> str:
        """Upload a folder, and return the ID of a snapshot that does not count yet; nothing if it lacks a file.

        With `seconds`, it is urgent.
        """
        options = ("--json", "--group-by=", "--tag=draft")
        printed = self._restic(
            "backup", *options, folder.name, cwd=folder.parent, seconds=seconds, is_urgent=bool(seconds)
        )
        return printed and str(json.loads(printed.splitlines()[-1])["snapshot_id"])

    def confirm(self, draft: str, copy: str, *, is_last: bool = False) -> None:
        """Make a draft a backup."""
        self._restic("tag", f"--set={COPY}{copy}", *[f"--set={LAST}"] * is_last, draft, is_urgent=True)

    def least_bytes(self, snapshot: Snapshot) -> int:
        """Return the size of a backup's files. The holes of sparse files do not count, and equal files count once."""
        printed = self._restic("stats", "--no-lock", "--json", "--mode=blobs-per-file", snapshot.id, is_urgent=True)
        return int(json.loads(printed)["total_size"])

    def fetch(self, snapshot: Snapshot, folder: Path) -> None:
        """Put the folder of a backup into another folder."""
        self._restic("restore", "--no-lock", "--sparse", f"--target={folder}", snapshot.id, is_urgent=True)

    def tidy(self, days: int) -> None:
        """Delete drafts and old backups, and read a part of the rest."""
        if drafts := [one["id"] for one in self._listed() if "draft" in one.get("tags", [])]:
            self._restic("forget", *drafts)
        self._restic("forget", "--group-by=", "--keep-within=1d", f"--keep-within-daily={days}d", "--prune")
        self._restic("check", "--read-data-subset=10%")
