"""Kill replicas whose health path no longer answers, so that systemd starts them again.

Any status counts as an answer. A replica that says 503 because its database is down would gain nothing from a restart.
"""

from __future__ import annotations

import http.client
import logging
import time

from ..services.host import Service, Units
from ..services.readiness import ask_health

CHECK_SECONDS = 10
LOGGER = logging.getLogger("replicas")


def answers(service: Service, replica: int) -> bool:
    """Return whether a replica answers its health check, with any status."""
    try:
        ask_health(service, replica)
    except (OSError, http.client.HTTPException):
        return False
    return True


class Watch:
    """The replicas of one service on this host."""

    def __init__(self, units: Units, service: Service, hang_seconds: float, ready_seconds: float) -> None:
        self._units, self._service = units, service
        self._hang_seconds, self._ready_seconds = hang_seconds, service.start_seconds or ready_seconds
        self._silent_since: dict[int, float] = {}

    def run(self) -> None:
        """Check the replicas until the process ends."""
        while True:
            time.sleep(CHECK_SECONDS)
            try:
                self.check(list(self._service.cgroups()))
            except OSError as error:
                LOGGER.error("%s: %s", self._service.name, error)

    def check(self, replicas: list[int]) -> None:
        """Ask each replica once, and kill those that have been silent for too long."""
        now = time.monotonic()
        silent = [replica for replica in replicas if not answers(self._service, replica)]
        self._silent_since = {replica: self._silent_since.get(replica, now) for replica in silent}
        for replica, since in self._silent_since.items():
            unit = self._service.unit(replica)
            if now - since >= self._hang_seconds and self._may_kill(unit):
                LOGGER.error("%s has not answered for %.0f s. Killing it", unit, now - since)
                self._units.kill(unit)

    def _may_kill(self, unit: str) -> bool:
        """Return whether a replica has had its time to start, is not stopping, and would return as it is.

        After a deploy that failed, its files may describe another image or port.
        """
        seconds = self._units.running_seconds(unit)
        return self._ready_seconds + self._hang_seconds <= seconds <= time.time() - self._service.changed_at()
