"""Which objects `recover --as-of` puts back. containers/test_offsite_storage.py does it with rclone."""

import json
import re
from pathlib import Path

import pytest

from freehold_agent.backup import rewind
from freehold_agent.backup.s3 import Bucket

OWN = ["controller/1", "platform-upload.bin", "platform/1.bin", "postgresql/backup/main/backup.info", "valkey/a/1.bin"]
OTHERS = ["images-of-the-blog/a.png", "invoice.pdf", "staging/controller/1", "staging/postgresql/archive/1"]


def test_other_objects_in_the_folder_stay(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The address can be a whole bucket, or contain the folder of another environment."""
    synced: list[str] = []

    def rclone(*words: str, stdin: str = "") -> str:
        synced.extend(stdin.splitlines())
        paths, size = (OWN + OTHERS[:2], 1) if "version_at" in words[-1] else (OWN + OTHERS[1:], 2)
        return json.dumps([{"Path": path, "Size": size, "ModTime": ""} for path in paths])

    monkeypatch.setattr(rewind, "rclone", rclone)
    monkeypatch.setattr(rewind, "RECOVERING", tmp_path)
    monkeypatch.setattr(rewind, "REWOUND", tmp_path / "rewound")
    monkeypatch.setattr(rewind, "live", lambda: tmp_path)
    monkeypatch.setattr(rewind, "_versioned_bucket", lambda: Bucket("", "", "", "bucket"))
    assert rewind.to_time(1) == len(OWN)
    assert synced == OWN


def test_each_folder_that_backups_use_is_put_back() -> None:
    code = "".join(file.read_text(encoding="utf-8") for file in Path(rewind.__file__).parent.glob("*.py"))
    used = set(re.findall(r"\{(?:place|OFFSITE)\}(?:-plain)?:(\w+)", code))
    assert used | {"postgresql", "probes"} == set(rewind.FOLDERS)
