"""Start and remove the timers of the services' schedules on one host."""

from __future__ import annotations

import glob
from collections.abc import Iterable, Mapping
from pathlib import Path

from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.processes import run

UNITS = "/etc/systemd/system"


class Timers:
    """The wanted schedules, each with its `timer` and its `unit`."""

    def __init__(self, schedules: Iterable[Mapping[str, str]]) -> None:
        self._wanted = {one["timer"]: one["unit"] for one in schedules}

    def stopped(self) -> list[str]:
        """Return the wanted timers that do not run."""
        states = run("systemctl", "is-active", *self._wanted, check=False).split() if self._wanted else []
        return [timer for timer, state in zip(self._wanted, states, strict=True) if state != "active"]

    def start(self, timers: list[str]) -> None:
        """Start timers, also after each boot."""
        run("systemctl", "enable", "--now", *timers)

    def surplus(self, service: str = "*") -> list[str]:
        """Return the units of schedules that were removed or have other times."""
        found = {name for kind in ("timer", "service") for name in glob.glob(f"svc-{service}.*.{kind}", root_dir=UNITS)}
        return sorted(found - {*self._wanted, *self._wanted.values()})

    def remove(self, units: list[str]) -> None:
        """Stop units and delete them."""
        run("systemctl", "stop", *units)
        run("systemctl", "reset-failed", *units, check=False)
        for unit in units:
            Path(UNITS, "timers.target.wants", unit).unlink(missing_ok=True)
            Path(UNITS, unit).unlink()
        run("systemctl", "daemon-reload")
