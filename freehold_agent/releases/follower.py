"""Carry out the orders of releases on this host, each service in a thread of its own."""

from __future__ import annotations

import http.client
import json
import logging
import threading
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager, suppress
from typing import Any

from ..etcd import UnreachableError
from ..processes import FailedError
from ..services.record import SINGLETONS
from ..waiting import retried, wait_for
from .board import (
    ABANDON,
    AWAIT,
    DUE,
    LEASE_SECONDS,
    PREFIX,
    PREPARE,
    PRESENT,
    PULL,
    REPORTS,
    SWITCH,
    TURNS,
    Board,
    Order,
    Report,
    View,
)
from .local import Local

RENEW_SECONDS = LEASE_SECONDS / 3
WATCH_SECONDS = 60
PAUSE_SECONDS = 0.2
RETRY_SECONDS = 15
LOGGER = logging.getLogger("releases")
Config = Callable[[], Mapping[str, Any]]


class Follower:
    """A host. `config` returns its configuration as it is now."""

    def __init__(self, config: Config) -> None:
        self._config = config
        self._host: str = config()["host"]
        self._connection = config()["record"]
        self._board, self._view, self._lease = Board(self._connection), View({}), ""
        self._locals: dict[str, Local] = {}
        self._threads: dict[str, threading.Thread] = {}
        self._changed = threading.Event()

    def run(self) -> None:
        """Follow the board for ever."""
        threading.Thread(target=self._watch, daemon=True).start()
        renewed = 0.0
        while True:
            self._changed.clear()
            if (connection := self._config()["record"]) != self._connection:  # a new password, or new members
                self._connection, self._board = connection, Board(connection)
            with suppress(UnreachableError):
                if time.monotonic() >= renewed + RENEW_SECONDS - 1:
                    self._lease, renewed = self._board.renewed(self._lease, LEASE_SECONDS), time.monotonic()
                self._view = self._board.view()
                if self._view.entries.get(PRESENT + self._host, ("",))[0] != self._lease:
                    self._board.write_all({PRESENT + self._host: self._lease}, self._lease)
                self._start_work()
            self._changed.wait(RENEW_SECONDS)

    def _watch(self) -> None:
        board = Board(self._config()["record"])
        while True:
            try:
                with board.watched(PREFIX, WATCH_SECONDS) as changes:
                    self._changed.set()
                    for _ in changes:
                        self._changed.set()
            except (OSError, http.client.HTTPException, ValueError):
                board = Board(self._config()["record"])  # its login may have ended
                time.sleep(RENEW_SECONDS)

    def _start_work(self) -> None:
        for name in self._view.services():
            if name not in self._threads and self._is_pending(name, self._view):
                self._threads[name] = threading.Thread(target=self._work, args=[name], daemon=True)
                self._threads[name].start()

    def _is_pending(self, name: str, view: View) -> bool:
        if order := view.order(name):
            return self._host in order.hosts and self._host not in view.reports(name, order)
        return view.has(f"{DUE}{name}/{self._host}")

    def _work(self, name: str) -> None:
        local = self._locals.setdefault(name, Local(name, self._config))
        try:
            while self._is_pending(name, view := self._board.view()):
                if order := view.order(name):
                    self._obey(name, local, order)
                else:
                    self._catch_up(name, local, view)
        except Exception as error:  # noqa: BLE001
            LOGGER.error("%s: %r", name, error)
            time.sleep(RETRY_SECONDS)
        finally:
            del self._threads[name]
            self._changed.set()

    def _obey(self, name: str, local: Local, order: Order) -> None:
        if order.step == SWITCH:
            with local.with_room(), self._turn(name, local):
                view = self._board.view()
                if view.order(name) != order or any(one.failure for one in view.reports(name, order).values()):
                    self._report(name, local, order, "")
                elif not self._try(name, local, order, lambda: local.switch(order.image, restarts=order.restarts)):
                    # Before the next host takes its replicas out.
                    self._follow(name, local)
            return
        steps: dict[str, Callable[[str], None]] = {
            PULL: local.pull,
            PREPARE: local.prepare,
            ABANDON: lambda _: self._abandon(name, local),
            AWAIT: lambda image: self._await(name, local, image),
        }
        step = steps.get(order.step) or (lambda image: local.watch(image, lambda: self._is_current(name, order)))
        self._try(name, local, order, lambda: step(order.image))

    def _abandon(self, name: str, local: Local) -> None:
        local.abandon()
        # A service that was ready once has a record, which would start it again.
        self._board.remove(f"{DUE}{name}/{self._host}", self._board.view())

    def _await(self, name: str, local: Local, image: str) -> None:
        """Wait for the replicas. A singleton has none until some host has taken its lock."""
        if (service := local.service).is_singleton:

            def is_taken() -> bool:
                lock = self._board.get(SINGLETONS + name)[0]
                return service.has_lock or (bool(lock) and json.loads(lock)["host"] != self._host)

            if not wait_for(is_taken, 4 * LEASE_SECONDS, despite=UnreachableError):
                raise FailedError("No host takes its lock. See `freehold logs freehold-singletons`.")
        local.await_ready(image)

    def _is_current(self, name: str, order: Order) -> bool:
        # An election in etcd is no failure of the service.
        return retried(self._board.view, LEASE_SECONDS, despite=UnreachableError).order(name) == order

    def _try(self, name: str, local: Local, order: Order, step: Callable[[], None]) -> bool:
        failure = ""
        try:
            step()
        except Exception as error:  # noqa: BLE001  # the leader would wait for ever
            failure = str(error) if isinstance(error, FailedError) else repr(error)
        self._report(name, local, order, failure)
        return not failure

    def _report(self, name: str, local: Local, order: Order, failure: str) -> None:
        report = Report(order.number, failure, self._log(name, local))
        if failure:
            LOGGER.error("%s: %s", name, failure)
        # Without a report, the step would be taken again, and a job must run once.
        while True:
            with suppress(UnreachableError):
                self._board.write_all({f"{REPORTS}{name}/{self._host}": report})
                return
            time.sleep(1)

    def _log(self, name: str, local: Local) -> list[str]:
        did, local.did[:] = list(local.did), []
        for line in did:
            LOGGER.info("%s: %s", name, line)
        return did

    def _catch_up(self, name: str, local: Local, view: View) -> None:
        if local.is_known and not local.has_image(self._board.image(name)):
            with local.with_room(), self._turn(name, local):
                self._follow(name, local)
        else:
            self._follow(name, local)
        self._board.remove(f"{DUE}{name}/{self._host}", view)

    def _follow(self, name: str, local: Local) -> None:
        if local.is_known and (image := self._board.image(name)):
            local.follow(image, is_stopped=name in self._board.stops())
        self._log(name, local)

    @contextmanager
    def _turn(self, name: str, local: Local) -> Iterator[None]:
        """Wait until no other host has taken replicas of a service out, if this one must do that."""
        if not local.needs_turn:
            yield
            return
        key, mine = TURNS + name, {TURNS + name: self._host}
        while not self._board.write_all(mine, self._lease, if_new=True):
            if self._board.view().entries.get(key, ("",))[0] == self._host:  # an answer of etcd got lost
                self._board.write_all(mine, self._lease)
                break
            time.sleep(PAUSE_SECONDS)
        try:
            yield
            # Until the edges have seen that this host is back.
            time.sleep(self._config()["announce_seconds"])
        finally:
            while True:
                with suppress(UnreachableError):
                    if (view := self._board.view()).entries.get(key, ("",))[0] == self._host:
                        self._board.remove(key, view)
                    break
                time.sleep(1)
