"""A service's certificates for the coming years, and the files from which the service reads the present one.

The controller signs the whole series at once, each certificate with a key of its own. So a host renews a certificate
without the controller and without the network. The module `certificate` and the program renew.py share this file.
"""

from __future__ import annotations

import contextlib
import dataclasses
import fcntl
import grp
import json
import os
import pwd
from collections.abc import Iterator

from ..files import replace, write

DAY = 86400
# A certificate is valid this long before it is due, for hosts whose clocks are behind.
EARLY_SECONDS = DAY
MAX_CERTIFICATES = 200
SERIES = "series"


@dataclasses.dataclass(frozen=True)
class Terms:
    """How long each certificate is valid, how long before its end the next is due, and how far the series reaches."""

    days: float
    renew_days: float
    ahead_days: float

    def periods(self, now: float, limit: float) -> list[tuple[float, float]]:
        """Return when each certificate of a new series is due and when it expires, at the latest at `limit`."""
        step = (self.days - self.renew_days) * DAY
        found = [(now, min(now + self.days * DAY, limit))]
        while step > 0 and len(found) < MAX_CERTIFICATES and found[-1][1] < min(now + self.ahead_days * DAY, limit):
            due = found[-1][0] + step
            found.append((due, min(due + self.days * DAY, limit)))
        return found


@dataclasses.dataclass(frozen=True)
class Certificate:
    """A certificate and its key in PEM, with the time from which it is used and the time when it expires."""

    due: float
    end: float
    certificate: str
    key: str


@dataclasses.dataclass(frozen=True)
class Use:
    """Who may read the key, the command that makes the service load it, and where the service presents it."""

    owner: str
    group: str
    mode: str
    reload: list[str]
    address: str
    ports: list[str]

    def ids(self) -> tuple[int, int]:
        """Return the IDs of owner and group; raise KeyError if the host lacks one."""
        return pwd.getpwnam(self.owner).pw_uid, grp.getgrnam(self.group).gr_gid


@dataclasses.dataclass(frozen=True)
class Series:
    """The certificates of one service, the earliest first."""

    terms: Terms
    use: Use
    certificates: list[Certificate]

    def at(self, now: float) -> Certificate:
        """Return the certificate to use at a time. Earlier ones are kept, so a wrong clock does no lasting harm."""
        return next((one for one in reversed(self.certificates) if one.due <= now), self.certificates[0])


class Files:
    """The files of one certificate on a host."""

    def __init__(self, folder: str, name: str) -> None:
        self.folder, self.name = folder, name
        self.key, self.crt, self.pem = (os.path.join(folder, f"{name}.{kind}") for kind in ("key", "crt", "pem"))
        self.series, self.new_keys, self.unloaded = (
            os.path.join(folder, SERIES, f"{name}.{kind}") for kind in ("json", "new", "unloaded")
        )

    def read(self) -> Series:
        """Return the series; raise FileNotFoundError if there is none, and ValueError if it is damaged."""
        with open(self.series, encoding="utf-8") as file:
            stored = json.load(file)
        try:
            certificates = [Certificate(**one) for one in stored["certificates"]]
            return Series(Terms(**stored["terms"]), Use(**stored["use"]), certificates)
        except (KeyError, TypeError) as error:
            raise ValueError(f"{self.series} is damaged: {error}") from error

    def save(self, series: Series) -> None:
        """Store the series where only root can read it."""
        write_private(self.series, json.dumps(dataclasses.asdict(series)))

    def have(self, one: Certificate) -> bool:
        """Return whether the service's files have this certificate and its key."""
        try:
            for path, text in self._texts(one).items():
                with open(path, encoding="ascii", errors="replace") as file:
                    if file.read() != text:
                        return False
        except FileNotFoundError:
            return False
        return True

    def install(self, one: Certificate, use: Use) -> None:
        """Replace the service's files. All are written first: some services read them at each connection."""
        texts = self._texts(one)
        for path, text in texts.items():
            ids, mode = ((0, 0), 0o644) if path == self.crt else (use.ids(), int(use.mode, 8))
            write(f"{path}.tmp", text, mode, ids if os.geteuid() == 0 else None)
        for path in texts:
            os.replace(f"{path}.tmp", path)

    def _texts(self, one: Certificate) -> dict[str, str]:
        return {self.pem: one.certificate + one.key, self.key: one.key, self.crt: one.certificate}


def write_private(path: str, text: str) -> None:
    """Replace a file by one that only root can read."""
    os.makedirs(os.path.dirname(path), mode=0o700, exist_ok=True)
    replace(path, text, 0o600, via=f"{path}.tmp")


@contextlib.contextmanager
def alone(folder: str) -> Iterator[None]:
    """Keep a playbook and the timer from changing the certificates in a folder at the same time."""
    descriptor = os.open(folder, os.O_RDONLY)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX)
        yield
    finally:
        os.close(descriptor)
