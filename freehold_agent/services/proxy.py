"""Send requests to replicas, or keep them away, through the host proxy."""

from __future__ import annotations

import re

from ..haproxy import Haproxy
from ..waiting import wait_while
from .host import Service, Units

# Before a replica stops, open calls get this long. The proxy cannot tell them from idle connections, which stay open.
CALL_SECONDS = 2
# Bits of `srv_admin_state` in HAProxy's answer to `show servers state` (its management guide, section 9.3).
FORCED_MAINT, FORCED_DRAIN = 0x01, 0x08
PASSED = ("L4OK", "L7OK")


class HostProxy(Haproxy):
    """The HAProxy through which this host's replicas get their requests."""

    name = "the host proxy"

    def servers(self, service: Service) -> dict[int, dict[str, str]]:
        """Return the statistics of a service's replicas."""
        return {
            int(row["svname"][1:]): row
            for row in self.statistics(f"{service.backend} 4 -1")
            if row["pxname"] == service.backend and row["svname"].startswith("r")
        }

    def serving(self, service: Service) -> bool:
        """Return whether a replica has passed its check, and gets requests."""
        servers = self.servers(service).values()
        return any(row["status"].startswith("UP") and row["check_status"].startswith(PASSED) for row in servers)

    def held(self, service: Service) -> list[int]:
        """Return the replicas that a command has drained or put into maintenance, even if they are down.

        The status of a replica that is down does not show it.
        """
        lines = self.ask(f"show servers state {service.backend}").splitlines()
        names = next(line for line in lines if line.startswith("# ")).removeprefix("# ").split()
        rows = [
            dict(zip(names, line.split(), strict=False)) for line in lines if line.split()[1:2] == [service.backend]
        ]
        return [int(row["srv_name"][1:]) for row in rows if int(row["srv_admin_state"]) & (FORCED_MAINT | FORCED_DRAIN)]

    def announce(self, service: Service) -> None:
        """Let the edges see, at their next check, that this host will be drained."""
        self.tell(f"add map virt@draining {service.name} 1")

    def withdraw(self, service: Service) -> None:
        """Let the edges see, at their next check, that this host takes requests again."""
        if self.is_announced(service):
            self.tell(f"del map virt@draining {service.name}")

    def drain(self, service: Service, replica: int) -> None:
        """Send no more requests to a replica."""
        self.tell(f"set server {service.backend}/r{replica} state drain")

    def undrain(self, service: Service, replica: int) -> None:
        """Send requests to a replica as soon as it is healthy."""
        self.tell(f"set server {service.backend}/r{replica} state ready")

    def is_announced(self, service: Service) -> bool:
        """Return whether this host announces that it is being drained."""
        return service.name in self.keys("virt@draining")

    def wait_idle(self, service: Service, replicas: list[int], seconds: float) -> None:
        """Return when the replicas have no more requests and calls, or after the given time."""
        servers = [f"r{replica}" for replica in replicas]

        def busy(backends: str) -> bool:
            rows = (row for row in self.statistics("-1 4 -1") if re.fullmatch(backends, row["pxname"]))
            return any(int(row["scur"]) for row in rows if row["svname"] in servers)

        wait_while(lambda: busy(rf"replicas\.{service.name}"), min(seconds, CALL_SECONDS))
        wait_while(lambda: busy(rf"{service.backend}(\..*)?"), seconds)


def stop_after_last_request(units: Units, proxy: HostProxy, services: list[Service], surplus: list[str]) -> None:
    """Stop units of replicas. Replicas of the given services first finish their requests."""
    for service in services:
        if service.is_proxied:
            replicas = [replica for replica in proxy.servers(service) if service.unit(replica) in surplus]
            for replica in replicas:
                proxy.drain(service, replica)
            proxy.wait_idle(service, replicas, service.drain_seconds)
    units.stop(*surplus)
    units.reset(*surplus)
