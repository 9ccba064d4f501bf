"""Change the image in the files of a service, so that they are as the role `service` would write them."""

from __future__ import annotations

import json
import os
import re
import stat
from pathlib import Path

from .. import files
from ..processes import run
from ..services import host

_IN_UNIT, _IN_JSON = re.compile(r"(?m)^(Image=[^/\n]+/)(.*)()$"), re.compile(r'(?m)^(  "image": ")(.*)(",)$')


def _of_replicas(name: str) -> list[Path]:
    return [Path(host.QUADLETS, f"svc-{name}@.container"), Path(host.HOME, name, "user.json")]


def configured(name: str) -> str:
    """Return the image that the files of a service have; empty if there are none."""
    unit, single_run = _of_replicas(name)
    if not unit.exists():  # a task has none
        return str(json.loads(single_run.read_bytes())["image"]) if single_run.exists() else ""
    found = _IN_UNIT.search(unit.read_text(encoding="utf-8"))
    return found[2] if found else ""


def _change(file: Path, image: str) -> bool:
    if not file.exists():
        return False
    before = file.read_text(encoding="utf-8")
    after = (_IN_JSON if file.suffix == ".json" else _IN_UNIT).sub(lambda one: one[1] + image + one[3], before, count=1)
    if after != before:
        files.replace(file, after, stat.S_IMODE(file.stat().st_mode))
    return after != before


def _change_all(listed: list[Path], image: str) -> list[Path]:
    changed = [file for file in listed if _change(file, image)]
    if any(file.suffix == ".container" for file in changed):
        run("systemctl", "daemon-reload")
    return changed


def for_one_off(name: str, image: str) -> None:
    """Give only `pre_deploy`, or a job, the image."""
    _change_all([Path(host.QUADLETS, f"svc-{name}-pre-deploy.container")], image)


def for_all(name: str, image: str) -> bool:
    """Give all containers that start from now on the image. Return whether the replicas had another."""
    own = _of_replicas(name)
    # A new volume gets its content from the image of its first service.
    settings = Path(host.VOLUME_SETTINGS).glob("*.json")
    volumes = [file for file in settings if json.loads(file.read_bytes())["services"][0] == name]
    others = [Path(host.QUADLETS, f"svc-{name}-pre-deploy.container"), Path(host.HOME, name, "owner.json"), *volumes]
    return bool(set(_change_all(own + others, image)).intersection(own))


def backdate(name: str, time: float) -> None:
    """Let the files of a service's replicas look as if they were last written at that time."""
    for file in filter(Path.exists, _of_replicas(name)):
        os.utime(file, (time, time))
