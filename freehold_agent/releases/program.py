#!/usr/bin/python3
"""Release new images of services on all their hosts.

    releases.py follow CONFIG    carry out the orders of releases on this host
    releases.py lead CONFIG      lead the release that standard input has as JSON, and print each event as JSON
    releases.py show CONFIG      print the image of each service, and the checksums of Compose projects

`lead` goes on when its caller is gone. Its last event is `done` or `failed`.
"""

from __future__ import annotations

import json
import logging
import os
import signal
import sys
import threading
from contextlib import suppress
from pathlib import Path
from typing import Any

from ..processes import FailedError
from ..services import reserve
from .board import APPLIED, Board
from .follower import Follower
from .leader import Leader, Wish


def say(event: str, text: str) -> None:
    """Print an event, if anybody still listens."""
    with suppress(OSError):
        os.write(sys.stdout.fileno(), f"{json.dumps({'event': event, 'text': text})}\n".encode())


def show(board: Board) -> dict[str, Any]:
    """Return the `images` that run, the `stopped` services, and what is `applied`."""
    entries = board.view().entries
    return {
        "images": board.images(),
        "stopped": sorted(board.stops()),
        "applied": {key.removeprefix(APPLIED): one for key, (one, _) in entries.items() if key.startswith(APPLIED)},
    }


def main() -> None:
    """Run the command in the arguments."""

    def config() -> dict[str, Any]:
        return dict(json.loads(Path(sys.argv[2]).read_bytes()))

    if sys.argv[1] == "follow":
        logging.basicConfig(level=logging.INFO, format="%(message)s", stream=sys.stdout)
        threading.Thread(target=reserve.keep, daemon=True).start()
        Follower(config).run()
        return
    if sys.argv[1] == "show":
        print(json.dumps(show(Board(config()["record"]))))
        return
    signal.signal(signal.SIGHUP, signal.SIG_IGN)
    try:
        say("done", "changed" * Leader(Wish(**json.load(sys.stdin)), config(), say).run())
    except FailedError as error:
        say("failed", str(error))
        sys.exit(1)


if __name__ == "__main__":
    main()
