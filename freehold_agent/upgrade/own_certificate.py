"""The public certificate that an edge host ordered for itself alone, before the hosts shared one."""

from __future__ import annotations

import base64
import contextlib
import json
from pathlib import Path

from ..files import replace


def migrate(folder: Path) -> None:
    """Write `certificate.json` for the certificate that HAProxy serves, unless the folder has that record."""
    record, served = folder / "certificate.json", folder / "served/site.pem"
    if not record.exists():
        with contextlib.suppress(FileNotFoundError, ValueError):
            pem = served.read_text(encoding="ascii")
            fields = {"pem": pem, "directory": _directory(folder, pem), "inherited": True}
            replace(record, json.dumps(fields), 0o600, via=folder / "site.new")


def _directory(folder: Path, pem: str) -> str:
    """Return the ACME directory that issued the certificate; empty if it is unknown."""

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
