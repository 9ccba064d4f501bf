"""Whether the off-site storage keeps the backups that an intruder on a host deletes."""

from dataclasses import dataclass
from enum import StrEnum


class State(StrEnum):
    """The result of the test. Only `PROTECTED` is good."""

    PROTECTED = "protected"
    UNPROTECTED = "unprotected"
    UNKNOWN = "unknown"


_SENTENCES = {
    State.PROTECTED: "The off-site storage keeps what a host deletes",
    State.UNPROTECTED: "An intruder on a host can destroy all backups",
    State.UNKNOWN: "It is unknown whether the off-site storage keeps what a host deletes",
}


@dataclass(frozen=True)
class Protection:
    """The state of the off-site storage, and the reason for it."""

    state: State
    reason: str

    def __str__(self) -> str:
        """Return a line for the user."""
        advice = "" if self.state is State.PROTECTED else " See docs/operate/backups.md#protect-the-off-site-storage."
        return f"{_SENTENCES[self.state]}: {self.reason.rstrip('.')}.{advice}"
