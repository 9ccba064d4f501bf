"""A client that places orders at a fixed rate, never sends one twice, and writes down what came of each.

The load runs in a process of its own: what a test does meanwhile must not delay it.
"""

import argparse
import asyncio
import itertools
import json
import math
import os
import subprocess
import sys
import time
import uuid
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import asdict, dataclass
from http import HTTPStatus
from pathlib import Path
from typing import Any

import aiohttp
import yaml

from freehold.lab import cgroups
from freehold.sample.token import TokenError, trust
from freehold.sample.token import request as request_token
from freehold.state import secrets
from tests import ROOT
from tests.support.site import MACHINE, HostError, Site

ANSWER_SECONDS = 10.0  # one more than the edge tries
LONGEST_SECONDS = 3 * 3600  # of a load that nothing ends; on a slow machine, an upgrade takes over an hour
KEEP_ALIVE_SECONDS = 20.0
RENEW_SECONDS = 120.0
# While as many requests are unanswered as are sent within this time, the rate drops to MIN_RATE. So a machine that
# became slower gets fewer requests instead of failing them all. It is longer than the virtual IP takes to move.
OPEN_SECONDS = 1.5
# Not 0: requests to a dead host stay open until they time out, and only a new one shows that another host answers.
MIN_RATE = 5
# What is read of orders is settled by then.
SETTLED_SECONDS = 5
SECRET_VARIABLE = "FREEHOLD_MACHINE_SECRET"  # noqa: S105  (its name)
FILE_VARIABLE = "FREEHOLD_SECRETS_FILE"


@dataclass
class Attempt:
    """An order or a read request as the client saw it; times are seconds of the monotonic clock of all processes."""

    key: str
    intended: float
    wanted: int = HTTPStatus.ACCEPTED
    ended: float = 0.0
    status: int = 0
    order: str = ""
    error: str = ""

    @property
    def accepted(self) -> bool:
        """Whether it was answered as wanted, an order with 202."""
        return self.status == self.wanted

    @property
    def seconds(self) -> float:
        """How long it took from when it was to be sent, so that a wait before it counts."""
        return self.ended - self.intended


def open_client(
    url: str, authority: Path, token: str, *, keep_alive: bool = True, proxy: str = ""
) -> aiohttp.ClientSession:
    """Return a client that shows a token, trusts the site's certificate, and retries nothing."""
    context = trust(authority)
    kept: dict[str, Any] = {"keepalive_timeout": KEEP_ALIVE_SECONDS} if keep_alive else {"force_close": True}
    connector = aiohttp.TCPConnector(ssl=context, limit=0, **kept)
    timeout = aiohttp.ClientTimeout(total=ANSWER_SECONDS)
    headers = {"Authorization": f"Bearer {token}"}
    return aiohttp.ClientSession(url, connector=connector, timeout=timeout, headers=headers, proxy=proxy or None)


async def place(client: aiohttp.ClientSession, lines: object, attempt: Attempt) -> None:
    """Send one order once, and note the answer in its attempt."""
    headers = {"Idempotency-Key": attempt.key}
    try:
        async with client.post("/v1/orders", json={"lines": lines}, headers=headers) as answer:
            body = await answer.text()
            attempt.status = answer.status
        if attempt.accepted:
            attempt.order = json.loads(body)["id"]
        else:
            attempt.error = body[:200]
    except (aiohttp.ClientError, TimeoutError) as error:
        attempt.error = f"{type(error).__name__}: {error}"
    attempt.ended = time.monotonic()


async def read(client: aiohttp.ClientSession, path: str, attempt: Attempt) -> None:
    """Ask for something once, and note the answer in its attempt."""
    try:
        async with client.get(path) as answer:
            body = await answer.text()
            attempt.status = answer.status
        attempt.error = "" if attempt.accepted else body[:200]
    except (aiohttp.ClientError, TimeoutError) as error:
        attempt.error = f"{type(error).__name__}: {error}"
    attempt.ended = time.monotonic()


async def send(asked: argparse.Namespace) -> list[Attempt]:
    """Send orders until standard input ends or the last is sent, and return them when all are answered."""
    attempts: list[Attempt] = []
    items = itertools.cycle(asked.skus)
    stop = asyncio.Event()
    loop = asyncio.get_running_loop()

    def end() -> None:
        # The end of stdin stays readable. Without this, the event loop would spin and take CPU time from the servers.
        loop.remove_reader(sys.stdin)
        stop.set()

    loop.add_reader(sys.stdin, end)
    async with (
        open_client(asked.url, asked.authority, log_in(asked), keep_alive=asked.keep_alive) as client,
        asyncio.TaskGroup() as group,
    ):
        renewing = asyncio.create_task(renew(client, asked))
        print("logged in", flush=True)
        max_open = asked.at_once or math.ceil(asked.rate * OPEN_SECONDS)
        unanswered: set[asyncio.Task[None]] = set()
        start, last_sent = time.monotonic(), 0
        for number in range(asked.most):
            intended = start + number / asked.rate
            await asyncio.sleep(max(0.0, intended - time.monotonic()))
            if asked.at_once and len(unanswered) >= max_open:
                await asyncio.wait(unanswered, return_when=asyncio.FIRST_COMPLETED)
            if stop.is_set():
                break
            if len(unanswered) >= max_open and number - last_sent < asked.rate / MIN_RATE:
                continue
            last_sent = number
            attempt = Attempt(key=f"{asked.name}-{number}", intended=time.monotonic() if asked.at_once else intended)
            attempts.append(attempt)
            if asked.mixed and number % 10:
                attempt.wanted = HTTPStatus.OK
                settled = len(attempts) - int(SETTLED_SECONDS * asked.rate)
                known = [each.order for each in attempts[max(0, settled - 10) : max(0, settled)] if each.order]
                path = f"/v1/orders/{known[0]}" if number % 10 > 7 and known else f"/v1/products/{next(items)}"
                task = group.create_task(read(client, path, attempt))
            else:
                task = group.create_task(place(client, [{"sku": next(items), "quantity": 1}], attempt))
            unanswered.add(task)
            task.add_done_callback(unanswered.remove)
        renewing.cancel()
    return attempts


def log_in(asked: argparse.Namespace) -> str:
    """Return an access token of the machine. The environment has its secret, or the lab's file, which may change."""
    if file := os.environ.get(FILE_VARIABLE):
        secret = yaml.safe_load(Path(file).read_text(encoding="utf-8"))[f"keycloak_{MACHINE}_secret"]
        with suppress(TokenError):
            return request_token(asked.issuer, asked.authority, MACHINE, secret)
    return request_token(asked.issuer, asked.authority, MACHINE, os.environ[SECRET_VARIABLE])


async def renew(client: aiohttp.ClientSession, asked: argparse.Namespace) -> None:
    """Show a new token before the one in use expires; where none is to be had, the one in use, and ask again."""
    while True:
        await asyncio.sleep(RENEW_SECONDS)
        with suppress(TokenError):
            client.headers["Authorization"] = f"Bearer {await asyncio.to_thread(log_in, asked)}"


class Load:
    """Orders at a fixed rate (open loop), for a limited time.

    While very many requests are unanswered, most new ones are skipped. With `at_once` they wait instead, so that the
    machine gets as many as it can handle.
    """

    def __init__(
        self,
        site: Site,
        skus: Sequence[str],
        *,
        rate: float,
        most_seconds: float = LONGEST_SECONDS,
        name: str,
        keep_alive: bool = True,
        at_once: int = 0,
        mixed: bool = False,
    ) -> None:
        """Say what will be ordered where, how often, for how long at most, and whether orders share connections.

        Where it is mixed, seven of ten requests read a product and two an order.
        """
        self.name = f"{name}-{uuid.uuid4().hex[:12]}"
        self.rate = rate
        self.attempts: list[Attempt] = []
        self._site = site
        self._file = ROOT / "build" / "log" / f"load-{name}.jsonl"
        self._command = [
            *(sys.executable, "-m", "tests.support.orders", site.url, str(site.authority), site.issuer),
            *(self.name, str(self._file)),
            *(
                f"--rate={rate}",
                f"--most={int(rate * most_seconds)}",
                *(() if keep_alive else ("--no-keep-alive",)),
                *(("--mixed",) if mixed else ()),
                f"--at-once={at_once}",
                *skus,
            ),
        ]
        file = str(secrets.file(site.inventory) or "")
        self._environment = {**os.environ, SECRET_VARIABLE: site.machine_secret(), FILE_VARIABLE: file}
        self._most_seconds = most_seconds

    def during(self, work: Callable[[], None]) -> None:
        """Send while something is done; what it raises is raised here, after the last answer."""
        with self.running():
            work()

    def whole(self, seconds: float) -> None:
        """Send all of it, within that time, and return after the last answer."""
        with self._sending() as sender:
            sender.wait(seconds)

    @contextmanager
    def running(self) -> Iterator[None]:
        """Send from the start of the block until it ends, and go on after the last answer.

        Raises AssertionError if the load ends first, because the rest of the block was then not tested.
        """
        with self._sending() as sender:
            yield
            has_ended = sender.poll() is not None
        assert not has_ended, f"the load ended after {self._most_seconds:g} s, before the work that it should test"

    @contextmanager
    def _sending(self) -> Iterator[subprocess.Popen[bytes]]:
        """Run the sender during the block. The dashboard Tests shows when that was."""
        self._mark("begins")
        self._file.parent.mkdir(parents=True, exist_ok=True)
        self._file.unlink(missing_ok=True)
        with subprocess.Popen(
            self._command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, cwd=ROOT, env=self._environment
        ) as sender:
            try:
                # On a busy machine its start takes seconds. A fault in that time would hit its login, not its orders.
                assert sender.stdout
                assert sender.stdout.readline(), f"the load did not start: it ended with status {sender.wait()}"
                yield sender
            finally:
                sender.communicate(timeout=self._most_seconds + 2 * ANSWER_SECONDS)
                if self._file.exists():
                    lines = self._file.read_text(encoding="utf-8").splitlines()
                    self.attempts = [Attempt(**json.loads(line)) for line in lines]
        self._mark("ends")
        assert sender.returncode == 0, f"the load ended with status {sender.returncode}"
        assert self.attempts

    def _mark(self, phase: str) -> None:
        """Write a line into the journal of an ops host that answers; raises HostError where none does."""
        line = f"sudo logger --tag freehold-run freehold-run {self.name} {phase}"
        *others, last = self._site.groups["ops"]
        for host in others:
            with suppress(HostError):
                self._site.ask(host, line)
                return
        self._site.ask(last, line)

    @property
    def accepted(self) -> set[str]:
        """Identifiers of the orders that were answered 202."""
        return {attempt.order for attempt in self.attempts if attempt.accepted and attempt.order}

    @property
    def failed(self) -> list[Attempt]:
        """Orders that were not answered 202, and reads that were not answered 200."""
        return [attempt for attempt in self.attempts if not attempt.accepted]

    def complaint(self) -> str:
        """Return the orders that did not get a 202, by response, with seconds since the start; empty if all got one."""
        start = self.attempts[0].intended
        answers: dict[int | str, list[float]] = {}
        for attempt in self.failed:
            answers.setdefault(attempt.status or attempt.error, []).append(attempt.intended - start)
        return "; ".join(
            f"{len(times)} of {len(self.attempts)} orders got {answer}, "
            f"sent from {min(times):.1f} to {max(times):.1f} s"
            f" of {self.attempts[-1].intended - start:.0f}, 99 in 100 took {self.quantile_ms(0.99):.0f} ms"
            for answer, times in answers.items()
        )

    def quantile_ms(self, share: float) -> float:
        """Return the time within which this share of all orders was answered, in milliseconds."""
        times = sorted(attempt.seconds for attempt in self.attempts)
        return round(times[min(len(times) - 1, int(share * len(times)))] * 1000, 1)

    def gap_between(self, since: float = 0.0, until: float = math.inf) -> tuple[float, float]:
        """Return the answers of 202 between which there was none for longest, as times of the monotonic clock.

        The gap ends after `since`, and not after `until`.
        """
        ends = sorted(attempt.ended for attempt in self.attempts if attempt.accepted)
        gaps = (pair for pair in itertools.pairwise(ends) if since < pair[1] <= until)
        return max(gaps, key=lambda pair: pair[1] - pair[0], default=(0.0, 0.0))

    def gap(self) -> float:
        """Return the longest time without an answer of 202, in seconds."""
        gone, back = self.gap_between()
        return back - gone


def main() -> None:
    """Place orders until standard input ends, and write down every attempt, a line of JSON each."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("url")
    parser.add_argument("authority", type=Path)
    parser.add_argument("issuer")
    parser.add_argument("name")
    parser.add_argument("file", type=Path)
    parser.add_argument("skus", nargs="+")
    parser.add_argument("--rate", type=float, required=True)
    parser.add_argument("--most", type=int, required=True)
    parser.add_argument("--keep-alive", action=argparse.BooleanOptionalAction, default=True)
    parser.add_argument("--at-once", type=int, default=0)
    parser.add_argument("--mixed", action="store_true")
    asked = parser.parse_args()
    cgroups.go_first()
    attempts = asyncio.run(send(asked))
    asked.file.write_text("".join(json.dumps(asdict(attempt)) + "\n" for attempt in attempts), encoding="utf-8")


if __name__ == "__main__":
    main()
