#!/usr/bin/python3
"""Run each singleton on the one host that has its lock in etcd (docs/decisions/0068-singletons.md).

    singletons.py keep CONFIG     take free locks, and start or stop replicas accordingly
    singletons.py leave CONFIG    give this host's singletons to other hosts, and wait until they have left
    singletons.py fence CONFIG    kill this host's workers. systemd runs this whenever `keep` has ended

While it runs a worker, `keep` answers systemd's watchdog only after it has renewed the lease. The watchdog's time is
shorter than the lease's. So a worker is dead before another host can get its lock, also if this program hangs.
"""

from __future__ import annotations

import json
import logging
import signal
import sys
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ..etcd import UnreachableError
from ..processes import FailedError, notify_systemd, run
from ..services.host import LOCKS, SINGLE_STARTS, SINGLETONS, Service, Units
from ..services.proxy import HostProxy, stop_after_last_request
from ..waiting import wait_while
from .locks import LEASE_SECONDS, Lock, Locks
from .progress import STUCK_SECONDS, Progress

PAUSE_SECONDS = 1
ETCD_SECONDS = 1.5
# WatchdogSec of the unit. With LATE_SECONDS and the time for `fence`, it must be less than the lease's.
WATCHDOG_SECONDS = 10
LATE_SECONDS = 2
# A host that has given its singletons away takes a free lock only as the last one, and that for this long.
LEFT_SECONDS, LEFT_DELAY_SECONDS = 600, 30
# For this long after a singleton did not keep running on a host, each turn of that host is a single start. Otherwise a
# service that runs nowhere would begin again with short pauses on each host.
SUSPECT_SECONDS = 1800
WORKER, WEB = "worker", "web"
LOGGER = logging.getLogger("singletons")


@dataclass(frozen=True)
class Singleton:
    """A service, and the hosts that can run it, the preferred one first."""

    service: Service
    hosts: list[str]


def singletons(config: dict[str, Any]) -> dict[str, Singleton]:
    """Return the singletons of a configuration by name."""
    return {
        one["service"]["name"]: Singleton(
            Service(**one["service"], replicas=0, image="", pre_deploy=False, is_singleton=True), one["hosts"]
        )
        for one in config["singletons"]
    }


def held_workers() -> list[str]:
    """Return the workers whose lock this host has."""
    return [file.name for file in LOCKS.glob("*") if file.read_text(encoding="ascii") == WORKER]


def fence(names: list[str]) -> None:
    """Kill singletons at once, and keep systemd from starting them again."""
    if not names:
        return
    for name in names:
        (LOCKS / name).unlink(missing_ok=True)
    for words in (["stop", "--no-block"], ["kill", "--signal=KILL"], ["stop"], ["reset-failed"]):
        run("systemctl", *words, *(f"svc-{name}@*.service" for name in names), check=False)
    LOGGER.error("killed %s, because other hosts can get the locks", ", ".join(names))


class Keeper:
    """The singletons of this host. No method waits for a replica, because the lease must be renewed meanwhile."""

    def __init__(self, file: Path) -> None:
        self._file, self._units = file, Units()
        self._config: dict[str, Any] = {}
        self._singletons: dict[str, Singleton] = {}
        self._lease = ""
        self._free_since: dict[str, float] = {}
        self._stopping: dict[str, threading.Thread] = {}
        self._leaving: set[str] = set()
        self._starting: set[str] = set()
        self._progress: dict[str, Progress] = {}
        self._reluctant_until: dict[str, float] = {}
        self._suspect_until: dict[str, float] = {}
        self._is_ending = False
        self._read()

    def _read(self) -> None:
        """Read the configuration. A restart for each change would stop the workers."""
        if (config := json.loads(self._file.read_bytes())) != self._config:
            self._config, self._listed = config, singletons(config)
            self._host: str = config["host"]
            self._locks, self._proxy = Locks(config["record"], ETCD_SECONDS), HostProxy(config["socket"], 1)
        # A deploy writes the configuration too, but does not stop a service that the inventory no longer has.
        unlisted = (item for item in self._singletons.items() if item[0] not in self._listed)
        self._singletons = {name: one for name, one in unlisted if one.service.needs_lock} | self._listed

    def leave(self) -> None:
        """Begin to give away the singletons that another host can run."""
        self._leaving |= {name for name, one in self._singletons.items() if one.service.has_lock and one.hosts[1:]}
        self._reluctant_until = dict.fromkeys(self._singletons, time.monotonic() + LEFT_SECONDS)

    def end(self) -> None:
        """Begin to stop the workers. Web services keep running, and the next process takes their locks over."""
        self._is_ending = True

    def run(self) -> None:
        """Follow the locks until the process is told to end, and has no worker left."""
        renewed, was_reachable = time.monotonic(), True
        while not self._is_ending or (held_workers() and time.monotonic() < renewed + WATCHDOG_SECONDS - LATE_SECONDS):
            self._read()
            asked = time.monotonic()
            try:
                if not held_workers():
                    notify_systemd("WATCHDOG=1")
                if self._singletons or any(LOCKS.glob("*")):
                    self._lease = self._locks.renewed(self._lease, LEASE_SECONDS)
                    locks = self._locks.all()
                    fence([name for name in held_workers() if name not in locks or locks[name].lease != self._lease])
                    if time.monotonic() < asked + LATE_SECONDS:
                        renewed = asked
                        notify_systemd("WATCHDOG=1")
                        self._follow_all(locks)
                was_reachable = True
            except UnreachableError as error:
                if was_reachable:
                    LOGGER.warning("etcd does not answer: %s", error)
                was_reachable = False
            time.sleep(PAUSE_SECONDS)

    def _follow_all(self, locks: dict[str, Lock]) -> None:
        now = time.monotonic()
        self._free_since = {name: self._free_since.get(name, now) for name in self._singletons if name not in locks}
        for name in {*locks, *(file.name for file in LOCKS.glob("*"))} - self._singletons.keys():
            for folder in (LOCKS, SINGLE_STARTS):
                (folder / name).unlink(missing_ok=True)
            if name in locks and locks[name].host == self._host:
                self._locks.release(name, locks[name])
        for name, one in self._singletons.items():
            try:
                if (lock := locks.get(name)) and lock.lease == self._lease:
                    self._leave_if_stuck(one, now)
                    self._hold(one.service, lock)
                elif self._may_take(one, lock) and self._locks.take(name, lock, self._host, self._lease):
                    LOGGER.info("%s: this host has its lock", name)
                    self._leaving.discard(name)
                    self._progress.pop(name, None)
                    if now < self._suspect_until.get(name, 0):
                        (SINGLE_STARTS / name).touch()
                    self._start(one.service)
                else:
                    self._stand_by(one.service, lock)
            except FailedError as error:
                LOGGER.error("%s: %s", name, error)

    def _may_take(self, one: Singleton, lock: Lock | None) -> bool:
        if self._is_ending or not one.service.standby.exists() or self._is_stopping(one.service):
            return False
        if lock:
            return lock.host == self._host  # from this program's last process
        now = time.monotonic()
        if now < self._reluctant_until.get(one.service.name, 0):
            return now >= self._free_since[one.service.name] + LEFT_DELAY_SECONDS
        # If it still runs here, no other host needs to start it.
        turn = 0 if one.service.cgroups() else one.hosts.index(self._host)
        return now >= self._free_since[one.service.name] + turn * PAUSE_SECONDS

    def _start(self, service: Service) -> None:
        self._starting.add(service.name)
        (LOCKS / service.name).write_text(WEB if service.is_web else WORKER, encoding="ascii")
        if not service.cgroups():
            run("systemctl", "start", "--no-block", service.unit(1))
        if service.is_proxied:
            self._proxy.undrain(service, 1)
        self._starting.remove(service.name)

    def _leave_if_stuck(self, one: Singleton, now: float) -> None:
        name = one.service.name
        is_stuck = self._progress.setdefault(name, Progress(now)).is_stuck(one.service, now)
        if is_stuck and one.hosts[1:] and name not in self._leaving:
            LOGGER.error("%s: it has not kept running here for %d s, so another host tries", name, STUCK_SECONDS)
            self._leaving.add(name)
            self._reluctant_until[name], self._suspect_until[name] = now + LEFT_SECONDS, now + SUSPECT_SECONDS

    def _hold(self, service: Service, lock: Lock) -> None:
        if service.name in self._leaving or (self._is_ending and not service.is_web):
            self._hand_over(service, lock)
            return
        file = LOCKS / service.name
        # etcd's answer to `take` can get lost, a deploy can change the kind, and a step of the start can fail.
        is_noted = file.exists() and file.read_text(encoding="ascii") == (WEB if service.is_web else WORKER)
        if not is_noted or service.name in self._starting:
            self._start(service)
        if service.is_web and not lock.is_ready and self._proxy.serving(service):
            self._locks.take(service.name, lock, self._host, self._lease, is_ready=True)

    def _hand_over(self, service: Service, lock: Lock) -> None:
        """Release the lock. A worker stops before that, and a web service when another host is ready."""
        if not service.is_web and (self._units.alive_of(service) or self._is_stopping(service)):
            self._stop(service, self._stop_now)
            return
        (LOCKS / service.name).unlink(missing_ok=True)
        self._units.reset(service.unit(1))  # a single start leaves it failed
        self._locks.release(service.name, lock)
        self._leaving.discard(service.name)
        LOGGER.info("%s: this host has released its lock", service.name)

    def _stand_by(self, service: Service, lock: Lock | None) -> None:
        for folder in (LOCKS, SINGLE_STARTS):
            (folder / service.name).unlink(missing_ok=True)
        if not lock or not service.cgroups():
            return
        if not service.is_web:
            self._stop(service, self._stop_now)
        elif lock.is_ready:
            self._stop(service, self._stop_after_announcement)

    def _is_stopping(self, service: Service) -> bool:
        return service.name in self._stopping and self._stopping[service.name].is_alive()

    def _stop(self, service: Service, how: Callable[[Service], None]) -> None:
        if not self._is_stopping(service):
            LOGGER.info("%s: stopping it on this host", service.name)
            self._stopping[service.name] = threading.Thread(target=how, args=[service], daemon=True)
            self._stopping[service.name].start()

    def _stop_now(self, service: Service) -> None:
        if alive := self._units.alive_of(service):
            self._units.stop(*map(service.unit, alive))
            self._units.reset(*map(service.unit, alive))

    def _stop_after_announcement(self, service: Service) -> None:
        # The other proxies first notice the new host, and then that this one leaves.
        time.sleep(self._config["announce_seconds"])
        self._proxy.announce(service)
        try:
            time.sleep(self._config["announce_seconds"])
            alive = list(map(service.unit, self._units.alive_of(service)))
            stop_after_last_request(self._units, self._proxy, [service], alive)
        finally:
            self._proxy.withdraw(service)


def leave(file: Path, broken: list[str]) -> None:
    """Print the singletons that this host gives away, and wait until they have stopped here, except broken ones."""
    config = json.loads(file.read_bytes())
    moving = [one.service for one in singletons(config).values() if one.hosts[1:] and one.service.cgroups()]
    moving = [one for one in moving if one.name not in broken]
    if run("systemctl", "is-active", SINGLETONS, check=False) == "active":
        run("systemctl", "kill", "--kill-whom=main", "--signal=USR1", SINGLETONS)
    print(*(service.name for service in moving))
    seconds = LEFT_DELAY_SECONDS + max(
        ((one.start_seconds or int(config["ready_seconds"])) + 2 * one.drain_seconds for one in moving), default=0
    )
    if staying := wait_while(lambda: [one.name for one in moving if one.cgroups() or one.has_lock], seconds):
        sys.exit(f"No other host has taken over {', '.join(staying)} in {seconds} s. See `freehold logs {staying[0]}`.")


def main() -> None:
    """Run the command in the arguments."""
    logging.basicConfig(level=logging.INFO, format="%(message)s", stream=sys.stdout)
    command, file = sys.argv[1], Path(sys.argv[2])
    if command == "fence":
        fence(held_workers())
    elif command == "leave":
        leave(file, sys.argv[3:])
    else:
        keeper = Keeper(file)
        signal.signal(signal.SIGUSR1, lambda *_: keeper.leave())
        signal.signal(signal.SIGTERM, lambda *_: keeper.end())
        notify_systemd("READY=1")
        keeper.run()


if __name__ == "__main__":
    main()
