"""`backup` and `backups`: make backups, test them, and list them."""

from __future__ import annotations

import errno
import json
import os
import shlex
import time
from collections.abc import Iterable
from dataclasses import asdict
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from rich.filesize import decimal
from rich.table import Table

from freehold import paths
from freehold.controller import playbooks
from freehold.controller.hints import hint
from freehold.controller.progress import console, notes, phase
from freehold.errors import FAILED, UserError
from freehold.operations.backup import recovery_sheet, service_volumes
from freehold.operations.backup.backup_protection import Protection, State
from freehold.operations.backup.recovery_sheet import Sheet

PROGRAM = "/usr/local/sbin/freehold-backup"


class Backups:
    """The backups of an inventory."""

    def __init__(self, inventory: str) -> None:
        self.inventory = inventory
        self.variables = playbooks.first(inventory, "postgres[0]", "groups", *recovery_sheet.VARIABLES)
        self.hosts: list[str] = self.variables["topology_backup_hosts"]
        self.with_registries = sorted({*self.hosts, *self.variables["groups"].get("registry", [])})
        self.state = Path(os.path.normpath(self.variables["topology_state_dir"]))
        if not self.hosts:
            raise UserError(f"Backups: {recovery_sheet.OFF}")

    def ask(self, hosts: Iterable[str], *words: str) -> tuple[dict[str, Any], list[str]]:
        """Return what the program answered on each host, and the errors of the other hosts."""
        said = playbooks.ask(self.inventory, ",".join(hosts), "ansible.builtin.command", shlex.join([PROGRAM, *words]))
        for answer in said.values():
            if answer.get("rc") == errno.ENOENT and not answer.get("stderr"):
                answer["msg"] = f"backups are not installed. Run {hint('converge', inventory=self.inventory)}"
        answers = {host: json.loads(answer["stdout"]) for host, answer in said.items() if answer.get("rc") == 0}
        errors = [
            f"{host}: {said[host].get('stderr') or said[host].get('msg')}" for host in said if host not in answers
        ]
        return answers, errors

    def protection(self) -> Protection:
        """Return whether the off-site storage keeps what a host deletes. The first host that answers tests it."""
        if not self.variables["backup_offsite"]:
            return Protection(State.UNPROTECTED, "there is no off-site storage")
        for host in self.hosts:
            if found := self.ask([host], "protection")[0].get(host):
                return Protection(State(found["state"]), found["reason"])
        return Protection(State.UNKNOWN, f"no host could test it. Run {hint('converge', inventory=self.inventory)}")


def make(inventory: str, *, test: bool) -> None:
    """Back up everything now; raise UserError with each part that failed."""
    backups = Backups(inventory)
    playbooks.play(inventory, "backup")
    with phase("upload"):
        # First, because their buckets go to the off-site storage.
        volumes = service_volumes.back_up(inventory)
        answers, errors = backups.ask(backups.with_registries, "back-up")
    errors += _report(volumes)
    if not any("database buckets" in results for results in answers.values()):
        errors.append("PostgreSQL has no primary that could be backed up.")
    errors += _report(answers)
    if test and not errors:
        with phase("restore test"):
            errors = _test(backups)
    if errors:
        raise UserError("\n".join(errors))
    if backups.variables["backup_offsite"]:
        print(backups.protection())
    gap = recovery_sheet.gap(backups.variables)
    print(f"Backups are {gap or 'complete.'}")
    if gap == recovery_sheet.UNCONFIRMED:
        write_sheet(backups)


def _report(answers: dict[str, dict[str, str]]) -> list[str]:
    """Print what has worked, and return the errors of the rest."""
    errors = []
    for host, results in answers.items():
        for key, error in results.items():
            part, place = key.split()
            if error:
                errors.append(f"{host}: {part} ({place}) failed: {error}")
            else:
                print(f"{host}: {part} ({place}) is done")
    return errors


def _test(backups: Backups) -> list[str]:
    """Test a restore on the first host where it works. Return the errors if there is none."""
    errors = []
    for host in backups.hosts:
        answers, failed = backups.ask([host], "test")
        if not (failed := failed + _report(answers)):
            return []
        errors += failed
    return errors


def write_sheet(backups: Backups) -> None:
    """Write the recovery sheet, and explain how to confirm it."""
    if not backups.variables["backup_offsite"]:
        raise UserError("There is no recovery sheet without off-site storage. See docs/how-to/backups.md.")
    file = Sheet.of(backups.inventory, backups.variables).write(backups.state)
    print(f"Copy {paths.short(file)} to a safe place outside of this machine and the servers.")
    print(f"Then run, with the code in its last line: {hint('backup', confirm='CODE', inventory=backups.inventory)}")


def confirm(inventory: str, code: str) -> None:
    """Record that the user has the recovery sheet."""
    backups = Backups(inventory)
    Sheet.of(inventory, backups.variables).confirm(backups.state, code)
    print("The recovery sheet is confirmed, and its file on this machine is deleted.")


def show(inventory: str, *, as_json: bool) -> int:
    """Print the backups of each place, and return the exit status."""
    backups = Backups(inventory)
    answers, errors = backups.ask(backups.with_registries, "list")
    places: dict[str, dict[str, Any]] = {}
    for answer in answers.values():
        places |= {name: one for name, one in answer["places"].items() if name not in places or places[name]["error"]}
    if not places:
        raise UserError("\n".join(errors))
    for name, place in places.items():
        done = sorted((key.split(), moment) for answer in answers.values() for key, moment in answer["done"].items())
        place["parts"] = {
            part: moment for (part, at), moment in done if at == name and part not in ("database", "test")
        }
    folders = {host: answer["folders"] for host, answer in answers.items() if answer["folders"]}
    # A host that has not been converged since an upgrade lists none.
    databases = {one["name"]: one["bytes"] for answer in answers.values() for one in answer.get("databases", [])}
    gap, protection = recovery_sheet.gap(backups.variables), backups.protection()
    if as_json:
        shown = {"complete": not gap, "protection": asdict(protection), "places": places, "folders": folders}
        print(json.dumps(shown | {"databases": databases}, indent=2))
    else:
        console.print(_table(places))
        for host, found in folders.items():
            print(f"Restores and upgrades have left on {host}: {', '.join(found)}")
        for name, size in databases.items():
            print(f"A restore has left the database {name} ({decimal(size)})")
        if backups.variables["backup_offsite"]:
            print(protection)
        if gap:
            print(f"Backups are {gap}")
    problems = [
        f"{name}: {place['error'] or 'no backup yet'}" for name, place in places.items() if not place["backups"]
    ]
    for line in (*errors, *problems):
        notes.print(line)
    return FAILED if problems else 0


def local(moment: float) -> str:
    """Return a time on this machine's clock, with its zone."""
    return datetime.fromtimestamp(int(moment), UTC).astimezone().isoformat(" ")


def _age(moment: float) -> str:
    minutes = max(time.time() - moment, 0) / 60
    if not moment:
        return "never"
    return f"{minutes:.0f} min ago" if minutes < 120 else f"{minutes / 60:.0f} h ago"


def _table(places: dict[str, dict[str, Any]]) -> Table:
    columns = []
    for place in places.values():
        column = {}
        if backups := place["backups"]:
            full = sum(backup["type"] == "full" for backup in backups)
            column = {
                "earliest time": local(backups[0]["time"]),
                "backups": f"{full} full, {len(backups) - full} incremental",
                "stored, without WAL": decimal(sum(backup["stored_bytes"] for backup in backups)),
                "size of the database": decimal(backups[-1]["database_bytes"]),
                "last backup: database": _age(backups[-1]["time"]),
            }
        column |= {f"last backup: {part}": _age(moment) for part, moment in place["parts"].items()}
        columns.append(column | {"last tested restore": _age(place["tested"])})
    table = Table("place", *places, box=None, pad_edge=False, header_style="")
    for row in dict.fromkeys(row for column in reversed(columns) for row in column):
        table.add_row(row, *(column.get(row, "-") for column in columns))
    return table
