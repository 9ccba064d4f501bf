"""An error says how a program has ended, also if it printed nothing."""

import os
from pathlib import Path

import pytest

from freehold_agent import processes
from freehold_agent.backup import host
from freehold_agent.volumes.bucket import Bucket


@pytest.mark.parametrize(("script", "said"), [("kill -9 $$", "was killed by signal 9"), ("exit 7", "with status 7")])
def test_the_error_names_the_signal_or_the_status(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, script: str, said: str
) -> None:
    (restic := tmp_path / "restic").write_text(f"#!/bin/sh\n{script}\n", "utf-8")
    restic.chmod(0o755)
    monkeypatch.setattr(os, "defpath", f"{tmp_path}:{os.defpath}")
    monkeypatch.setattr(host, "settings", lambda: {"bin_dir": tmp_path})
    with pytest.raises(processes.FailedError, match=f"restic backup .*{said}"):
        Bucket({"storage": "", "bucket": "", "key": ""}, tmp_path / "protected").draft(tmp_path)
    with pytest.raises(processes.FailedError, match=said):
        processes.run(str(restic))
    with pytest.raises(host.BackupError, match=said):
        host.run("restic")
