"""`history`: which image each service ran since when, who changed it, and how to go back."""

import json
from collections import defaultdict
from collections.abc import Collection
from dataclasses import asdict, dataclass
from operator import itemgetter

from freehold.connect import ssh
from freehold.errors import NoAnswerError, UserError, WrongValueError
from freehold.inventory import resolved
from freehold.running import etcd_keys
from freehold.terminal.hints import hint
from freehold.terminal.progress import console, notes

HOSTS = "app"
PREFIX = "/freehold/services/"
UNREADABLE = "The history of the services cannot be read."


@dataclass(frozen=True)
class Change:
    """A service got another image. What ran before histories were kept has no time and no name."""

    at: str
    by: str
    image: str


@dataclass(frozen=True)
class History:
    """A service's image, and its changes, the newest last."""

    image: str
    changes: list[Change]

    @property
    def previous(self) -> str:
        """Return the last image that differs from the current one."""
        return next((change.image for change in reversed(self.changes) if change.image != self.image), "")


def show(inventory: str, service: str, *, as_json: bool = False, default: Collection[str] = ()) -> None:
    """Print the changes of a service's image. Without a service, print those of the `default` ones, or of all.

    Raises UserError where the record cannot be read, and WrongValueError where there is no such service.
    """
    found = read(inventory)
    if service and service not in found:
        known = ", ".join(found) or "none yet"
        raise WrongValueError("service", f"must be a service that was deployed: {known} (it is {service})")
    shown = [service] if service else default or found
    histories = {name: history for name, history in found.items() if name in shown}
    if as_json:
        print(json.dumps({name: asdict(history) for name, history in histories.items()}, indent=2))
    else:
        _print(inventory, histories)


def read(inventory: str) -> dict[str, History]:
    """Return the histories of all services, by name."""
    values, answers = etcd_keys.below(resolved.platform(inventory), PREFIX)
    if values is not None:
        return _from_keys(values)
    for host, done in answers.items():
        notes.print(f"{host}: {ssh.last_words(done)}")
    unreachable = all(done.returncode == ssh.NOT_REACHED for done in answers.values())
    raise (NoAnswerError if unreachable else UserError)(UNREADABLE)


def _from_keys(values: dict[str, str]) -> dict[str, History]:
    """Return the histories in the record that freehold_agent/services/record.py writes."""
    images, changes = {}, defaultdict(list)
    for key, value in values.items():
        name, _, entry = key.partition("/")
        if entry == "image":
            images[name] = value
        elif entry.startswith("history/"):
            changes[name].append(json.loads(value))
    return {name: _history(images[name], sorted(changes[name], key=itemgetter("at"))) for name in sorted(images)}


def _history(image: str, entries: list[dict[str, str]]) -> History:
    first = entries[0]["before"] if entries else image
    unknown = [Change("", "", first)] if first else []
    return History(image, unknown + [Change(entry["at"], entry.get("by") or "", entry["image"]) for entry in entries])


def _print(inventory: str, histories: dict[str, History]) -> None:
    lines = [f"{'since (UTC)':<19}  {'by':<10} {'service':<16} image"]
    changes = [(change, name) for name, history in histories.items() for change in history.changes]
    for change, name in sorted(changes, key=lambda item: item[0].at):
        lines.append(f"{change.at[:19].replace('T', ' '):<19}  {change.by or 'unknown':<10} {name:<16} {change.image}")
    for name, history in histories.items():
        lines.append(f"{name} runs {history.image or 'nothing yet'}")
        if history.previous:
            deploy = hint("deploy", name, history.previous, inventory=inventory)
            lines.append(f"  to restore the previous image: {deploy}")
    console.print("\n".join(lines))
