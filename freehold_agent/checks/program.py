#!/usr/bin/python3
"""Repeat a service's `start_check` in the container of a replica until it passes once, and then end.

The argument is the replica, such as svc-shop@1. systemd starts this program with each of its containers, and stops it
with them. Neither the command nor its output is shown, because both can have a password.
"""

from __future__ import annotations

import base64
import json
import os
import signal
import subprocess
import sys
import tempfile
import time
from contextlib import suppress
from pathlib import Path
from typing import Any

from .. import files
from ..processes import run
from ..services import start_check
from ..services.host import HOME, replica_cgroups
from ..services.listening import is_listening

CONTAINERS, IMAGES = Path("/run/crun"), Path("/var/lib/containers/storage/overlay-images")
MAX_PAUSE_SECONDS = 60
NOT_FOUND = 127


def pause(seconds: float) -> float:
    """Return how long to wait after a failed attempt, when the check has failed for this long."""
    return min(max(1, seconds / 10), MAX_PAUSE_SECONDS)


def of_image(container: str) -> list[str]:
    """Return the HEALTHCHECK of a container's image. Podman shows it only for images in Docker's format."""
    image = run("podman", "container", "inspect", "--format={{.Image}}", container)
    file = IMAGES / image / f"={base64.b64encode(f'sha256:{image}'.encode()).decode()}"
    config = json.loads(file.read_bytes()).get("config") or {}
    kind, *words = (config.get("Healthcheck") or {}).get("Test") or ["NONE"]
    return {"CMD": words, "CMD-SHELL": [*(config.get("Shell") or ["/bin/sh", "-c"]), *words]}.get(kind, [])


def attempt(container: str, command: list[str], seconds: int, place: Path) -> str:
    """Run a command with the user, folder and variables of a container's own. Return why it failed, or nothing.

    `podman exec` would miss what the hooks have given the container, and leave a command running after its time.
    The variables are written below `place`, which systemd removes with the container.
    """
    process = json.loads((CONTAINERS / container / "config.json").read_bytes())["process"]
    with tempfile.TemporaryDirectory(dir=place) as folder:
        described, pid = Path(folder, "process.json"), Path(folder, "pid")
        described.write_text(json.dumps(process | {"args": command, "terminal": False}), encoding="utf-8")
        words = ["crun", "exec", f"--process={described}", f"--pid-file={pid}", container]
        quiet = subprocess.DEVNULL
        with subprocess.Popen(words, stdin=quiet, stdout=quiet, stderr=quiet) as running:
            try:
                status = running.wait(seconds)
            except subprocess.TimeoutExpired:
                with suppress(OSError, ValueError):
                    os.killpg(int(pid.read_text(encoding="ascii")), signal.SIGKILL)
                running.kill()
                return f"its health check takes more than {seconds} s"
        if status == NOT_FOUND or (status and not pid.exists()):
            return "its health check needs a program that the image lacks"
    return f"its health check ends with status {status}" if status else ""


def repeat(name: str, replica: int, check: dict[str, Any]) -> None:
    """Return when the check has passed. Note each new result for those who wait, and in the journal."""
    file, last = start_check.result_file(name, replica), None

    def note(problem: str) -> None:
        nonlocal last
        if problem != last:
            print(f"{name}@{replica}: {problem or 'its health check has passed'}", flush=True)
            files.replace(file, problem if check["required"] or problem == start_check.SETTING_UP else "")
            last = problem

    began = time.monotonic()
    while check["listens"] and not is_listening(name, replica):
        note(start_check.SETTING_UP)
        time.sleep(pause((time.monotonic() - began) / 10))
    # A container that has ended has no cgroup.
    for folder in Path(replica_cgroups(name).get(replica, "/nonexistent")).glob("libpod-payload-*"):
        container, began = folder.name.rpartition("-")[2], time.monotonic()
        if not check["required"]:
            files.replace(file, "")
        command = of_image(container) if check["of_image"] else check["command"]
        while command and (problem := attempt(container, command, check["timeout_seconds"], file.parent)):
            note(problem)
            time.sleep(pause(time.monotonic() - began))
        note("")


def main() -> None:
    """Check the replica in the argument."""
    name, _, replica = sys.argv[1].removeprefix("svc-").partition("@")
    try:
        repeat(name, int(replica), json.loads(Path(HOME, name, start_check.FILE).read_bytes()))
    except OSError as error:
        # The container has ended meanwhile. Its own unit reports that, so this one does not fail too.
        print(f"{name}@{replica}: its health check has stopped: {error}")


if __name__ == "__main__":
    main()
