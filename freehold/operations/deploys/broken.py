"""Services that fail during a command. The command finishes its other work, and names them at its end."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from tempfile import TemporaryDirectory

from freehold import files
from freehold.errors import UserError


@dataclass
class Broken:
    """The reason for each service. `unprepared` ones have not started, because a job or a volume has failed."""

    reasons: dict[str, str] = field(default_factory=dict)
    unprepared: set[str] = field(default_factory=set)

    @contextmanager
    def noted(self) -> Iterator[dict[str, str]]:
        """Yield the variable that lets a playbook add its broken services here, instead of failing at its end."""
        with TemporaryDirectory() as folder:
            yield {"service_report": str(file := Path(folder, "broken.json"))}
            if file.exists():
                report = files.read_json(file)
                self.reasons |= report["broken"]
                self.unprepared.update(report["unprepared"])

    def report(self) -> None:
        """Raise UserError if a service has failed."""
        if self.reasons:
            end = f"Everything else is done, but these services have failed: {', '.join(sorted(self.reasons))}."
            raise UserError("\n\n".join([*dict.fromkeys(self.reasons.values()), end]))
