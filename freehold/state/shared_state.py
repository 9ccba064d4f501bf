"""The part of a state folder that all operators need. The hosts keep a copy that they cannot read."""

import base64
import hashlib
import json
import time
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from freehold.errors import UserError
from freehold.files import PRIVATE, read_json, replace
from freehold.state import controller_state, service_numbers

KEY, AUTHORITIES = "pki/ca.key", "pki/ca.crt"
FILES = (KEY, AUTHORITIES, "pki/next.key", "hosts.json", service_numbers.FILE)
# The version that this controller last took from the hosts or gave to them.
RECORD = "shared.json"
END = "-----END CERTIFICATE-----"


def authorities(text: str) -> set[str]:
    """Return the certificates in a PEM text, without their spaces and line ends."""
    return {"".join(part.split()) for part in text.split(END)[:-1]}


@dataclass
class SharedState:
    """A state folder and the passphrase of its copies. Without a passphrase, nothing is shared."""

    folder: Path
    passphrase: str

    def authorities(self) -> set[str]:
        """Return the certificate authorities that this controller has."""
        file = self.folder / AUTHORITIES
        return authorities(file.read_text(encoding="ascii", errors="replace")) if file.exists() else set()

    def take(self, copies: Iterable[str]) -> list[str]:
        """Use the newest of the hosts' copies if this folder is behind it, and return the files that changed.

        What the folder had instead stays in `before-sharing`.
        """
        newest = max(filter(None, map(self._open, set(copies))), key=lambda copy: copy["version"], default=None)
        own = self._files()
        if not newest or (newest["version"] <= self._record()["version"] and {KEY, AUTHORITIES} <= own.keys()):
            return []
        theirs = newest["files"]
        # A number is chosen only once, so a copy without numbers does not delete those of this folder.
        names = [name for name in FILES if name in theirs or name != service_numbers.FILE]
        changed = [name for name in names if own.get(name) != theirs.get(name)]
        is_known = _digest(own) == self._record()["digest"]
        kept = self.folder / "before-sharing" / time.strftime("%Y-%m-%dT%H%M%S")
        for name in changed:
            if name in own and not is_known:
                _write(kept / name, base64.b64decode(own[name]))
            if name in theirs:
                _write(self.folder / name, base64.b64decode(theirs[name]))
            else:
                (self.folder / name).unlink()
        self._note(newest["version"], theirs)
        return changed

    def is_behind(self, line: str) -> bool:
        """Return whether a host's copy is newer than this folder."""
        copy = self._open(line)
        return copy is not None and copy["version"] > self._record()["version"]

    def is_shut_out(self, copies: Iterable[str], earlier_passphrases: list[str]) -> bool:
        """Return whether the hosts have copies, and all are encrypted with a passphrase that this controller lacks."""
        lines = set(filter(None, copies))
        readers = [SharedState(self.folder, one) for one in (self.passphrase, *earlier_passphrases)]
        return bool(self.passphrase and lines) and not any(one._open(line) for one in readers for line in lines)

    def has_changed(self) -> bool:
        """Return whether a file differs from the last shared version."""
        return bool(self.passphrase) and _digest(self._files()) != self._record()["digest"]

    def copy(self) -> str:
        """Return the encrypted line for the hosts, or nothing if there is nothing to share."""
        files, version = self._files(), self._record()["version"]
        if not self.passphrase or not {KEY, AUTHORITIES} <= files.keys():
            return ""
        if _digest(files) != self._record()["digest"]:
            # A time, so that a platform that was rebuilt from a backup does not start again at 1.
            version = max(version + 1, int(time.time()))
            self._note(version, files)
        return controller_state.encrypt({"version": version, "files": files}, self.passphrase)

    def _open(self, line: str) -> dict[str, Any] | None:
        try:
            content = controller_state.decrypt(line, self.passphrase)
        except UserError:
            return None
        return content if "version" in content else None

    def _files(self) -> dict[str, str]:
        found = {}
        for name in FILES:
            try:
                found[name] = base64.b64encode((self.folder / name).read_bytes()).decode()
            except FileNotFoundError:
                continue
        return found

    def _record(self) -> dict[str, Any]:
        return read_json(self.folder / RECORD) or {"version": 0, "digest": ""}

    def _note(self, version: int, files: dict[str, str]) -> None:
        _write(self.folder / RECORD, json.dumps({"version": version, "digest": _digest(files)}).encode())


def _digest(files: dict[str, str]) -> str:
    return hashlib.sha256(json.dumps(files, sort_keys=True).encode()).hexdigest()


def _write(file: Path, content: bytes) -> None:
    file.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    replace(file, content, PRIVATE if file.suffix == ".key" else 0o644)
