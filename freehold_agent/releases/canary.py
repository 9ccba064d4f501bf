"""Let the edge hosts send one host growing shares of the requests, and compare that host with the others.

edge.py is the other side. docs/decisions/0070-releases.md has the reasons for the limits.
"""

from __future__ import annotations

import json
import math
import time
from collections.abc import Callable, Mapping
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import closing, suppress
from dataclasses import dataclass, field
from http.client import OK, HTTPSConnection
from typing import Any

from ..etcd import Json, UnreachableError
from ..processes import FailedError
from ..web import client_tls, send

POLL_SECONDS = 2.0
# For counters, and for response times from the log. Both are below HOLD_SECONDS of edge.py.
ANSWER_SECONDS, LOG_SECONDS = 10, 25

MIN_FAILED = 3
MIN_REQUESTS = 100
SHARE = 0.01  # allowed: this much above the others' error rate, and this share of slow answers
SLOWER = (1.5, 50)  # slow: this many times the others' 99th percentile, plus this many milliseconds
DEVIATIONS = 3
COMPARISONS = 3


@dataclass(frozen=True)
class Metrics:
    """Requests, failures and sorted response times of one host, or of all others. Users saw the `errors`."""

    requests: int
    failed: int
    errors: int = 0
    times: list[int] = field(default_factory=list)

    @property
    def p99_ms(self) -> int:
        """The 99th percentile of the response times, by the nearest rank, or -1 without any."""
        return self.times[-(-len(self.times) * 99 // 100) - 1] if self.times else -1


def explained(requests: int, share: float) -> float:
    """Return how many of `requests` may be affected by chance, if `share` of all are."""
    share = min(share, 1.0)
    return requests * share + DEVIATIONS * math.sqrt(requests * share * (1 - share))


def failing(host: Metrics, others: Metrics) -> str:
    """Return why the host fails more requests than the others, or an empty text."""
    share = others.failed / max(others.requests, 1) + SHARE
    if host.failed < MIN_FAILED or host.failed <= explained(host.requests, share):
        return ""
    return f"{host.failed} of {host.requests} requests failed, on the others {others.failed} of {others.requests}"


def slow(host: Metrics, others: Metrics) -> str:
    """Return why the host is slower than the others, or an empty text."""
    times, more = SLOWER
    limit = times * others.p99_ms + more
    late = sum(time > limit for time in host.times)
    if min(len(host.times), len(others.times)) < MIN_REQUESTS or late <= explained(len(host.times), SHARE):
        return ""
    said = f"99 % of {len(host.times)} responses took at most {host.p99_ms} ms, on the others {others.p99_ms} ms"
    return f"{said}; {late} took more than {limit:.0f} ms"


def compared(before: Json, after: Json) -> tuple[str, bool]:
    """Return why the host did worse between two answers of an edge, and whether users got errors from it."""
    if before["process"] != after["process"]:
        return "the requests could not be counted, because HAProxy was reloaded", False
    host, others = (
        Metrics(**{name: count - then[name] for name, count in now.items()}, times=sorted(times))
        for then, now, times in zip(before["counts"], after["counts"], after["times"], strict=True)
    )
    reason = failing(host, others) or slow(host, others)
    return reason, bool(reason and failing(*(Metrics(one.requests, one.errors) for one in (host, others))))


class Canary:
    """A host that tries the new images of some services. `keep_lease` runs at least every few seconds."""

    def __init__(
        self, config: Mapping[str, Any], services: list[str], host: str, keep_lease: Callable[[], object]
    ) -> None:
        self._config, self._keep_lease = config, keep_lease
        self.services, self.host = services, host
        self._percent: int | None = None
        self._asked_at = 0.0

    def _ask_one(self, edge: str, since: float | None) -> Json:
        address, tls = self._config["edges"][edge], client_tls(self._config["record"])
        asked = {"services": self.services, "host": self.host, "percent": self._percent, "since": since}
        try:
            with closing(HTTPSConnection(address, timeout=LOG_SECONDS if since else ANSWER_SECONDS, context=tls)) as to:
                status, text = send(to, "POST", "/", asked)
        except OSError as error:
            raise FailedError(
                f"A canary needs all edge hosts, but {edge} does not answer at {address}: {error}. Check `freehold "
                "status`, and after an upgrade run `freehold converge`."
            ) from None
        if status != OK:
            raise FailedError(f"The edge host {edge} cannot try {self.host}: {text}.")
        return dict(json.loads(text))

    def _ask(self, since: Mapping[str, float]) -> dict[str, Json]:
        """Give or renew the share on all edges, and return their answers. Those in `since` add the response times."""
        try:
            with ThreadPoolExecutor(len(self._config["edges"])) as pool:
                answers = {edge: pool.submit(self._ask_one, edge, since.get(edge)) for edge in self._config["edges"]}
                while wait(answers.values(), POLL_SECONDS).not_done:
                    self._keep_lease()
        finally:
            self._asked_at = time.monotonic()
        return {edge: answer.result() for edge, answer in answers.items()}

    def give(self, percent: int | None) -> dict[str, Json]:
        """Give the host this share of the requests on all edges. With None, all hosts get equal shares again."""
        self._percent = percent
        return self._ask({})

    def renew(self) -> None:
        """Keep the share on the edges that answer."""
        if self._percent is not None and time.monotonic() >= self._asked_at + POLL_SECONDS:
            with suppress(FailedError, UnreachableError):
                self._ask({})

    def judge(self, percents: list[int], seconds: int, say: Callable[[str, str], None]) -> None:
        """Give the host each share. Raise FailedError if it does worse. The edges have the defaults of both numbers."""
        defaults, requests = next(iter(self.give(0).values())), 0
        for percent in percents or defaults["percents"]:
            say("step", f"send {self.host} {percent} % of the requests")
            requests += self._compare(percent, seconds or defaults["seconds"])
        if requests < MIN_REQUESTS:
            raise FailedError(
                f"The canary host {self.host} got {requests} requests, but a comparison needs {MIN_REQUESTS}. Give it "
                "more time (haproxy_canary_seconds) or larger shares (haproxy_canary_percents), or leave canary out."
            )

    def _compare(self, percent: int, seconds: int) -> int:
        """Return the host's requests, once it has passed a comparison on each edge."""
        running = {edge: (first, time.monotonic() + seconds, 1) for edge, first in self.give(percent).items()}
        requests = 0
        while running:
            time.sleep(POLL_SECONDS)
            self._keep_lease()
            over = {edge: first["now"] for edge, (first, end, _) in running.items() if time.monotonic() >= end}
            answers = self._ask(over)
            for edge, (first, _, number) in list(running.items()):
                reason, has_errors = compared(first, answers[edge])
                if has_errors or (reason and number == COMPARISONS):
                    raise FailedError(f"On the canary host {self.host}, {reason} (counted by {edge}).")
                if reason:  # one short pause of a host hits all requests that are under way
                    running[edge] = (answers[edge], time.monotonic() + seconds, number + 1)
                elif edge in over:
                    requests += answers[edge]["counts"][0]["requests"] - first["counts"][0]["requests"]
                    del running[edge]
        return requests
