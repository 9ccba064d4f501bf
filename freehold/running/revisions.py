"""Refuse an inventory that lacks what another controller has applied (docs/operate/people.md).

The hosts of etcd keep a checksum of each file that was last applied, and a controller keeps the last ones that it knew.
"""

import hashlib
import json
import subprocess
import time
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import asdict, dataclass, field
from pathlib import Path
from socket import gethostname

from freehold import files, paths
from freehold.connect import ssh
from freehold.errors import UserError
from freehold.inventory import inventory_files, resolved
from freehold.running import audit

ON_HOSTS = "/var/lib/freehold/applied-inventory.json"
FOLDER = "applied-inventories"
READ = 'echo; if [ -e "$1" ]; then cat "$1"; fi'
WRITE = 'mkdir -p -m 755 "${1%/*}" && umask 077 && cat >"$1.$$" && sync "$1.$$" && mv "$1.$$" "$1"'
# A host that was off has an old record, so the first answer is not enough.
GRACE_SECONDS = 1
MAX_REPLACED = 1000
ADVICE = (
    "Get these changes, for example with `git pull`, and run the command again. If you have merged them, or want to "
    "undo them, run: freehold converge --overwrite --inventory {}"
)

Checksums = Mapping[str, str]


class BehindError(UserError):
    """The inventory would undo what somebody else has applied."""


@dataclass(frozen=True)
class Revision:
    """The checksum of each applied file. `replaced` has name and checksum of earlier ones; a missing file has none."""

    at: int = 0
    by: str = ""
    files: Checksums = field(default_factory=dict)
    replaced: Sequence[Sequence[str]] = ()

    def changes(self, other: Checksums) -> list[str]:
        """Return the names of the files that differ."""
        return sorted(name for name in {*self.files, *other} if self.files.get(name) != other.get(name))


def checksums(folder: Path) -> dict[str, str]:
    """Return the checksums of an inventory's files. They are those of Git, so that its history can show them."""
    contents = {name: file.read_bytes() for name, file in inventory_files.of(folder).items()}
    return {
        name: hashlib.sha1(b"blob %d\0%b" % (len(one), one), usedforsecurity=False).hexdigest()
        for name, one in contents.items()
    }


class Revisions:
    """An inventory's folder, and the revision that its hosts have. Hosts that do not answer have none."""

    def __init__(self, folder: Path, state: Path, log_ins: Mapping[str, Sequence[str]]) -> None:
        self._folder, self._file = folder, state / FOLDER / f"{folder.name}.json"
        self._log_ins = {host: ssh.with_options(one, forced=["BatchMode=yes"]) for host, one in log_ins.items()}
        answers = self._ask(READ)
        self._log_ins = self._log_ins if answers else {}
        self._applied = max(map(_parsed, answers), key=lambda one: one.at, default=Revision())

    @classmethod
    def of(cls, inventory: str) -> Revisions:
        """Return those of an inventory of the project."""
        platform = resolved.platform(inventory)
        return cls(paths.inventory(inventory), platform.state, {} if platform.missing_lab else platform.log_ins("etcd"))

    @property
    def _known(self) -> Revision:
        """The last revision that this controller's inventory has contained."""
        return _parsed(self._file.read_text("utf-8")) if self._file.exists() else Revision()

    def lacking(self) -> list[str]:
        """Return the files that lack a change of another controller."""
        applied, known, own = self._applied, self._known, checksums(self._folder)
        if applied.at < known.at or not applied.at:
            return []
        differing = applied.changes(own)
        if not known.at:
            # In a new clone, only a version that the hosts had before is known to be old.
            old = [name for name in differing if self._was_replaced(name, own.get(name, ""))]
            return [name for name in old if not self._was_committed(name)]
        # If both have changed a file, only its history shows that this one began with the other's.
        return [
            name
            for name in applied.changes(known.files)
            if name in differing and (own.get(name) == known.files.get(name) or not self._was_committed(name))
        ]

    def require_current(self) -> None:
        """Raise BehindError if a file lacks a change. Otherwise later changes here count as based on the hosts'."""
        if names := self.lacking():
            at = time.strftime("%Y-%m-%d %H:%M UTC", time.gmtime(self._applied.at))
            inventory = str(self._folder).rpartition("/inventories/")[2]
            raise BehindError(
                f"The inventory is behind the hosts: it lacks changes in {', '.join(names)}. "
                f"{self._applied.by} last applied one at {at}. {ADVICE.format(inventory)}"
            )
        if self._applied.at > self._known.at:
            files.replace(self._file, json.dumps(asdict(self._applied)))

    def note(self, applied: Checksums | None = None) -> None:
        """Record that these files are applied; by default, the inventory as it is."""
        if not self._log_ins:
            return  # the hosts may have a newer revision
        own = checksums(self._folder)
        applied = own if applied is None else applied
        last = max(self._applied, self._known, key=lambda one: one.at)
        if changes := last.changes(applied):
            new = [[name, last.files.get(name, "")] for name in changes if last.at and name in last.changes(own)]
            replaced = [*(one for one in last.replaced if one not in new), *new][-MAX_REPLACED:]
            by = f"{audit.operator()} on {gethostname()}"
            last = Revision(max(last.at + 1, int(time.time())), by, applied, replaced)
        text = json.dumps(asdict(last))
        # First here: this controller must never take its own revision for another's.
        files.replace(self._file, text)
        if last != self._applied:
            self._ask(WRITE, text)
            self._applied = last

    def note_file(self, file: Path) -> None:
        """Record that one file is applied, and leave the others as they are."""
        if self._applied.at:
            name = str(file.relative_to(self._folder))
            self.note({**self._applied.files, name: checksums(self._folder)[name]})

    def _ask(self, script: str, stdin: str = "") -> list[str]:
        remote = ssh.as_root("sh", "-c", script, "sh", ON_HOSTS)
        answers = ssh.ask_any(self._log_ins, remote, stdin, grace=GRACE_SECONDS)
        return [one.stdout for one in answers.values() if not one.returncode]

    def _was_committed(self, name: str) -> bool:
        """Return whether the applied version of a file is in the history of the current commit."""
        file = (self._folder / name).resolve()
        history = _git(file, "rev-list", "--objects", "--full-history", "HEAD", "--", str(file))
        return self._applied.files.get(name) in history.split()

    def _was_replaced(self, name: str, own: str) -> bool:
        """Return whether the hosts earlier had this version of a file, or the committed one that it began with."""
        file = (self._folder / name).resolve()
        committed = _git(file, "rev-parse", "--verify", "--quiet", f"HEAD:./{file.name}") or own
        return any([name, one] in self._applied.replaced for one in (own, committed))


def _git(file: Path, *words: str) -> str:
    """Return what Git prints in the folder of a file, or nothing outside a repository or without Git."""
    try:
        done = subprocess.run(["git", "--literal-pathspecs", *words], cwd=file.parent, capture_output=True, check=False)
    except FileNotFoundError:
        return ""
    return done.stdout.decode(errors="replace").strip()


def _parsed(text: str) -> Revision:
    """Return the revision in the last line, because a login may print others first."""
    with suppress(ValueError, TypeError):
        return Revision(**json.loads(text.rpartition("\n")[2]))
    return Revision()
