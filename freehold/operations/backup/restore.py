"""`restore`: PostgreSQL, a service's Valkey or a volume as it was at a time."""

import json
import re
import sys
import time
from datetime import datetime
from pathlib import Path

import rich_click as click

from freehold.connect import playbooks
from freehold.errors import UserError, WrongValueError
from freehold.operations.backup import service_volumes
from freehold.operations.backup.backups import Backups, local
from freehold.terminal.hints import hint
from freehold.terminal.progress import notes, phase


def moment(text: str, parameter: str = "to") -> float:
    """Return a time in the past. Without a zone, it is one on this machine's clock."""
    plain = re.sub(r" ?(UTC|GMT|Z)$", "+00:00", " ".join(text.upper().split()))
    try:
        found = datetime.fromisoformat(re.sub(r" (?=[+-])", "", plain))
    except ValueError:
        found = None
    if found is None or not re.match(r"\d{4}-\d\d-\d\d[ T]\d\d:\d\d", plain) or not 1971 <= found.year < 9999:
        raise WrongValueError(
            parameter, f'must be a time such as "2027-01-05 14:30" or "2027-01-05 14:30 UTC" (it is {text})'
        )
    if found.timestamp() != found.replace(fold=1).timestamp():
        raise WrongValueError(parameter, f"must have a zone such as +01:00, because clocks changed then (it is {text})")
    if found.timestamp() > time.time():
        raise WrongValueError(parameter, f"must be in the past (it is {local(found.timestamp())})")
    return found.timestamp()


def confirmed(inventory: str, given: str, warning: str) -> str:
    """Return the name of the environment once the user has typed it."""
    name = Path(inventory).name
    notes.print(warning)
    if not given and sys.stdin.isatty():
        given = click.prompt(f"To continue, type {name}", err=True)
    if given.strip() != name:
        raise WrongValueError("confirm", f"must be the name of the environment, {name} (it is {given or 'missing'})")
    return name


def _backups(inventory: str, place: str) -> Backups:
    backups = Backups(inventory)
    if place == "offsite" and not backups.has_offsite:
        raise WrongValueError("place", "must be buckets, because backup_offsite is not set")
    return backups


def copy(inventory: str, to: float, place: str, host: str) -> None:
    """Start a read-only copy of the databases as they were at a time."""
    backups = _backups(inventory, place)
    host = host or backups.hosts[0]
    if host not in backups.hosts:
        raise WrongValueError("host", f"must be one of {', '.join(backups.hosts)} (it is {host})")
    with phase("restore"):
        backups.ask(backups.hosts, "flush")
        answers, errors = backups.ask([host], "copy", f"--to={to}", f"--place={place}")
        if errors:
            raise UserError("\n".join(errors))
    print(f"{host} has a read-only copy of the databases as they were at {local(to)}. To query it:\n")
    print(f"    {hint('ssh', host, inventory=inventory)}\n    sudo -u postgres psql --port {answers[host]} --list\n")
    print(f"To remove it: {hint('restore', remove='copy', inventory=inventory)}")


def in_place(inventory: str, to: float, place: str, confirm: str) -> None:
    """Replace the databases with those of a time."""
    warning = f"All databases go back to {local(to)}, including users. They lose every later change."
    name = confirmed(inventory, confirm, warning)
    _backups(inventory, place)
    playbooks.play(inventory, "restore", variables={"to": to, "place": place, "confirm": name})
    print(f"The databases are as they were at {local(to)}. Each host keeps its old data folder.")
    print(f"To delete these folders: {hint('restore', remove='old', inventory=inventory)}")


def valkey(inventory: str, name: str, to: float, place: str, confirm: str) -> None:
    """Replace the keys of a service's Valkey with its last snapshot up to a time."""
    confirmed(
        inventory, confirm, f"This replaces all keys of the Valkey {name} with its last backup up to {local(to)}."
    )
    backups = _backups(inventory, place)
    with phase("restore"):
        # The host that makes the backups, so that none is made of half the keys.
        roles, errors = backups.ask(backups.hosts, "is-primary")
        if roles:
            host = max(roles, key=roles.__getitem__)
            answers, errors = backups.ask([host], "restore-valkey", f"--name={name}", f"--to={to}", f"--place={place}")
        if errors:
            raise UserError("\n".join(errors))
    place = answers[host].pop("place")
    times = {key: local(datetime.fromisoformat(text).timestamp()) for key, text in answers[host].items()}
    print(f"The Valkey {name} has its keys of {times['restored']}.")
    print(f'To undo this within a day, restore it from {place} to "{times["replaced"]}".')


def volume(inventory: str, name: str, to: float, confirm: str) -> None:
    """Replace the files of a volume with its last backup up to a time."""
    if name not in (hosts := service_volumes.hosts(inventory)):
        raise WrongValueError("volume", f"must be a volume of a service: {', '.join(hosts) or 'none'} (it is {name})")
    confirmed(
        inventory, confirm, f"This replaces the files of the volume {name} with its last backup up to {local(to)}."
    )
    with phase("restore"):
        printed, error = service_volumes.ask(inventory, hosts[name], "restore", name, str(to))
        if error:
            converge = hint("converge", inventory=inventory)
            raise UserError(f"{hosts[name]}: {error}\nIf that has stopped its service, `{converge}` starts it.")
    answer = json.loads(printed)
    print(f"The volume {name} has its files of {local(answer['restored'])}.")
    if answer["kept"]:
        print(f"{hosts[name]} keeps the earlier files in {answer['kept']} until you delete them.")
    if answer["replaced"]:
        print(f'To undo this within a day, restore it to "{local(answer["replaced"])}".')


def remove(inventory: str, what: str, confirm: str) -> None:
    """Delete the copy, or the data folders from before restores and upgrades."""
    if what == "old":
        confirmed(inventory, confirm, "This deletes the data that the databases had before each restore and upgrade.")
    backups = Backups(inventory)
    if errors := backups.ask(backups.hosts, f"remove-{what}")[1]:
        raise UserError("\n".join(errors))
