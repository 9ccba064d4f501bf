"""Services that fail during a command. The command finishes its other work, and names them at its end."""

from collections.abc import Container, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from pathlib import Path
from tempfile import TemporaryDirectory

from freehold import files
from freehold.connect import playbooks
from freehold.errors import UserError
from freehold.terminal.progress import notes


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
                self.unprepared.update(report["unprepared"])
                # The playbook also goes on without a service that an operator has stopped. That is no failure.
                stopped = set(report["stopped"]) - self.unprepared
                for name, reason in report["broken"].items():
                    if name in stopped:
                        notes.print(reason)
                    else:
                        self.reasons[name] = reason

    def without(self, names: Container[str]) -> Broken:
        """Return the other services."""
        return replace(self, reasons={name: reason for name, reason in self.reasons.items() if name not in names})

    def report(self) -> None:
        """Raise UserError if a service has failed."""
        if self.reasons:
            end = f"Everything else is done, but these services have failed: {', '.join(sorted(self.reasons))}."
            raise UserError("\n\n".join([*dict.fromkeys(self.reasons.values()), end]))


def play(inventory: str, playbook: str, **variables: object) -> None:
    """Run a playbook as a step of a longer operation. A broken service ends that."""
    with (broken := Broken()).noted() as report:
        playbooks.play(inventory, playbook, variables=variables | report)
    broken.report()
