"""Replace the replicas of a service on one host without a failed request."""

from __future__ import annotations

import time
from dataclasses import dataclass
from functools import partial

from ..processes import FailedError
from ..waiting import wait_for
from .host import Service, Units
from .listening import is_listening
from .proxy import HostProxy, stop_after_last_request
from .readiness import MAX_EXITS, wait_ready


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
            self._renew([replica])
        if service.is_proxied:
            self.proxy.withdraw(service)

    def with_stand_ins(self, old: list[int], spare: list[int]) -> None:
        """Start new replicas with spare numbers. They do the work while the old ones finish theirs and start again.

        So the units and addresses of a service are the same after each release.
        """
        self._start_next_to(spare, must_listen=self._take_calls(old))
        for first in range(0, len(old), len(spare)):
            self._renew(old[first : first + len(spare)])
        self._stop(spare)

    def next_to(self, old: list[int]) -> None:
        """Start a new replica of a singleton, and stop the old ones when it is ready."""
        running = [replica for replica in self.units.alive_of(self.service) if replica not in old]
        if not running:
            self._stop(old[1:])
            new, old = 2 if old[0] == 1 else 1, old[:1]
            self._start_next_to([new], must_listen=False)
        self._admit(running[:1])
        self._stop(old)

    @property
    def _seconds(self) -> float:
        return self.service.start_seconds or self.ready_seconds

    def _take_calls(self, replicas: list[int]) -> bool:
        service = self.service
        return service.is_called and not service.is_web and any(is_listening(service.name, one) for one in replicas)

    def _renew(self, replicas: list[int]) -> None:
        must_listen = self._take_calls(replicas)
        self._stop(replicas)
        self._start(replicas, must_listen=must_listen)
        self._admit(replicas)

    def _start_next_to(self, replicas: list[int], *, must_listen: bool) -> None:
        """Start further replicas. They get requests when all are ready, and are stopped if one fails."""
        for replica in replicas if self.service.is_proxied else ():
            self.proxy.drain(self.service, replica)
        try:
            self._start(replicas, must_listen=must_listen)
        except FailedError:
            self._stop(replicas)
            raise
        self._admit(replicas)

    def _start(self, replicas: list[int], *, must_listen: bool) -> None:
        service = self.service
        # A worker may end after each batch, and a strict service of a released inventory until its stores are up.
        max_exits = 1 if service.is_web and service.is_standard else MAX_EXITS
        self.units.start_replicas(service, replicas)
        for replica in replicas:
            wait_ready(self.units, self.proxy, service, replica, self.ready_seconds, max_exits=max_exits)
            if must_listen and not wait_for(partial(is_listening, service.name, replica), self._seconds):
                unit = service.unit(replica)
                raise FailedError(f"{unit} listens on no port after {self._seconds} s\n{self.units.journal(unit)}")

    def _admit(self, replicas: list[int]) -> None:
        for replica in replicas if self.service.is_proxied else ():
            self.proxy.undrain(self.service, replica)

    def _stop(self, replicas: list[int]) -> None:
        if replicas:
            stop_after_last_request(self.units, self.proxy, [self.service], list(map(self.service.unit, replicas)))
