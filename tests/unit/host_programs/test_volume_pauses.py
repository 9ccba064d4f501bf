"""The volumes of a service are saved at one moment. tests/system/services/test_volumes.py uses restic and systemd."""

import json
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

import pytest

from freehold_agent.processes import FailedError
from freehold_agent.volumes import program
from freehold_agent.volumes.bucket import Bucket, Snapshot

SERVICES = {"log": ["db"], "other": ["wiki"], "tables": ["db", "reader"]}


@dataclass
class Host:
    """The service db counts in its two volumes, unless it is paused. `saved` has the number in each backup."""

    folder: Path
    count: int = 0
    pauses: int = 0
    is_paused: bool = False
    saved: dict[str, str] = field(default_factory=dict)
    full: str = ""

    def work(self) -> None:
        self.count += not self.is_paused
        for name in () if self.is_paused else ("log", "tables"):
            (self.folder / name / "open/data/count").write_text(str(self.count), "utf-8")

    def freeze(self, volume: program.Volume, state: bool) -> None:
        assert volume.name != "other"
        self.pauses, self.is_paused = self.pauses + (state and not self.is_paused), state

    def draft(self, folder: Path) -> str:
        if (name := folder.parents[1].name) == self.full:
            raise FailedError("quota")
        self.work()
        return f"{name} {(folder / 'count').read_text('utf-8')}"


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Host:
    host = Host(tmp_path)
    for name, services in SERVICES.items():
        (tmp_path / name / "open/data").mkdir(parents=True)
        for file in ("open/data/count", "copy", "checked"):
            (tmp_path / name / file).write_text("0", "utf-8")
        settings = {"services": services, "storage": "", "bucket": "", "key": "", "minutes": 60}
        (tmp_path / f"{name}.json").write_text(json.dumps(settings), "utf-8")
    for name in ("VOLUMES", "VOLUME_SETTINGS"):
        monkeypatch.setattr(program, name, str(tmp_path))
    monkeypatch.setattr(program, "open_volumes", lambda: list(SERVICES))
    monkeypatch.setattr(program, "_publish", lambda: None)
    monkeypatch.setattr(program.Volume, "freeze", lambda volume, state: Host.freeze(host, volume, state))
    methods: dict[str, Callable[..., object]] = {
        "snapshots": lambda _: [Snapshot("0", 0, "", False)],
        "claim": lambda _: None,
        "draft": lambda _, folder, _seconds: host.draft(folder),
        "confirm": lambda _, draft, *_more, **_options: host.saved.update([draft.split()]),
    }
    for name, method in methods.items():
        monkeypatch.setattr(Bucket, name, method)
    return host


@pytest.mark.parametrize("how", ["", "due"])
def test_one_pause_saves_all_volumes_of_a_service(host: Host, how: str) -> None:
    (host.folder / "tables/backed-up").touch()
    program.back_up(how)
    assert (set(host.saved), host.pauses, host.is_paused) == (set(SERVICES), 1, False)
    assert host.saved["log"] == host.saved["tables"]


def test_a_volume_that_fails_stops_no_other(host: Host, capsys: pytest.CaptureFixture[str]) -> None:
    host.full = "log"
    with pytest.raises(FailedError, match=r"^log: quota$"):
        program.back_up()
    assert sorted(capsys.readouterr().out.split()) == sorted(host.saved) == ["other", "tables"]
    assert not host.is_paused
