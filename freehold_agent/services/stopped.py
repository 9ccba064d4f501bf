"""Keep systemd from starting the replicas of a service that an operator has stopped, also after a reboot."""

from __future__ import annotations

import math
from pathlib import Path

from .. import files
from ..processes import run

UNITS = Path("/etc/systemd/system")
FOLDER, FILE = "@.service.d", "stopped.conf"
CONTENT = "# `freehold stop` has written this, and `freehold start` removes it.\n[Unit]\nConditionPathExists=!/\n"


def _file(name: str) -> Path:
    return UNITS / f"svc-{name}{FOLDER}" / FILE


def is_stopped(name: str) -> bool:
    """Return whether a service must not run on this host."""
    return _file(name).exists()


def since(name: str) -> float:
    """Return when `forbid` was last called; infinity for a service that may run."""
    return _file(name).stat().st_mtime if is_stopped(name) else math.inf


def names() -> list[str]:
    """Return all such services."""
    return sorted(one.parent.name[len("svc-") : -len(FOLDER)] for one in UNITS.glob(f"svc-*{FOLDER}/{FILE}"))


def forbid(name: str) -> None:
    """Let no further replica start."""
    _file(name).parent.mkdir(exist_ok=True)
    files.replace(_file(name), CONTENT, 0o644)
    run("systemctl", "daemon-reload")


def allow(name: str) -> None:
    """Undo `forbid`."""
    if is_stopped(name):
        _file(name).unlink()
        run("systemctl", "daemon-reload")
