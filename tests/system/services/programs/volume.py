"""Serves the files of /data, and stores what is put there. While /data/busy exists, it keeps two files equal."""

from __future__ import annotations

import itertools
import os
import threading
import time
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

DATA = Path("/data")


class Files(SimpleHTTPRequestHandler):
    def do_PUT(self) -> None:
        (DATA / self.path.rpartition("/")[2]).write_bytes(self.rfile.read(int(self.headers["Content-Length"])))
        self.send_response(204)
        self.end_headers()

    def translate_path(self, path: str) -> str:
        return super().translate_path(path.removeprefix("/kept"))


def count() -> None:
    """Append to the first and the last file of a backup. At any moment, they differ by one byte at most."""
    for name in itertools.cycle("az"):
        while name == "a" and not (DATA / "busy").exists():
            time.sleep(0.2)
        with (DATA / name).open("ab") as file:
            file.write(b".")
        time.sleep(0.002)


os.chdir(DATA)
ThreadingHTTPServer.request_queue_size = 1000  # connections wait there during a pause
threading.Thread(target=count, daemon=True).start()
ThreadingHTTPServer(("", 8000), Files).serve_forever()
