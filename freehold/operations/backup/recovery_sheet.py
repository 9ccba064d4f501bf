"""The recovery sheet: all that a user needs to reach and read the backups at the off-site storage."""

import hashlib
import json
from collections.abc import Mapping
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any, Self

import yaml

from freehold import files, paths
from freehold.errors import WrongValueError
from freehold.terminal.hints import hint

FILE, CONFIRMED = "recovery-sheet.yml", "recovery-sheet.confirmed"
# What `Sheet.of` and `gap` read.
VARIABLES = ("backup_offsite", "backup_passphrase", "topology_backup_hosts", "topology_state_dir")
HEAD = """\
# Freehold's recovery sheet. Keep it away from the servers and the controller, for example in a password manager.
# Anybody who has it can read all data and secrets. To rebuild the platform on empty servers, run:
#   freehold recover THIS_FILE --hosts ADDRESS,ADDRESS,ADDRESS
"""
OFF = "none: backup_passphrase or swift_secret is not set, see docs/operate/backups.md"
NO_OFFSITE = "not complete: they have no off-site storage, see docs/operate/backups.md"
UNCONFIRMED = "not complete: the recovery sheet is not confirmed, see docs/operate/backups.md"


@dataclass(frozen=True)
class Sheet:
    """The content of a sheet."""

    inventory: str
    passphrase: str
    place: dict[str, str]

    @classmethod
    def of(cls, inventory: str, variables: Mapping[str, Any]) -> Self:
        """Return the sheet of an inventory."""
        place = {name: str(value) for name, value in (variables["backup_offsite"] or {}).items() if value}
        return cls(inventory, str(variables["backup_passphrase"]), place)

    @classmethod
    def read(cls, file: Path) -> Self:
        """Return the sheet in a file; raise WrongValueError if it has none."""
        try:
            found = yaml.load(file.read_bytes(), yaml.BaseLoader)  # noqa: S506  (it reads only texts)
            return cls(str(found["inventory"]), str(found["passphrase"]), dict(found["place"]))
        except OSError as error:
            raise WrongValueError("sheet", f"must be a readable file ({file}: {error.strerror})") from None
        except yaml.YAMLError, KeyError, TypeError, ValueError:
            wanted = "must be a recovery sheet: YAML with inventory, passphrase and place"
            raise WrongValueError("sheet", f"{wanted} (it is {file})") from None

    @property
    def code(self) -> str:
        """Return a word that only this version of the sheet has."""
        return hashlib.sha256(json.dumps([self.passphrase, self.place], sort_keys=True).encode()).hexdigest()[:8]

    @property
    def has_sftp(self) -> bool:
        """Return whether the off-site storage is reached with SFTP, which has no versions."""
        return self.place.get("url", "").strip().lower().startswith("sftp:")

    def differences(self, other: Sheet) -> list[str]:
        """Return the keys of the place that have another value in another sheet."""
        names = sorted({*self.place, *other.place})
        return [name for name in names if self.place.get(name, "").split() != other.place.get(name, "").split()]

    def write(self, state: Path) -> Path:
        """Write the sheet into a state folder, and return its file."""
        files.replace(state / FILE, f"{HEAD}{yaml.safe_dump(asdict(self))}code: {self.code}\n", files.PRIVATE)
        return state / FILE

    def hand_over(self, state: Path) -> None:
        """Write the sheet, and explain how to confirm it."""
        print(f"Copy {paths.short(self.write(state))} to a safe place outside of this machine and the servers.")
        print(f"Then run, with the code in its last line: {hint('backup', confirm='CODE', inventory=self.inventory)}")

    def check(self, code: str) -> None:
        """Raise WrongValueError unless a code is that of this sheet."""
        if code.strip().lower() != self.code:
            raise WrongValueError("confirm", f"must be the code in the last line of the current sheet (it is {code})")

    def confirm(self, state: Path, code: str) -> None:
        """Record that the user has this sheet, and delete its file: it would open the vault for anybody."""
        self.check(code)
        (state / CONFIRMED).write_text(self.code, encoding="ascii")
        (state / FILE).unlink(missing_ok=True)


def gap(variables: Mapping[str, Any]) -> str:
    """Return why the backups of an inventory would not survive the loss of all hosts, or an empty text."""
    if not variables.get("topology_backup_hosts"):
        return OFF
    if not variables["backup_offsite"]:
        return NO_OFFSITE
    file = Path(variables["topology_state_dir"], CONFIRMED)
    return "" if file.exists() and file.read_text(encoding="ascii") == Sheet.of("", variables).code else UNCONFIRMED
