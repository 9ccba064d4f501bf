"""The load generator. It sends each request when it is due, whether or not earlier ones are answered (open model)."""

import base64
import csv
import json
import os
import re
import subprocess
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path
from typing import NamedTuple
from urllib.parse import urlsplit

from freehold import artifacts
from freehold.lab import cgroups

_RELEASE = "https://github.com/tsenart/vegeta/releases/download/v12.13.0/vegeta_12.13.0"
# The sha256 is that of a build by Go 1.26.8, with the options of freehold/artifacts.py.
PROGRAM = artifacts.Artifact(
    name="vegeta",
    version="12.13.0",
    file="vegeta-12.13.0-linux-amd64",
    sha256="28b084d8e89505518c69ba284883d9c0db970e1e3d209b770a4bd49c420093b1",
    release=f"{_RELEASE}_linux_amd64.tar.gz",
    release_member="vegeta",
    release_sha256="e8759ce45c14e18374bdccd3ba6068197bc3a9f9b7e484db3837f701b9d12e61",
    go=artifacts.GoModule(
        "github.com/tsenart/vegeta/v12", "v12.13.0", "h1:J/UiNS3f69MkL0tsRLVUUV8uXXQZxdRUchtS+GYiSFc=", "."
    ),
)
ANSWER_SECONDS = 10  # one more than the edge tries
# While so many requests are unanswered, the next ones wait, and that time counts. The edge allows 1,000 for one
# address, and the price changes need one of them.
MOST_OPEN = 990
AT_ONCE = 8  # without a rate
UNPACED_SECONDS = 600
# GODEBUG makes Go 1.27 begin TLS with X25519 instead of the slower P-384. Each request that waits needs a new
# connection, so slow handshakes would turn a short pause into an overload.
_GO = {"GOGC": "400", "GODEBUG": "tlsdemote256ecc=0"}
_GROUP, _MAX_SHARES = Path("/sys/fs/cgroup/cpu/freehold-load"), 262144
_CACHE_HIT = re.compile(rb"^cache-status:.*\bedge; *hit", re.IGNORECASE | re.MULTILINE)
_RETRY_AFTER = re.compile(rb"^retry-after:", re.IGNORECASE | re.MULTILINE)


@dataclass(frozen=True)
class Server:
    """Where requests go, the file with the authority of its certificate, and the address that they come from."""

    url: str
    authority: Path | None = None
    source: str = ""


@dataclass(frozen=True)
class Request:
    """A request. Its label is not sent, and comes back with the answer."""

    path: str
    label: str = ""
    headers: Mapping[str, str] = field(default_factory=dict)
    body: bytes = b""  # makes it a POST


class Answer(NamedTuple):
    """What came of a request."""

    label: str
    seconds: float  # from when it was due, so that a generator that lags behind hides nothing
    error: str  # empty after a status of 2xx
    body: bytes  # its start
    path: str = ""
    due: float = 0  # Unix time
    sent: float = 0  # Unix time, later than `due` if the generator lags behind
    cached: bool = False  # by the edge
    refused: bool = False  # with 503 and Retry-After


@cache
def program() -> Path:
    """Return vegeta, after downloading or building it if the cache does not have it."""
    path = artifacts.fetch(PROGRAM)
    path.chmod(0o755)
    return path


def send(server: Server, requests: Sequence[Request], rate: int = 0) -> list[Answer]:
    """Send requests at a rate, or as fast as they are answered, and return the answers."""
    with prepared(server, requests, rate) as attack:
        attack.run()
        return attack.answers()


def _go_first() -> None:
    """Let the generator run before the lab. With real-time priority, Go's idle threads would take a third more CPU."""
    try:
        _GROUP.mkdir(exist_ok=True)
        (_GROUP / "cpu.shares").write_text(str(_MAX_SHARES), encoding="ascii")
        (_GROUP / "cgroup.procs").write_text("0", encoding="ascii")
    except OSError:  # no root, or no CPU controller of version 1
        cgroups.go_first()


@dataclass(frozen=True)
class Attack:
    """Requests that are written to a file, so that only sending them falls into a measurement."""

    options: list[str]
    results: Path
    rate: int

    def run(self) -> None:
        """Send all requests, and return after the last answer."""
        direct = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
        command = [str(program()), "attack", *self.options, f"-output={self.results}"]
        subprocess.run(command, check=True, env=direct | _GO, preexec_fn=_go_first)

    def answers(self) -> list[Answer]:
        """Return an answer for each request that was sent."""
        command = [str(program()), "encode", "--to=csv", str(self.results)]
        return parse(subprocess.run(command, check=True, capture_output=True, text=True).stdout, self.rate)


@contextmanager
def prepared(
    server: Server,
    requests: Sequence[Request],
    rate: int,
    *,
    max_open: int = MOST_OPEN,
    late_seconds: float = ANSWER_SECONDS,
) -> Iterator[Attack]:
    """Give an attack that is ready to run. It stops sending `late_seconds` after the last request was due."""
    with tempfile.TemporaryDirectory() as folder:
        targets = Path(folder, "targets")
        with targets.open("w", encoding="utf-8") as file:
            for request in requests:
                target = {
                    "method": "POST" if request.body else "GET",
                    "url": f"{server.url}{request.path}#{request.label}",
                    "header": {name: [value] for name, value in request.headers.items()},
                    "body": base64.b64encode(request.body).decode(),
                }
                print(json.dumps(target), file=file)
        seconds = len(requests) / rate + late_seconds if rate else UNPACED_SECONDS
        options = [
            *(f"-targets={targets}", "-format=json", "-lazy", f"-rate={rate}", f"-duration={seconds:.3f}s"),
            *(f"-timeout={ANSWER_SECONDS}s", f"-max-workers={max_open if rate else AT_ONCE}", "-max-body=200"),
            # Otherwise Go begins a TLS handshake for each request that finds no idle connection, thousands in a second.
            f"-max-connections={max_open}",
            # With HTTP/2, all customers would share one connection.
            *("-http2=false", "-redirects=0", *([f"-root-certs={server.authority}"] if server.authority else [])),
            *([f"-laddr={server.source}"] if server.source else []),
        ]
        yield Attack(options, Path(folder, "results"), rate)


def parse(table: str, rate: int) -> list[Answer]:
    """Return the answers in the output of `vegeta encode --to=csv`."""
    # A row without an address reports the end of the requests.
    rows = [row for row in csv.reader(table.splitlines()) if row[10]]
    # When each was sent, minus its place in the schedule. The earliest was on time.
    offsets = [int(row[0]) - int(row[8]) * 10**9 // rate if rate else 0 for row in rows]
    on_time = min(offsets, default=0)
    return [_answer(row, offset - on_time) for row, offset in zip(rows, offsets, strict=True)]


def _answer(row: list[str], late_ns: int) -> Answer:
    address, headers = urlsplit(row[10]), base64.b64decode(row[11])
    return Answer(
        label=address.fragment,
        seconds=(late_ns + int(row[2])) / 1e9,
        error=_error(row),
        body=base64.b64decode(row[6]),
        path=address.path,
        due=(int(row[0]) - late_ns) / 1e9,
        sent=int(row[0]) / 1e9,
        cached=bool(_CACHE_HIT.search(headers)),
        refused=row[1] == "503" and bool(_RETRY_AFTER.search(headers)),
    )


def _error(row: list[str]) -> str:
    status, text = row[1], row[5]
    # Without the addresses before it, equal errors can be counted.
    return text.rpartition(": ")[2] or ("" if status.startswith("2") else status)
