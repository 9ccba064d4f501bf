"""Check the password of a volume's backups with restic, in spare folders of its bucket. It runs on the volume's host.

python3 volume_password.py SETTINGS
"""

from __future__ import annotations

import itertools
import json
import sys
import tempfile
import unittest
import uuid
from pathlib import Path
from typing import Any

from freehold_agent.processes import FailedError
from freehold_agent.volumes.bucket import Bucket

SETTINGS = json.loads(Path(sys.argv.pop()).read_bytes())


class PowerCutError(Exception):
    """The host has stopped."""


class Spare(Bucket):
    """A repository in a folder of the bucket. Its host stops after `runs` runs of restic."""

    def __init__(self, folder: Path, password: str, host: str = "first", runs: int = -1) -> None:
        super().__init__(SETTINGS | {"password": password}, folder / host)
        self._environment["RESTIC_REPOSITORY"] += f"/{folder.name}"
        self._runs = runs

    def _with(self, password: str, *words: str, **options: Any) -> str:  # noqa: ANN401
        self._runs -= 1
        if self._runs == -1:
            raise PowerCutError
        return super()._with(password, *words, **options)


class Passwords(unittest.TestCase):
    password = SETTINGS["password"]

    def repository(self, password: str) -> Path:
        """Return the folder of a new repository with one backup."""
        folder = Path(self.enterContext(tempfile.TemporaryDirectory(suffix=uuid.uuid4().hex)))
        (folder / "data").mkdir()
        (folder / "data/note").write_text("kept", "utf-8")
        bucket = Spare(folder, password)
        bucket.snapshots()
        bucket.confirm(bucket.draft(folder / "data"), "000001-first")
        return folder

    def restores(self, folder: Path, host: str) -> None:
        bucket = Spare(folder, self.password, host)
        bucket.fetch(bucket.snapshots()[-1], folder / f"on-{host}")
        assert (folder / f"on-{host}/data/note").read_text("utf-8") == "kept"

    def refuses(self, bucket: Bucket) -> None:
        with self.assertRaisesRegex(FailedError, "the password does not open"):  # noqa: PT027  (hosts lack pytest)
            bucket.snapshots()

    def test_a_new_repository_needs_its_password(self) -> None:
        folder = self.repository(self.password)
        self.refuses(Spare(folder, ""))
        self.refuses(Spare(folder, "another"))
        self.restores(folder, "recovered")

    def test_a_repository_gets_its_password_after_an_interruption_at_any_step(self) -> None:
        for runs in itertools.count(1):
            folder = self.repository("")
            try:
                Spare(folder, self.password, runs=runs).claim()
            except PowerCutError:
                self.restores(folder, "recovered")
                Spare(folder, self.password).claim()
                self.refuses(Spare(folder, ""))
            else:
                break
        assert runs > 4
        assert not Spare(folder, self.password).migration.is_due
        self.refuses(Spare(folder, ""))
        self.restores(folder, "first")

    def test_a_host_does_not_return_to_a_repository_without_a_password(self) -> None:
        folder = self.repository("")
        (folder / "first").touch()
        self.refuses(Spare(folder, self.password))


if __name__ == "__main__":
    unittest.main()
