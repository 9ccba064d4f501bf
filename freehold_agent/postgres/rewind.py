#!/usr/bin/python3 -I
"""Run pg_rewind, and provide the WAL that the previous primary needs to start. Patroni calls this as pg_rewind.

A rewound server replays WAL from the beginning of its last checkpoint before the failover. pg_rewind keeps WAL only
from the end of that checkpoint, which can be many minutes later. The new primary has deleted the rest by then, so the
server would have to copy the whole database. pg_rewind also deletes each segment that the new primary removes
during the rewind.
"""

from __future__ import annotations

import argparse
import os
import re
import shutil
import subprocess
import sys
from contextlib import ExitStack
from pathlib import Path
from typing import BinaryIO

SEGMENT = "[0-9A-F]" * 24


def restore(data: Path, segments: dict[Path, BinaryIO], output: str) -> None:
    """Write the segments back that are missing between the beginning of the replay and the failover."""
    label = data / "backup_label"
    # There is none if the server needed no rewind.
    start = re.search(rf"\(file ({SEGMENT})\)", label.read_text(encoding="utf-8")) if label.exists() else None
    fork = re.search(r"diverged at WAL location (\w+)/(\w+) on timeline (\d+)", output)
    if not start or not fork:
        return
    size = max(os.fstat(file.fileno()).st_size for file in segments.values())
    end = f"{int(fork[3]):08X}{int(fork[1], 16):08X}{int(fork[2], 16) // size:08X}"
    for path in sorted(path for path in segments if start[1] <= path.name < end and not path.exists()):
        partial = path.with_name("xlogtemp.rewind")  # PostgreSQL deletes such files after a crash
        with segments[path] as source, partial.open("wb") as copy:
            os.fchmod(copy.fileno(), os.fstat(source.fileno()).st_mode)
            shutil.copyfileobj(source, copy)
            copy.flush()
            os.fsync(copy.fileno())
        partial.rename(path)
        print(f"kept WAL segment {path.name}")


def write_a_record(programs: Path, source: str) -> None:
    """Have the new primary write to its WAL.

    The rewound server must replay up to where the primary's next record will begin. On a new page, that is after the
    page's header, which no record has reached yet. On an idle database it would wait until somebody writes.
    """
    # This waits for no standby. If it fails, the rewind is still good, and psql's message is in Patroni's log.
    record = "SELECT FROM pg_logical_emit_message(false, 'rewind', '', flush => true)"
    subprocess.run([programs / "psql", "-XAtqw", f"--dbname={source}", "-c", record], check=False)


def main() -> int:
    """Return the exit status of pg_rewind."""
    parser = argparse.ArgumentParser(description=__doc__, allow_abbrev=False)
    parser.add_argument("-D", dest="data", type=Path, required=True, help="the data folder")
    parser.add_argument("--source-server", dest="source", required=True, help="how to connect to the new primary")
    given = parser.parse_known_args()[0]
    data = given.data
    programs = Path("/usr/lib/postgresql", (data / "PG_VERSION").read_text(encoding="ascii").strip(), "bin")
    with ExitStack() as files:
        # An open file can still be read after it was deleted.
        segments: dict[Path, BinaryIO] = {
            path: files.enter_context(path.open("rb")) for path in (data / "pg_wal").glob(SEGMENT)
        }
        command = [str(programs / "pg_rewind"), *sys.argv[1:]]
        done = subprocess.run(command, stderr=subprocess.PIPE, env={**os.environ, "LC_ALL": "C"}, check=False)
        if done.returncode == 0:
            restore(data, segments, done.stderr.decode(errors="replace"))
            write_a_record(programs, given.source)
    sys.stderr.buffer.write(done.stderr)
    return done.returncode


if __name__ == "__main__":
    sys.exit(main())
