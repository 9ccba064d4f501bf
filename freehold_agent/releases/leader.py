"""Lead one release: give the hosts their orders, and record the images when they have kept running.

Only that record outlives the leader. If it fails or dies, its orders end, and the hosts return to the recorded images.
A service that can write to a volume has its image recorded before it starts: the previous one could damage its files.
"""

from __future__ import annotations

import os
import syslog
import time
from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from typing import Any

from ..etcd import UnreachableError
from ..processes import FailedError
from ..waiting import retried
from .board import (
    ABANDON,
    APPLIED,
    AWAIT,
    DUE,
    LEASE_SECONDS,
    ORDERS,
    PREFIX,
    PREPARE,
    PRESENT,
    PULL,
    SWITCH,
    TRY,
    WATCH,
    Board,
    Order,
    View,
)
from .canary import Canary

PAUSE_SECONDS = 0.1
# After a converge, or a reboot, the followers may still be starting.
ARRIVAL_SECONDS = 3


@dataclass(frozen=True)
class Wish:
    """What to release.

    The `stages` follow each other, and each has an image by service. For an empty one, the service keeps its image.
    `started` has the images of new services that a playbook has started. They stop if the release fails, or at once
    with `abandons`. `prepared` means that the migrations have run.
    `declared` has the inventory's `image` by service. With `hosts`, all other hosts stay as they are.
    `applied` has checksums for APPLIED. With `stops`, the services stop instead, until their next release.
    With `canary`, one host tries the images first. Its percents and seconds replace those that the edge hosts have.
    """

    by: str
    stages: list[dict[str, str]] = field(default_factory=list)
    started: dict[str, str] = field(default_factory=dict)
    prepared: bool = False
    restarts: bool = False
    stops: bool = False
    abandons: bool = False
    declared: dict[str, str] = field(default_factory=dict)
    hosts: list[str] = field(default_factory=list)
    applied: dict[str, str] = field(default_factory=dict)
    canary: bool = False
    canary_percents: list[int] = field(default_factory=list)
    canary_seconds: int = 0


class Leader:
    """One release. `config` has the `hosts` of each service, the preferred one first. `say` gets its progress."""

    def __init__(self, wish: Wish, config: Mapping[str, Any], say: Callable[[str, str], None]) -> None:
        self._wish, self._config, self._say = wish, config, say
        self._board, self._lease, self._renewed = Board(config["record"]), "", 0.0
        self._images = wish.started | {name: image for stage in wish.stages for name, image in stage.items()}
        self._hosts: dict[str, list[str]] = {}
        self._has_changed = False
        self._recorded_at: datetime | None = None
        self._staying: list[str] = []
        self._canary: Canary | None = None

    def run(self) -> bool:
        """Release, and return whether anything has changed. Raise FailedError after the hosts have gone back."""
        if unknown := sorted(self._images.keys() - self._config["hosts"].keys()):
            raise FailedError(f"The hosts do not have {', '.join(unknown)} yet. Run `freehold converge` first.")
        try:
            self._begin()
            if self._wish.stops:
                return self._stop()
            if self._wish.abandons:
                self._abandon()
            else:
                self._release()
        except (FailedError, UnreachableError) as error:
            self._share(0)
            self._abandon()
            outcome = self._go_back()
            self._share(None)
            raise FailedError(f"{error}\n{outcome}".strip()) from None
        self._end()
        return self._has_changed

    def _view(self) -> View:
        """Return the board, and keep the orders and a canary's share alive."""
        if self._canary:
            self._canary.renew()
        return self._look()

    def _look(self) -> View:
        """Return the board, and keep the orders alive."""

        def look() -> View:
            if self._lease and time.monotonic() >= self._renewed + LEASE_SECONDS / 5:
                if not self._board.is_renewed(self._lease):
                    raise FailedError("etcd has not heard from the host that leads this release for too long.")
                self._renewed = time.monotonic()
            return self._board.view()

        return retried(look, LEASE_SECONDS, despite=UnreachableError)

    def _begin(self) -> None:
        self._lease, self._renewed = self._board.renewed("", LEASE_SECONDS), time.monotonic()
        locks, has_said = {ORDERS + name: Order(self._lease) for name in self._images}, False
        while not self._board.write_all(locks, self._lease, if_new=True):
            view = self._view()
            if all(view.order(name) == Order(self._lease) for name in self._images):  # an answer of etcd got lost
                break
            if (busy := sorted(filter(view.order, self._images))) and not has_said:
                self._say("wait", f"another release of {', '.join(busy)} is under way")
                has_said = True
            time.sleep(5 * PAUSE_SECONDS)
        self._images = {name: image or self._board.image(name) for name, image in self._images.items()}
        if missing := [name for name, image in self._images.items() if not image]:
            raise FailedError(f"{', '.join(missing)} has never run. Run `freehold converge` first.")
        limit, known = self._wish.hosts, self._config["hosts"]
        hosts = {name: [host for host in known[name] if not limit or host in limit] for name in self._images}
        everybody, end = {host for listed in hosts.values() for host in listed}, time.monotonic() + ARRIVAL_SECONDS
        while (absent := {one for one in everybody if not self._view().has(PRESENT + one)}) and time.monotonic() < end:
            time.sleep(PAUSE_SECONDS)
        if absent:
            self._say("note", f"{', '.join(sorted(absent))} does not answer, and will follow when it is back")
        for name, listed in hosts.items():
            self._board.mark_due(name, listed)
            self._hosts[name] = [host for host in listed if host not in absent]

    def _release(self) -> None:
        wish, everything = self._wish, list(self._images)
        canary = self._choose_canary() if wish.canary else None
        self._say("step", "pull")
        self._require(PULL, everything)
        if canary:
            self._prepare(name for stage in wish.stages for name in stage)
            self._try(canary)
        for stage in wish.stages:
            self._prepare(() if canary else stage)
            self._say("step", f"start {', '.join(stage)}")
            keeping = (name for name in stage if name in self._config.get("keep_files", ()))
            if new := [name for name in keeping if self._images[name] != self._board.image(name)]:
                self._record(new, {})
                self._staying += new
            self._require(SWITCH, stage)
        # A program may exit until another one is ready.
        if failures := self._order(AWAIT, everything, is_patient=True):
            if len(failures) == len(everything):
                raise FailedError(next(iter(failures.values())))
            self._require(AWAIT, failures)
        self._say("answering", f"{self._config['trial_seconds']}")
        self._require(WATCH, everything)
        self._record(everything, wish.declared)
        for name in self._board.stops().keys() & everything:
            self._board.note_started(name)
            self._has_changed = True
        with suppress(UnreachableError):  # the next deploy then applies everything
            self._board.write_all({APPLIED + project: checksum for project, checksum in wish.applied.items()})

    def _prepare(self, names: Iterable[str]) -> None:
        for name in (one for one in names if one in self._config["prepared"] and not self._wish.prepared):
            self._say("step", f"run {name} once")
            self._require(PREPARE, [name], self._hosts[name][:1])
            self._say("prepared", name)

    def _choose_canary(self) -> Canary | None:
        """Return a trial of the services with routes. Those that keep their image would hide the errors of others."""
        routed = [name for name in self._images if name in self._config["routed"]]
        if not routed:
            raise FailedError("A canary needs a service with `routes`. Leave canary out.")
        changed = [name for name, image in self._images.items() if image != self._board.image(name)]
        if not (names := [name for name in routed if name in changed or not changed]):
            self._say("note", "no service with routes has a new image, so there is no canary")
            return None
        single = {*self._config["singletons"], *self._config["keep_files"]}
        alone = [name for name in names if name in single or len(self._hosts[name]) <= 1]
        names = [name for name in names if name not in alone]
        # If another service tries its image, it follows like a worker.
        if untried := [name for name in alone if self._images[name] not in map(self._images.get, names)]:
            raise FailedError(f"A canary compares hosts, but {untried[0]} runs on only one. Leave canary out.")
        if not (hosts := set.intersection(*(set(self._hosts[name]) for name in names))):
            raise FailedError(f"A canary needs a host that runs all of {', '.join(names)}. Leave canary out.")
        return Canary(self._config, names, min(hosts), self._look)

    def _try(self, canary: Canary) -> None:
        """Let one host run the images. It gets them while it has no requests."""
        self._canary, names, host = canary, canary.services, canary.host

        def require_host() -> None:
            if not self._view().has(PRESENT + host) or any(host not in self._hosts[name] for name in names):
                raise FailedError(f"The canary host {host} has stopped answering.")

        self._say("step", f"start {', '.join(names)} on {host}")
        canary.give(0)
        self._require(SWITCH, names, [host])
        self._require(AWAIT, names, [host])
        self._require(TRY, names, [])
        require_host()
        canary.judge(self._wish.canary_percents, self._wish.canary_seconds, self._say)
        require_host()
        canary.give(None)
        self._canary = None

    def _share(self, percent: int | None) -> None:
        """Change the share of a canary that has failed. An edge that does not answer ends it by itself."""
        if self._canary:
            with suppress(FailedError, UnreachableError):
                self._canary.give(percent)

    def _record(self, names: Iterable[str], declared: Mapping[str, str]) -> None:
        entries, images = self._view().entries, {name: self._images[name] for name in names}
        locks = {PREFIX + ORDERS + name: entries.get(ORDERS + name, ("", "-1"))[1] for name in self._images}
        self._recorded_at = self._recorded_at or datetime.now(UTC)
        self._has_changed |= self._board.write_together(images, declared, self._wish.by, locks, self._recorded_at)

    def _abandon(self) -> None:
        """Stop the new services. One that cannot start would slow down all that follows."""
        if names := [name for name in self._wish.started if self._hosts.get(name)]:
            self._say("step", f"stop {', '.join(names)}")
            with suppress(FailedError, UnreachableError):
                self._view()  # fails if another release can have the lock by now
                self._order(ABANDON, names, is_patient=True)

    def _stop(self) -> bool:
        running = sorted(self._images.keys() - self._board.stops().keys())
        self._board.note_stopped(running, self._wish.by)
        self._say("step", f"stop {', '.join(self._images)}")
        if late := self._leave_to_record():
            self._say("note", f"{', '.join(late)} has not stopped it yet, and keeps trying")
        return bool(running)

    def _require(self, step: str, names: Iterable[str], hosts: list[str] | None = None) -> None:
        if failures := self._order(step, names, hosts):
            raise FailedError(next(iter(failures.values())))

    def _order(
        self, step: str, names: Iterable[str], hosts: list[str] | None = None, *, is_patient: bool = False
    ) -> dict[str, str]:
        """Let the hosts take a step, and return the failures by service. Without patience, return at the first."""
        order = Order(os.urandom(8).hex(), step, restarts=self._wish.restarts)
        orders = {
            name: replace(order, image=self._images[name], hosts=[*(self._hosts[name] if hosts is None else hosts)])
            for name in names
        }
        values = {ORDERS + name: one for name, one in orders.items()}
        retried(lambda: self._board.write_all(values, self._lease), LEASE_SECONDS, despite=UnreachableError)
        failures: dict[str, str] = {}
        while orders and (is_patient or not failures):
            time.sleep(PAUSE_SECONDS)
            view = self._view()
            for name, one in list(orders.items()):
                if (failure := self._outcome(name, one, view)) is not None:
                    del orders[name]
                    failures |= {name: failure} if failure else {}
        return failures

    def _outcome(self, name: str, order: Order, view: View) -> str | None:
        """Return why an order has failed; an empty text if it is done, and None while hosts work on it."""
        reports = view.reports(name, order)
        self._has_changed |= any(report.did for report in reports.values())
        if failed := [f"{name} on {host}: {report.failure}" for host, report in reports.items() if report.failure]:
            return failed[0]
        waiting = [host for host in order.hosts if host not in reports and host in self._hosts[name]]
        for host in (one for one in waiting if not view.has(PRESENT + one)):
            if order.step == PREPARE:
                return f"{host} has stopped answering while it ran {name}."
            self._hosts[name].remove(host)
            self._say("note", f"{host} has stopped answering, and will follow with {name} when it is back")
        if not self._hosts[name]:
            return f"No host of {name} answers. Check `freehold status`."
        return None if waiting else ""

    def _end(self) -> None:
        with suppress(UnreachableError):  # the lease then ends by itself
            self._board.revoke(self._lease)
        syslog.openlog("freehold-deploy")
        for stage in () if self._wish.restarts else self._wish.stages:
            for image in dict.fromkeys(map(self._images.get, stage)):
                names = ",".join(name for name in stage if self._images[name] == image)
                syslog.syslog(syslog.LOG_INFO, f"freehold-deploy {names} {image}")

    def _go_back(self) -> str:
        """End the orders, wait for the hosts, and return what they have done."""
        try:
            if has_run := any(map(self._board.image, self._hosts)):
                self._say("step", "go back")
            if late := self._leave_to_record():
                return f"{', '.join(late)} has not gone back to the previous image yet, and keeps trying."
        except UnreachableError:
            return "The hosts go back to the previous image when etcd answers."
        if names := ",".join(self._staying):
            return (
                f"{names} keeps the new image, which may have migrated the files of its volumes. Deploy one that "
                f"works. Or run `freehold rollback {names}`, and if it needs the earlier files, `freehold restore "
                "--volume`. Other services have the previous image again."
            )
        return "All hosts have the previous image again." * has_run

    def _leave_to_record(self) -> list[str]:
        """End the orders, and wait until the hosts have followed the record. Return those that are late."""
        lease, self._lease = self._lease, ""
        end = time.monotonic() + int(self._config["lock_seconds"])
        if lease:
            self._board.revoke(lease)
        recorded = [name for name in self._hosts if self._board.image(name)]
        while True:
            view = self._view()
            pairs = ((name, host) for name in recorded for host in self._hosts[name] if not view.order(name))
            late = {host for name, host in pairs if view.has(f"{DUE}{name}/{host}") and view.has(PRESENT + host)}
            if not late or time.monotonic() > end:
                return sorted(late)
            time.sleep(PAUSE_SECONDS)
