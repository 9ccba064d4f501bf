"""Programs on several hosts that exchange lines of JSON with the controller, each through one SSH command."""

import json
import math
import select
import socket
import subprocess
import tempfile
import time
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager, suppress
from typing import IO, Any

from freehold.connect import ssh
from freehold.errors import NoAnswerError

# A program's first line starts with this. The login shell may print other lines before it.
GREETING = b'{"freehold":'
# On a slow connection, all hosts answer late, but at about the same time.
LAG_SECONDS = 1
OPTIONS = ("ConnectTimeout=20", "ServerAliveInterval=15")


class Line:
    """The input and output of a program on a host. It has a `greeting` once it runs, and a `problem` once it failed."""

    def __init__(self, host: str, connection: socket.socket, errors: IO[bytes]) -> None:
        self.host, self._connection, self._errors = host, connection, errors
        self.started, self.greeted = time.monotonic(), math.inf
        self.greeting: dict[str, Any] = {}
        self.problem = ""
        self._received = b""

    def fileno(self) -> int:
        """Return the descriptor for select."""
        return self._connection.fileno()

    def _receive(self) -> None:
        if not (data := self._connection.recv(1 << 16)):
            raise ConnectionError("the connection ended")
        self._received += data

    def _fail(self, error: OSError) -> None:
        self._errors.seek(0)
        said = self._errors.read().decode(errors="replace").strip().splitlines()
        is_silent = isinstance(error, TimeoutError)
        self.problem = f"no progress for {self._connection.gettimeout():g} s" if is_silent else [str(error), *said][-1]

    def listen(self) -> None:
        """Read what has arrived, and look for the greeting."""
        try:
            self._receive()
        except OSError as error:
            self._fail(error)
        while b"\n" in self._received and not self.greeting:
            line, _, self._received = self._received.partition(b"\n")
            if GREETING in line:
                self.greeting, self.greeted = json.loads(line[line.index(GREETING) :]), time.monotonic()

    def ask(self, request: Mapping[str, object], body: Iterable[bytes] = ()) -> dict[str, Any]:
        """Send a request and the bytes that follow it, and return the answer.

        Raises:
            NoAnswerError: the connection ended or stalled.
        """
        try:
            self._connection.sendall(json.dumps(request).encode() + b"\n")
            for chunk in body:
                self._connection.sendall(chunk)
            while b"\n" not in self._received:
                self._receive()
        except (ConnectionError, TimeoutError) as error:
            self._fail(error)
            raise NoAnswerError(f"{self.host}: {self.problem}") from error
        line, _, self._received = self._received.partition(b"\n")
        return dict(json.loads(line))


@contextmanager
def started(log_ins: Mapping[str, Sequence[str]], remote: str, seconds: float) -> Iterator[list[Line]]:
    """Start a line of shell on each host, without waiting for any. A line fails after `seconds` without progress."""
    with ExitStack() as stack:
        lines = []
        for host, log_in in log_ins.items():
            errors = stack.enter_context(tempfile.TemporaryFile("a+b"))
            command = ssh.command(ssh.with_options(log_in, forced=["BatchMode=yes"], defaults=OPTIONS), remote, "-T")
            near, far = map(stack.enter_context, socket.socketpair())
            with far:
                process = subprocess.Popen(command, stdin=far.fileno(), stdout=far.fileno(), stderr=errors)
            stack.enter_context(process)
            stack.callback(process.terminate)
            stack.callback(_hang_up, near)
            near.settimeout(seconds)
            lines.append(Line(host, near, errors))
        yield lines


def _hang_up(connection: socket.socket) -> None:
    """End the program's input. A shared SSH connection would keep it open after its client has ended."""
    with suppress(OSError):
        connection.shutdown(socket.SHUT_RDWR)


def answering(lines: Sequence[Line], patience: float, seconds: float) -> list[Line]:
    """Return the lines that have greeted and not failed.

    It waits `seconds` for the first one, and for the others until `patience` seconds after their start.
    """
    give_up = time.monotonic() + seconds
    while waiting := [line for line in lines if not (line.greeting or line.problem)]:
        first = min((line.greeted for line in lines if not line.problem), default=math.inf)
        end = give_up if first == math.inf else max(waiting[0].started + patience, first + LAG_SECONDS)
        if not (ready := select.select(waiting, [], [], max(0, end - time.monotonic()))[0]):
            break
        for line in ready:
            line.listen()
    return [line for line in lines if line.greeting and not line.problem]


def problems(lines: Iterable[Line]) -> str:
    """Return why these lines cannot be used."""
    return "; ".join(f"{line.host}: {line.problem or 'no answer'}" for line in lines)
