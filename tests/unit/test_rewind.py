"""Which WAL is written back after a rewind. The role's scenario and tests/chaos rewind real servers."""

import runpy
from contextlib import ExitStack
from pathlib import Path

restore = runpy.run_path(str(Path(__file__).parents[2] / "roles/patroni/files/rewind.py"))["restore"]


def test_all_gaps_are_filled_but_nothing_after_the_failover(tmp_path: Path) -> None:
    """One gap is before the segments that pg_rewind kept, and one after them."""
    paths = {number: tmp_path / f"0000000A00000001{number:08X}" for number in range(0x48, 0x50)}
    (tmp_path / "backup_label").write_text(f"START WAL LOCATION: 1/4900028 (file {paths[0x49].name})\n")
    with ExitStack() as files:
        segments = {}
        for number, path in paths.items():
            path.write_bytes(bytes([number]) * 0x100000)
            segments[path] = files.enter_context(path.open("rb"))
            if number != 0x4B:
                path.unlink()
        restore(tmp_path, segments, "pg_rewind: servers diverged at WAL location 1/4E00088 on timeline 10\n")
    assert [path.read_bytes()[-1] for path in paths.values() if path.exists()] == list(range(0x49, 0x4E))
