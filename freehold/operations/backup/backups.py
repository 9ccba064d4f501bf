"""`backup` and `backups`: make backups, test them, and list them."""

import json
import time
from collections.abc import Iterable
from dataclasses import asdict
from datetime import UTC, datetime
from typing import Any

from rich.filesize import decimal
from rich.table import Table

from freehold.connect import playbooks, ssh
from freehold.errors import FAILED, UserError
from freehold.inventory import inventory_cache, resolved
from freehold.inventory.inventory_cache import Part, Variables
from freehold.operations.backup import recovery_sheet, service_volumes
from freehold.operations.backup.backup_protection import Protection, State
from freehold.operations.backup.recovery_sheet import Sheet
from freehold.terminal.hints import hint
from freehold.terminal.progress import console, notes, phase

PROGRAM = "/usr/local/sbin/freehold-backup"
NOT_INSTALLED = 127
# These commands end quickly, so they use the shared connection.
QUICK = ("list", "protection")


def _settings(hosts: Variables) -> dict[str, Any]:
    found = next((one for one in hosts.values() if "postgres" in one["group_names"]), None)
    if found is None:
        raise playbooks.NoHostError("The inventory has no host postgres.")
    return {
        "hosts": found["topology_backup_hosts"],
        "has_offsite": bool(found["backup_offsite"]),
        "has_sftp": Sheet.of("", found).has_sftp,
        "gap": recovery_sheet.gap(found),
    }


SETTINGS = Part("backups", ("group_names", *recovery_sheet.VARIABLES), _settings)


class Backups:
    """The backups of an inventory. `gap` is why they would not survive the loss of all hosts, or an empty text."""

    def __init__(self, inventory: str) -> None:
        settings, platform = inventory_cache.read(inventory, SETTINGS, resolved.PLATFORM)
        self.inventory, self._platform = inventory, resolved.Platform.of(platform)
        self.hosts: list[str] = settings["hosts"]
        self.has_offsite: bool = settings["has_offsite"]
        self.has_sftp: bool = settings["has_sftp"]
        self.gap: str = settings["gap"]
        self.with_registries = sorted({*self.hosts, *self._platform.group("registry")})
        self.state = self._platform.state
        if not self.hosts:
            raise UserError(f"Backups: {recovery_sheet.OFF}")

    def sheet(self) -> Sheet:
        """Return the recovery sheet. It has secrets, so this runs a playbook."""
        return Sheet.of(self.inventory, playbooks.first(self.inventory, "postgres[0]", *recovery_sheet.VARIABLES))

    def ask(self, hosts: Iterable[str], *words: str) -> tuple[dict[str, Any], list[str]]:
        """Return what the program answered on each host, and the errors of the other hosts."""
        log_ins = self._platform.log_ins() if words[0] in QUICK else self._platform.own_log_ins()
        remote = f"test -e {PROGRAM} || exit {NOT_INSTALLED}; {ssh.as_root(PROGRAM, *words)}"
        answers, errors = {}, []
        for host, done in ssh.ask_all({host: log_ins[host] for host in hosts}, remote).items():
            if not done.returncode:
                # The login's shell may print a greeting first.
                answers[host] = json.loads(done.stdout.splitlines()[-1])
            elif done.returncode == NOT_INSTALLED:
                errors.append(f"{host}: backups are not installed. Run {hint('converge', inventory=self.inventory)}")
            else:
                errors.append(f"{host}: {done.stderr.strip() or ssh.last_words(done)}")
        return answers, errors

    def protection(self) -> Protection:
        """Return whether the off-site storage keeps what a host deletes. The first host that answers tests it."""
        if not self.has_offsite:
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
    if backups.has_offsite:
        print(backups.protection())
    print(f"Backups are {backups.gap or 'complete.'}")
    if backups.gap == recovery_sheet.UNCONFIRMED:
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
    if not backups.has_offsite:
        raise UserError("There is no recovery sheet without off-site storage. See docs/operate/backups.md.")
    backups.sheet().hand_over(backups.state)


def confirm(inventory: str, code: str) -> None:
    """Record that the user has the recovery sheet."""
    backups = Backups(inventory)
    backups.sheet().confirm(backups.state, code)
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
    gap, protection = backups.gap, backups.protection()
    if as_json:
        shown = {"complete": not gap, "protection": asdict(protection), "places": places, "folders": folders}
        print(json.dumps(shown | {"databases": databases}, indent=2))
    else:
        console.print(_table(places))
        for host, found in folders.items():
            print(f"Restores and upgrades have left on {host}: {', '.join(found)}")
        for name, size in databases.items():
            print(f"A restore has left the database {name} ({decimal(size)})")
        if backups.has_offsite:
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
