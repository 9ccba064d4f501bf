"""Keep the certificate on this host's disk, and give it to HAProxy."""

from __future__ import annotations

import contextlib
import json
from pathlib import Path

from ..files import replace
from ..haproxy import Haproxy
from .certificates import Certificate
from .settings import Settings

RECORD = "certificate.json"
# HAProxy loads every file of this folder when it starts.
SERVED = "served/site.pem"


def load(settings: Settings) -> Certificate | None:
    """Return the certificate that this host has, if any."""
    with contextlib.suppress(FileNotFoundError, ValueError):
        return Certificate.parse(**json.loads((settings.folder / RECORD).read_text(encoding="ascii")))
    return None


def install(settings: Settings, certificate: Certificate) -> None:
    """Write the certificate and load it into HAProxy, unless that is done. A reload would end long responses."""
    file = settings.folder / SERVED
    _write(settings.folder, RECORD, json.dumps(certificate.fields()))
    _write(settings.folder, SERVED, certificate.pem)
    known = _command(settings, f"show ssl cert {file}")
    if certificate.fingerprint not in known:
        if "Filename: " not in known:
            _command(settings, f"new ssl cert {file}", "New empty")
        _command(settings, f"set ssl cert {file} <<\n{certificate.pem}", "Transaction")
        _command(settings, f"commit ssl cert {file}", "Success!")
        print(f"HAProxy has loaded {certificate}.")
    if "Status: Used" not in known:
        _command(settings, f"add ssl crt-list {file.parent} {file}", "Success!")


def _write(folder: Path, name: str, text: str) -> None:
    """Replace a file that differs, so that a power cut leaves either the old text or the new one."""
    path = folder / name
    if not path.exists() or path.read_bytes() != text.encode():
        replace(path, text, 0o600, via=folder / "site.new")


def _command(settings: Settings, command: str, expected: str = "") -> str:
    """Return HAProxy's answer; raise OSError if it lacks the expected words."""
    if expected not in (answer := Haproxy(settings.admin_socket, 10).ask(command)):
        raise OSError(f"HAProxy answers: {answer}")
    return answer
