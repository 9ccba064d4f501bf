"""The client of HAProxy's runtime socket, for the edge and for the host proxy."""

from __future__ import annotations

import csv
import socket

from .processes import FailedError


class NotRunningError(FailedError):
    """Nothing listens on the socket."""


class Haproxy:
    """One HAProxy. Each method raises FailedError if it does not answer."""

    name = "HAProxy"

    def __init__(self, path: str, seconds: float = 5) -> None:
        self._path, self._seconds = path, seconds

    def ask(self, command: str) -> str:
        """Return the answer to a command."""
        try:
            with socket.socket(socket.AF_UNIX) as line:
                line.settimeout(self._seconds)
                line.connect(self._path)
                line.sendall(f"{command}\n".encode())
                return b"".join(iter(lambda: line.recv(65536), b"")).decode(errors="replace").strip()
        except OSError as error:
            kind = NotRunningError if isinstance(error, FileNotFoundError | ConnectionRefusedError) else FailedError
            raise kind(f"{self.name} does not answer at {self._path}: {error}") from error

    def tell(self, command: str) -> None:
        """Give a command that has an answer only if it is refused."""
        if answer := self.ask(command):
            raise FailedError(
                f"{self.name} refuses `{command}`: {answer}. Is the host configured by this version of Freehold?"
            )

    def statistics(self, only: str = "") -> list[dict[str, str]]:
        """Return a row for each frontend, backend and server. `only` has the arguments of `show stat`."""
        return list(csv.DictReader(self.ask(f"show stat {only}").removeprefix("# ").splitlines()))

    def keys(self, name: str) -> list[str]:
        """Return the keys of a map; none if HAProxy does not have it."""
        answer = self.ask(f"show map {name}")
        return [] if answer.startswith("Unknown map") else [line.split()[1] for line in answer.splitlines() if line]
