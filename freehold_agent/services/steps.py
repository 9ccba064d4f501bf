"""The steps that bring the replicas of one service on this host to a state. Playbooks and releases share them."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field

from ..processes import FailedError
from . import stopped
from .host import MAX_REPLICAS, STEADY_SECONDS, Service, Units, open_volumes
from .proxy import HostProxy, stop_after_last_request
from .readiness import MAX_EXITS, wait_ready
from .rolling import Roll


@dataclass
class Machine:
    """What the services of a host share. With `only_reports`, the steps fill `did` and change nothing."""

    proxy: HostProxy
    ready_seconds: int
    announce_seconds: int
    # The services of each volume.
    volumes: Mapping[str, list[str]]
    only_reports: bool = False
    units: Units = field(default_factory=Units)
    did: list[str] = field(default_factory=list)

    def do(self, what: str) -> bool:
        """Note a change, and return whether to make it."""
        self.did.append(what)
        return not self.only_reports


@dataclass(frozen=True)
class Steps:
    """The steps for one service. Each raises FailedError. Those that change replicas need its lock, `alone`."""

    host: Machine
    service: Service
    has_schedules: bool = False
    is_scaled: bool = False
    # How many further replicas may run while the others are replaced.
    stand_ins: int = 0

    def numbers(self) -> list[int]:
        """Return the replicas that this host should run."""
        if stopped.is_stopped(self.service.name):
            return []
        if self.service.is_singleton:
            return (self.host.units.alive_of(self.service) or [1]) if self.service.has_lock else []
        return list(range(1, self.service.replicas + 1))

    def spare_numbers(self) -> list[int]:
        """Return the numbers that stand-ins can have, one for each replica if there are enough."""
        service, alive = self.service, self.host.units.alive_of(self.service)
        known = self.host.proxy.servers(service) if service.is_proxied else range(MAX_REPLICAS + 1)
        free = [one for one in sorted(known) if one > service.replicas and one not in alive]
        return free[: service.replicas]

    def start_times(self, started: Mapping[str, float]) -> list[float]:
        """Return when its running replicas were started. `started` is the result of Units.started."""
        replicas = self.host.units.alive_of(self.service) if self.service.is_singleton else self.numbers()
        return [started[unit] for unit in map(self.service.unit, replicas) if unit in started]

    def require_converged(self) -> None:
        """Fail if its entry has changed in a way that a deploy cannot apply."""
        service, opened, advice = self.service, open_volumes(), "Run `freehold converge` first."
        if self.host.units.has_moved(service):
            raise FailedError(f"`kind` or `number` of {service.name} has changed. {advice}")
        # Nothing would replace the replicas that run without a lock.
        if service.is_singleton and not service.needs_lock:
            raise FailedError(f"This host does not have the singleton {service.name} yet. {advice}")
        if new := [name for name, users in self.host.volumes.items() if name not in opened and service.name in users]:
            raise FailedError(f"This host does not have the volume {new[0]} yet. {advice}")

    def pull(self) -> None:
        """Get the image, unless this host will not run it."""
        service, units = self.service, self.host.units
        is_used = service.replicas or service.is_singleton or self.has_schedules
        if is_used and not units.has_image(service.image) and self.host.do(f"pulled {service.image}"):
            units.pull(service.image)

    def prepare(self) -> None:
        """Run its `pre_deploy`, or the job that it is. That can take an hour, and needs no lock."""
        if self.service.pre_deploy and self.host.do(f"ran {self.service.one_off}"):
            self.pull()
            self.host.units.start(self.service.one_off)

    def start(self, started: Mapping[str, float]) -> list[int]:
        """Start the replicas that do not run. Return them, and those that systemd has just started again."""
        service, units = self.service, self.host.units
        missing = [replica for replica in self.numbers() if service.unit(replica) not in started]
        if missing and self.host.do(f"started {', '.join(map(service.unit, missing))}"):
            self.pull()
            units.start(*map(service.unit, missing))
        young = (one for one in self.numbers() if units.running_seconds(service.unit(one)) < STEADY_SECONDS)
        return [] if self.host.only_reports else sorted({*missing, *young})

    def wait(self, replicas: list[int], *, is_patient: bool) -> None:
        """Wait until replicas are ready."""
        host, max_exits = self.host, 0 if is_patient else MAX_EXITS
        for replica in replicas:
            wait_ready(host.units, host.proxy, self.service, replica, host.ready_seconds, max_exits=max_exits)

    def stand_by(self) -> None:
        """Let this host run the service if that is a singleton, and else undo that."""
        service = self.service
        before = service.standby.read_text(encoding="utf-8") if service.standby.exists() else ""
        if not service.is_singleton:
            if before and self.host.do(f"let {service.name} run without a lock"):
                self.host.units.stand_down(service.name)
        elif before != service.image and self.host.do(f"kept {service.image} for {service.name}"):
            self.pull()
            self.host.units.stand_by(service)

    def replace(self, is_old: Callable[[float], bool] | None = None) -> None:
        """Replace the replicas that do not run, or run with older files. `is_old` chooses by their start instead."""
        service, host, started = self.service, self.host, self.host.units.started()
        is_old = is_old or service.changed_at().__gt__
        since = {replica: started.get(service.unit(replica)) for replica in self.numbers()}
        old = [replica for replica, time in since.items() if time is None or is_old(time)]
        if not old or not host.do(f"replaced {', '.join(map(service.unit, old))}"):
            return
        self.pull()
        roll = Roll(host.units, host.proxy, service, host.ready_seconds, host.announce_seconds)
        running = [replica for replica in old if since[replica] is not None]
        if service.is_singleton and service.is_web:
            roll.next_to(old)
            return
        if spare := self.stand_ins and self.spare_numbers()[: min(self.stand_ins, len(running))]:
            roll.with_stand_ins(sorted(old, key=running.__contains__), spare)
            return
        if service.is_singleton:  # it can have had more replicas until now
            self.stop(old[1:])
            old = old[:1]
        roll.in_place(old, is_last=len(self.start_times(started)) == 1)

    def stop(self, replicas: list[int]) -> None:
        """Stop replicas, each after its last request."""
        if (units := list(map(self.service.unit, replicas))) and self.host.do(f"stopped {', '.join(units)}"):
            stop_after_last_request(self.host.units, self.host.proxy, [self.service], units)

    def set_stopped(self, *, is_stopped: bool) -> bool:
        """Stop all replicas and keep them from starting, or allow them again. Return whether that was a change."""
        name = self.service.name
        is_change = is_stopped != stopped.is_stopped(name)
        if is_change and self.host.do(f"{'stopped' if is_stopped else 'allowed'} {name}"):
            (stopped.forbid if is_stopped else stopped.allow)(name)
        if is_stopped:
            self.stop(self.host.units.alive_of(self.service))
        return is_change

    def stop_leftover(self) -> None:
        """Stop the stand-ins of a failed roll, or replica 2 of a former singleton. They have served until now."""
        if self.service.replicas and not (self.is_scaled or self.host.only_reports):
            self.stop([one for one in self.host.units.alive_of(self.service) if one > self.service.replicas])

    def take_requests(self) -> list[int]:
        """Undo the drain of an interrupted or failed roll, and return the replicas that had it."""
        service, host = self.service, self.host
        if not service.is_proxied or (host.only_reports and host.did):
            return []
        held = [one for one in host.proxy.held(service) if one in self.numbers()]
        held = [one for one in held if host.do(f"undrained {service.name} {one}")]
        for replica in held:
            host.proxy.undrain(service, replica)
        if host.proxy.is_announced(service) and host.do(f"undrained {service.name}"):
            host.proxy.withdraw(service)
        return held

    def roll(self, is_old: Callable[[float], bool] | None = None) -> None:
        """Bring the replicas to the files that the host has now."""
        self.pull()
        self.replace(is_old)
        self.stand_by()
        # When a replica fails during a roll, systemd starts it again, perhaps already with the new files. Then it is
        # not older than they are, so the next roll does not replace it. But the failed roll has left it drained.
        self.wait(self.take_requests(), is_patient=False)
        self.stop_leftover()
