"""Keep the certificate on this host's disk, and give it to HAProxy."""

from __future__ import annotations

import base64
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
    with contextlib.suppress(FileNotFoundError, ValueError):
        pem = (settings.folder / SERVED).read_text(encoding="ascii")
        return Certificate.parse(pem, _earlier_directory(settings.folder, pem), inherited=True)
    return None


def _earlier_directory(folder: Path, pem: str) -> str:
    """Return the ACME directory of a certificate that the host ordered for itself alone; empty if it is unknown."""

    def has_it(file: Path) -> bool:
        return file.exists() and "".join(file.read_text(encoding="ascii").split()) in "".join(pem.split())

    if has_it(folder / "dns/site.crt") and (folder / "dns/requested").exists():
        return (folder / "dns/requested").read_text(encoding="utf-8").partition(" ")[0]
    if has_it(issued := folder / "certs/site/cert.pem"):
        # dehydrated does not record it. But it creates a folder for each directory, when it first uses that.
        accounts = [one for one in folder.glob("accounts/*") if one.stat().st_mtime <= issued.stat().st_mtime]
        if accounts:
            name = max(accounts, key=lambda one: one.stat().st_mtime).name
            return base64.urlsafe_b64decode(f"{name}==").decode().strip()
    return ""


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
