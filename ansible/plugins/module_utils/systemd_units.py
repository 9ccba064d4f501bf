"""What the modules ask of systemd."""

from __future__ import annotations

from dataclasses import dataclass

from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.processes import run, succeeds


def enable(*units: str) -> None:
    """Create the links of units for the next boot. A running unit that wants one of them does not learn of it.

    A plain `systemctl enable` makes systemd read all units again, and three times for a package that also has an init
    script. A boot reads the links anyway.
    """
    # With --root, systemctl creates the links itself. systemd ignores an init script that has a unit of the same name.
    run("env", "SYSTEMCTL_SKIP_SYSV=1", "systemctl", "--root=/", "enable", "--", *units)


@dataclass(frozen=True)
class Unit:
    """The unit of a cluster's member."""

    name: str

    def is_(self, state: str) -> bool:
        """Return whether it is `active`, or `enabled`."""
        return succeeds("systemctl", f"is-{state}", self.name)

    def must(self, *words: str) -> None:
        """Run systemctl for it; raise FailedError if that fails."""
        run("systemctl", *words, self.name)

    def log(self, lines: int = 5) -> str:
        """Return the end of its journal."""
        return run("journalctl", f"--unit={self.name}", f"--lines={lines}", "--output=cat", "--no-pager", check=False)
