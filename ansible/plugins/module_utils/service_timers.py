"""Start and remove the timers of the services' schedules on one host."""

from __future__ import annotations

import glob
from collections.abc import Callable, Iterable, Mapping
from pathlib import Path

UNITS = "/etc/systemd/system"


class Timers:
    """The wanted schedules, each with its `timer` and its `unit`. `run` is run_command of a module."""

    def __init__(self, run: Callable[..., tuple[int, str, str]], schedules: Iterable[Mapping[str, str]]) -> None:
        self._run = run
        self._wanted = {one["timer"]: one["unit"] for one in schedules}

    def stopped(self) -> list[str]:
        """Return the wanted timers that do not run."""
        states = self._run(["systemctl", "is-active", *self._wanted])[1].split() if self._wanted else []
        return [timer for timer, state in zip(self._wanted, states, strict=True) if state != "active"]

    def start(self, timers: list[str]) -> None:
        """Start timers, also after each boot."""
        self._run(["systemctl", "enable", "--now", *timers], check_rc=True)

    def surplus(self, service: str = "*") -> list[str]:
        """Return the units of schedules that were removed or have other times."""
        found = {name for kind in ("timer", "service") for name in glob.glob(f"svc-{service}.*.{kind}", root_dir=UNITS)}
        return sorted(found - {*self._wanted, *self._wanted.values()})

    def remove(self, units: list[str]) -> None:
        """Stop units and delete them."""
        self._run(["systemctl", "stop", *units], check_rc=True)
        self._run(["systemctl", "reset-failed", *units])
        for unit in units:
            Path(UNITS, "timers.target.wants", unit).unlink(missing_ok=True)
            Path(UNITS, unit).unlink()
        self._run(["systemctl", "daemon-reload"], check_rc=True)
