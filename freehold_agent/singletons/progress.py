"""Notice a singleton that does not keep running on this host, as with a full disk or without loop devices."""

from __future__ import annotations

import glob
from dataclasses import dataclass

from ..services.host import STEADY_SECONDS, Service, is_changing
from ..services.stopped import is_stopped

STUCK_SECONDS = 60


@dataclass
class Progress:
    """When a container of the service has last run steadily, and the containers that it has had since `seen_at`."""

    steady_at: float
    seen_at: float = 0
    containers: frozenset[str] = frozenset()

    def is_stuck(self, service: Service, now: float) -> bool:
        """Look at its containers, and return whether none has kept running for long. A deploy has its own patience."""
        folders = map(glob.escape, service.cgroups().values())
        containers = frozenset(one for folder in folders for one in glob.glob(f"{folder}/libpod-payload-*"))
        if not containers & self.containers:
            self.containers, self.seen_at = containers, now
        if now >= self.seen_at + STEADY_SECONDS or is_changing(service.name) or is_stopped(service.name):
            self.steady_at = now
        return now >= self.steady_at + STUCK_SECONDS
