"""Start the replicas that a service lacks on this host, and stop those that it has too many."""

from __future__ import annotations

from dataclasses import dataclass

from .host import Service, Units
from .proxy import HostProxy, stop_after_last_request
from .readiness import wait_ready


@dataclass(frozen=True)
class Difference:
    """The replicas that a service lacks on a host, and those that it has too many."""

    missing: list[int]
    surplus: list[str]

    def __bool__(self) -> bool:
        return bool(self.missing or self.surplus)


def difference(units: Units, service: Service) -> Difference:
    """Return how the replicas of a service on this host differ from the wanted ones."""
    alive = units.alive_of(service)
    return Difference(
        missing=[replica for replica in range(1, service.replicas + 1) if replica not in alive],
        surplus=[service.unit(replica) for replica in alive if replica > service.replicas],
    )


def settle(units: Units, proxy: HostProxy, service: Service, what: Difference, ready_seconds: float) -> None:
    """Start missing replicas and wait until they are ready; stop surplus ones after their last request."""
    if what.missing:
        units.start(*map(service.unit, what.missing))
        for replica in what.missing:
            if service.is_proxied:
                # It may still be drained since it was last stopped.
                proxy.undrain(service, replica)
            wait_ready(units, proxy, service, replica, ready_seconds)
    if what.surplus:
        stop_after_last_request(units, proxy, [service], what.surplus)
