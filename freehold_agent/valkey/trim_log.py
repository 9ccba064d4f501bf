#!/usr/bin/python3 -IS
"""Remove zero bytes from the end of an instance's append-only file. Argument: the instance's folder.

A power cut can leave them in place of the last writes. Valkey starts with a file that ends in the middle of a command,
but not with these. No complete command ends with a zero byte.
"""

import os
import sys
from pathlib import Path

BLOCK = 1 << 16


def trim(path: Path) -> int:
    """Return how many bytes were removed."""
    with path.open("r+b") as file:
        end = size = file.seek(0, os.SEEK_END)
        while end:
            start = file.seek(max(0, end - BLOCK))
            end = start + len(file.read(end - start).rstrip(b"\0"))
            if end > start:
                break
        if end < size:
            file.truncate(end)
    return size - end


if __name__ == "__main__":
    for log in Path(sys.argv[1]).glob("appendonlydir/*.incr.aof"):
        if removed := trim(log):
            print(f"<4>Removed {removed} zero bytes from the end of {log}")
