"""Replace the replicas of a service on one host without a failed request."""

from __future__ import annotations

import time
from dataclasses import dataclass

from ..processes import FailedError
from ..waiting import wait_for
from .host import (
    HostProxy,
    Service,
    Units,
    stop_after_last_request,
    wait_ready,
)
from .listening import is_listening


@dataclass(frozen=True)
class Roll:
    """The replacement of one service's replicas. `announce_seconds` is the time until all proxies have checked."""

    units: Units
    proxy: HostProxy
    service: Service
    ready_seconds: float
    announce_seconds: float

    def in_place(self, old: list[int], *, is_last: bool) -> None:
        """Stop and start each replica. Before the last one that runs here stops, other hosts take its requests."""
        service = self.service
        if service.is_proxied and is_last:
            self.proxy.announce(service)
            time.sleep(self.announce_seconds)
        for replica in old:
            took_calls = service.is_called and not service.is_web and is_listening(service.name, replica)
            stop_after_last_request(self.units, self.proxy, [service], [service.unit(replica)])
            self._start(replica)
            if took_calls and not wait_for(lambda: is_listening(service.name, replica), self._seconds):  # noqa: B023
                unit = service.unit(replica)
                raise FailedError(f"{unit} listens on no port after {self._seconds} s\n{self.units.journal(unit)}")
            if service.is_proxied:
                self.proxy.undrain(service, replica)
        if service.is_proxied:
            self.proxy.withdraw(service)

    def next_to(self, old: list[int]) -> None:
        """Start a new replica of a singleton, and stop the old ones when it is ready."""
        running = [replica for replica in self.units.alive_of(self.service) if replica not in old]
        if not running:
            self._stop(old[1:])
            new, old = 2 if old[0] == 1 else 1, old[:1]
            self.proxy.drain(self.service, new)
            try:
                self._start(new)
            except FailedError:
                self._stop([new])
                raise
            running = [new]
        self.proxy.undrain(self.service, running[0])
        self._stop(old)

    @property
    def _seconds(self) -> float:
        return self.service.start_seconds or self.ready_seconds

    def _start(self, replica: int) -> None:
        self.units.start(self.service.unit(replica))
        wait_ready(self.units, self.proxy, self.service, replica, self.ready_seconds, is_patient=False)

    def _stop(self, replicas: list[int]) -> None:
        if replicas:
            stop_after_last_request(self.units, self.proxy, [self.service], list(map(self.service.unit, replicas)))
