"""Take the best certificate that any edge host has, and order one only if that is due."""

from __future__ import annotations

import random
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace

from . import choice, names, orders, peers, store
from .certificates import Certificate
from .names import Doubt
from .peers import Failure, Report
from .settings import Settings

# An operator creates this file to replace a certificate that is not due, or to skip the check of the names.
RENEW = "renew"
# After its start, a host waits this many checks for edge hosts that do not answer, and for names where nothing answers.
# During a converge, the other hosts and the virtual IP may come a little later.
CHECKS_FOR_PEERS, CHECKS_FOR_NAMES = 3, 10


class Agent:
    """The state of one edge host."""

    def __init__(self, settings: Settings) -> None:
        self.settings = settings
        self.certificate = store.load(settings)
        self.ordering = False
        self.failures: list[Failure] = []
        self.started = time.monotonic()
        self.logged: dict[str, str] = {}

    def run(self) -> None:
        """Answer the other hosts and check the certificate, forever."""
        peers.listen(self.settings, self.report)
        while True:
            is_contended = self.check()
            # The random part keeps two hosts from giving way to each other again and again.
            pause = self.settings.check_seconds * random.uniform(0.5, 1)  # noqa: S311
            time.sleep(pause / 5 if is_contended else pause)

    def report(self) -> Report:
        """Return what the others get. `ordering` is read first: if an order has ended, its result is included."""
        return Report(self.ordering, self.settings.request, self.certificate, list(self.failures))

    def check(self) -> bool:
        """Get a certificate if this host needs one. Return whether it gave way to another host."""
        reports = self._exchange()
        if not (self._is_due() or self._lacks_names()):
            self.failures = []
            return False
        if any(report.ordering for report in reports):
            return True
        doubts = [] if self._is_requested() else names.doubts(self.settings)
        reasons = "; ".join(doubt.reason for doubt in doubts)
        waiting = "These names wait until they" if self.settings.partial else "The order waits until all names"
        self._log("names", reasons and f"{waiting} lead to the edge: {reasons}.")
        if not self._next_order(reports, doubts):
            return False
        # Each host announces its order before it asks again. So of two hosts, at least one sees the other.
        self.ordering = True
        try:
            reports = self._exchange()
            if any(report.ordering for report in reports):
                return True
            if found := self._next_order(reports, doubts):
                self._order(*found)
        finally:
            self.ordering = False
        return False

    def _exchange(self) -> list[Report]:
        """Return the reports of the hosts that answer, after taking a better certificate from them."""
        with ThreadPoolExecutor() as pool:
            answers = dict(zip(self.settings.peers, pool.map(self._ask, self.settings.peers), strict=True))
        for name, report in answers.items():
            if report and (offered := report.certificate) and self._is_better(offered):
                print(f"Taking {offered} from {name}.")
                self._keep(offered)
        self._install()
        return [report for report in answers.values() if report]

    def _ask(self, name: str) -> Report | None:
        try:
            report = peers.ask(self.settings, name)
        except (OSError, ValueError) as error:
            self._log(name, f"{name} does not answer on port {self.settings.port}: {error}")
            return None
        self._log(name, f"{name} answers.")
        return report

    def _is_better(self, offered: Certificate) -> bool:
        return not self.certificate or offered.rank(self.settings) > self.certificate.rank(self.settings)

    def _is_requested(self) -> bool:
        return (self.settings.folder / RENEW).exists()

    def _is_due(self) -> bool:
        return not self.certificate or self.certificate.is_due(self.settings) or self._is_requested()

    def _lacks_names(self) -> bool:
        return not self.certificate or not self.certificate.names.issuperset(self.settings.names)

    def _next_order(self, reports: list[Report], doubts: list[Doubt]) -> tuple[list[str], bool] | None:
        """Return the names to order now, and whether they lead to the edge; None if it is no time for an order."""
        lists = [self.settings.names] if self._is_due() else []
        if self.settings.partial:
            lists, doubts = choice.orders(self.settings, self.certificate, doubts, is_due=self._is_due())
        if not lists or not self._may_order(reports, doubts):
            return None
        return lists[len(self._failures(reports)) % len(lists)], not doubts

    def _failures(self, reports: list[Report]) -> list[Failure]:
        """Return the failed orders of all hosts. Those before the start do not count, so a restart tries at once."""
        theirs = [one for report in reports if report.request == self.settings.request for one in report.failures]
        return [one for one in self.failures + theirs if one.at > self.started]

    def _may_order(self, reports: list[Report], doubts: list[Doubt]) -> bool:
        """Return whether the pause after the failed orders of all hosts is over."""
        settings, now = self.settings, time.monotonic()
        if len(reports) < len(settings.peers) and now < self.started + CHECKS_FOR_PEERS * settings.check_seconds:
            return False
        failures = self._failures(reports)
        if doubts:
            # This host may see other addresses than the authority does, so a doubt must not stop orders for good.
            if failures or any(doubt.is_certain for doubt in doubts):
                return now >= max([self.started, *(one.at for one in failures)]) + settings.unchecked_seconds
            return now >= self.started + CHECKS_FOR_NAMES * settings.check_seconds
        if not (failures := [one for one in failures if one.checked]):
            return True
        last = max(failures, key=lambda one: one.at)
        pause = settings.retry_seconds[min(len(failures), len(settings.retry_seconds)) - 1]
        # The fault may be on the host that failed last, so the others come first.
        return now >= last.at + pause + (2 * settings.check_seconds if last in self.failures else 0)

    def _order(self, chosen: list[str], is_checked: bool) -> None:
        print(f"Ordering a certificate for {', '.join(chosen)} from {self.settings.directory}.")
        try:
            ordered = orders.order(replace(self.settings, names=chosen))
            self._keep(ordered)
            if ordered.is_due(self.settings):
                raise ValueError(f"{ordered} is already due. Check the clock of this host")
        except (OSError, ValueError) as error:
            print(f"The order failed: {error}.")
            self.failures.append(Failure(time.monotonic(), is_checked))
        self._install()

    def _keep(self, certificate: Certificate) -> None:
        self.certificate = certificate
        if not certificate.is_due(self.settings):
            (self.settings.folder / RENEW).unlink(missing_ok=True)
            # The next order, for names that it still lacks, starts with all of them again.
            self.failures = []

    def _install(self) -> None:
        """Give HAProxy the certificate. If that fails, the next check tries again, and the others still get it."""
        try:
            if self.certificate:
                store.install(self.settings, self.certificate)
        except OSError as error:
            self._log("install", f"The certificate cannot be installed: {error}")
        else:
            self._log("install", "")

    def _log(self, subject: str, text: str) -> None:
        """Print a state when it changes."""
        if text and self.logged.get(subject) != text:
            print(text)
        self.logged[subject] = text
