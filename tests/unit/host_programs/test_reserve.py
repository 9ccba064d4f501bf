"""Images, volumes and containers leave the reserve of a disk to the databases."""

import json
import os
import shutil
from collections.abc import Callable
from pathlib import Path
from types import SimpleNamespace

import pytest

from freehold_agent import disks, processes
from freehold_agent.images.api import OwnRegistry
from freehold_agent.images.storage import Storage
from freehold_agent.services import host, reserve
from tests.support import ports

MB = 1 << 20


def disk(monkeypatch: pytest.MonkeyPatch, free_mb: Callable[[], int]) -> None:
    monkeypatch.setattr(shutil, "disk_usage", lambda _: SimpleNamespace(total=40_000 * MB, free=free_mb() * MB))


def test_a_registry_refuses_a_layer_before_it_takes_any_of_it(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    disk(monkeypatch, lambda: 3000)
    registry = OwnRegistry(f"127.0.0.1:{ports.free(1)[0]}", Storage(str(tmp_path)))
    with pytest.raises(OSError, match="less than 2 GB"):
        registry.add_blob("shop", "sha256:0", 1000 * MB, [])


@pytest.mark.parametrize(
    ("script", "said"),
    [
        ("exit 0", ""),
        ("echo manifest unknown >&2; exit 125", "manifest unknown"),
        ("touch $TMPDIR/layer; exec sleep 600", "less than 2 GB"),
    ],
)
def test_a_pull_ends_at_the_reserve(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, script: str, said: str) -> None:
    (podman := tmp_path / "podman").write_text(f"#!/bin/sh\n{script}\n", "utf-8")
    podman.chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    monkeypatch.setattr(disks, "DOWNLOADS", str(tmp_path))
    disk(monkeypatch, lambda: 100 if any(tmp_path.glob("*/layer")) else 3000)
    if said:
        with pytest.raises(processes.FailedError, match=said):
            disks.pull("shop")
    else:
        disks.pull("shop")
    assert list(tmp_path.iterdir()) == [podman]


def test_only_the_volume_that_takes_the_reserve_is_stopped(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    free = [3000]
    stopped: list[object] = []

    def grow(name: str, mb: int, *, left: int) -> None:
        with (tmp_path / name / "open/file").open("ab") as file:
            os.posix_fallocate(file.fileno(), file.tell(), mb * MB)
        free[0] = left
        guard.check()

    def run(*words: str, check: bool) -> str:
        stopped.extend(words[2:] if words[0] == "systemctl" else ())
        return processes.run(*words, check=check) if words[0] == "du" else ""

    for name in ("greedy", "modest"):
        (tmp_path / name / "open").mkdir(parents=True)
        (tmp_path / f"{name}.json").write_text(json.dumps({"services": [name]}), "utf-8")
    for name in ("VOLUMES", "VOLUME_SETTINGS"):
        monkeypatch.setattr(host, name, str(tmp_path))
    monkeypatch.setattr(reserve, "run", run)
    disk(monkeypatch, lambda: free[0])
    guard = reserve.Guard(str(tmp_path))
    grow("modest", 70, left=2500)
    grow("modest", 1, left=2000)
    grow("modest", 1, left=130)  # a database has taken it
    assert stopped == []
    grow("greedy", 70, left=60)
    assert stopped == ["svc-greedy@*.service", "svc-greedy.*.*.service"]
