"""The off-site copy of a volume's backups is complete, also if restic works meanwhile. It uses the real rclone."""

from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from freehold import prerequisites
from freehold.terminal.progress import Phase
from freehold_agent.backup import files, host

BUCKET = "volume-pages"


def write(repository: Path, **texts: str) -> None:
    """Write files such as index_1. A snapshot lists its blobs, and an index has a blob and its pack."""
    for name, text in texts.items():
        (file := repository / name.replace("_", "/")).parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text, "utf-8")


def back_up(repository: Path) -> None:
    write(repository, data_bb_2="", index_2="b data/bb/2", snapshots_2="a b")


def prune(repository: Path) -> None:
    write(repository, data_cc_3="", index_3="a data/cc/3")
    for name in ("index/1", "data/aa/1"):
        (repository / name).unlink()


def lacking(repository: Path) -> set[str]:
    indexed = (one.read_text("utf-8").split() for one in repository.glob("index/*"))
    found = {blob for blob, pack in indexed if (repository / pack).exists()}
    return {blob for one in repository.glob("snapshots/*") for blob in one.read_text("utf-8").split()} - found


def content(folder: Path) -> set[str]:
    return {str(one.relative_to(folder)) for one in folder.rglob("*") if one.is_file()}


@pytest.fixture
def places(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> tuple[Path, Path]:
    monkeypatch.setitem(prerequisites.UNPACKED, "rclone", ("rclone", "usr/bin/rclone"))
    program = prerequisites.unpack("rclone", Phase("rclone"), tmp_path / "unpack.log")
    remotes = {f"bucket-{BUCKET}": tmp_path, "offsite": tmp_path / "offsite"}
    text = "".join(f"[{name}]\ntype = alias\nremote = {folder}\n" for name, folder in remotes.items())
    (config := tmp_path / "rclone.conf").write_text(text, "utf-8")
    monkeypatch.setattr(host, "_rclone_environment", lambda: {"RCLONE_CONFIG": str(config)})
    for module in (host, files):
        monkeypatch.setattr(
            module, "settings", lambda: {"bin_dir": program.parent, "buckets": [BUCKET], "keep_days": 14}
        )
    write(tmp_path / BUCKET, config="", keys_1="", data_aa_1="", index_1="a data/aa/1", snapshots_1="a")
    return tmp_path / BUCKET, tmp_path / "offsite/objects" / BUCKET


@pytest.mark.parametrize(("change", "step"), [(back_up, 1), (back_up, 4), (prune, 2), (prune, 3), (prune, 6)])
def test_each_backup_of_the_copy_is_complete_at_each_step(
    places: tuple[Path, Path], monkeypatch: pytest.MonkeyPatch, change: Callable[[Path], None], step: int
) -> None:
    (source, target), run, steps = places, host.run, []

    def watched(*command: object, **options: Any) -> str:  # noqa: ANN401
        try:
            return run(*command, **options)
        finally:
            assert not lacking(target)
            steps.append(command)
            if len(steps) == step:
                change(source)

    monkeypatch.setattr(host, "run", watched)
    files.back_up_objects("offsite")
    assert "snapshots/1" in content(target)
    before = content(target)
    files.back_up_objects("offsite")
    assert content(target) == content(source)
    assert before - content(source) <= {name.split("/", 2)[2] for name in content(target.parents[1] / "replaced")}


def test_a_copy_that_fails_shows_no_backup_without_its_data(places: tuple[Path, Path]) -> None:
    source, target = places
    back_up(source)
    write(target, data_bb="a file where the folder must be")
    with pytest.raises(host.BackupError, match=BUCKET):
        files.back_up_objects("offsite")
    assert not lacking(target)
