"""`restore --service`: put one service's database back, undo that, and delete the replaced databases."""

import json
import shlex
import subprocess
import tempfile
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from typing import Any

from rich.filesize import decimal

from freehold.connect import playbooks, ssh
from freehold.errors import UserError, WrongValueError
from freehold.operations.backup import recovery_sheet
from freehold.operations.backup.backups import PROGRAM, local
from freehold.operations.backup.restore import confirmed
from freehold.terminal.hints import hint
from freehold.terminal.progress import notes, phase

VARIABLES = ("topology_needs", "topology_backup_hosts", "backup_offsite")
# Prints whether this host is a standby, and its free bytes. It also runs on read replicas, which make no backups.
SURVEY = """
set -e
cd /
ask() { runuser -u postgres -- psql -XAtc "$1" </dev/null; }
echo "$(ask 'SELECT pg_is_in_recovery()')" "$(df --output=avail -B1 "$(ask 'SHOW data_directory')" | tail -1)"
"""
SURVEY_SECONDS = 20
UNCHANGED = "The running database is unchanged."


@dataclass(frozen=True)
class Target:
    """The database of a service, and the primary that has it. `room` has the free bytes of the standbys."""

    inventory: str
    service: str
    entry: dict[str, Any]
    services: list[str]
    host: str
    log_in: list[str]
    room: dict[str, int]

    @classmethod
    def find(cls, inventory: str, service: str, place: str = "") -> Target:
        """Return the database that a service needs; raise UserError if no backup can have it."""
        hosts = playbooks.variables(inventory, "postgres", *VARIABLES, *ssh.VARIABLES)
        found = next(iter(hosts.values()))
        needs = found["topology_needs"]
        name = _database_of(service, needs)
        if not found["topology_backup_hosts"]:
            raise UserError(f"Backups: {recovery_sheet.OFF}")
        if place == "offsite" and not found["backup_offsite"]:
            raise WrongValueError("place", "must be buckets, because backup_offsite is not set")
        log_ins = ssh.log_ins(hosts)
        with ThreadPoolExecutor() as pool:
            said = dict(zip(log_ins, pool.map(_survey, log_ins.values()), strict=True))
        if not (primaries := [host for host, words in said.items() if words[:1] == ["f"]]):
            raise ssh.no_answer("No host answers as the PostgreSQL primary.")
        for host in (host for host, words in said.items() if not words):
            notes.print(f"PostgreSQL on {host} does not answer. It gets the change when it returns.")
        entry = next(one for one in needs["databases"] if one["need"] == name)
        return cls(
            inventory,
            service,
            {key: entry[key] for key in ("name", "owner", "users", "extensions")},
            needs["used_by"]["postgres"][name],
            primaries[0],
            log_ins[primaries[0]],
            {host: int(words[1]) for host, words in said.items() if words[:1] == ["t"]},
        )

    @property
    def name(self) -> str:
        """The name of the database."""
        return str(self.entry["name"])

    @property
    def users(self) -> str:
        """A sentence that names the services which use the database."""
        if others := [one for one in self.services if one != self.service]:
            return f"{self.service} shares it with {', '.join(others)}. This affects all of them."
        return f"Only {self.service} uses it."

    def ask(self, command: str, *options: str, on_step: Callable[[str], None] = notes.print) -> Any:  # noqa: ANN401
        """Return the answer of the backup program on the primary. A load ends when its input does, as after Ctrl-C."""
        words = ["sudo", PROGRAM, f"database-{command}", f"--database={json.dumps(self.entry)}", *options]
        log_in = ssh.with_options(self.log_in, defaults=[ssh.CONNECT_TIMEOUT, "ServerAliveInterval=15"])
        pipe, answer = subprocess.PIPE, ""
        with tempfile.TemporaryFile("w+", errors="replace") as errors:
            with subprocess.Popen(
                ssh.command(log_in, shlex.join(words)), stdin=pipe, stdout=pipe, stderr=errors, text=True
            ) as running:
                assert running.stdout
                for line in running.stdout:
                    if line.startswith(("{", "[", '"', "null")):
                        answer = line
                    else:
                        on_step(line.strip())
            errors.seek(0)
            error = errors.read().strip()
        if "invalid choice" in error or f"{PROGRAM}: command not found" in error:
            error = f"its backup program is missing or older. Run {hint('converge', inventory=self.inventory)}"
        if running.returncode:
            raise UserError(f"{self.host}: {error or 'the connection was lost.'}")
        return json.loads(answer)

    def left(self) -> list[dict[str, Any]]:
        """Return the databases that its restores have left."""
        return [one for one in self.ask("list") if one["of"] == self.name]

    def swap(self, oid: int, result: str) -> None:
        """Let another database take its place, and print how to undo that."""
        try:
            with phase("swap"):
                kept = self.ask("swap", f"--oid={oid}")
        except UserError, KeyboardInterrupt:
            notes.print(
                f"{self.name} is either the previous database or the new one, never a mix. If it was replaced, "
                f"`{hint('backups', inventory=self.inventory)}` lists the previous one with this time in its name."
            )
            raise
        print(f"{result}\nIts connections were closed. Reads from standbys follow within 10 s.")
        if kept:
            removal = hint("restore", service=self.service, remove="old", inventory=self.inventory)
            print(f"The replaced database is kept as {kept}.")
            print(f"To undo this: {hint('restore', service=self.service, undo=kept, inventory=self.inventory)}")
            print(f"To delete what is kept: {removal}")


def _database_of(service: str, needs: dict[str, Any]) -> str:
    names: dict[str, str] = {one: name for name, users in needs["used_by"]["postgres"].items() for one in users}
    if any((way["service"], way["kind"]) == (service, "postgres") for way in needs["external"]):
        raise UserError(
            f"The database of {service} is external (`needs.postgres.from`), so the platform has no backup of it. "
            "Restore it at its provider."
        )
    if service not in names:
        known = ", ".join(sorted(names)) or "there is none"
        raise WrongValueError("service", f"must have `needs.postgres`: {known} (it is {service})")
    return names[service]


def _survey(log_in: list[str]) -> list[str]:
    done = ssh.ask(log_in, shlex.join(["sudo", "sh", "-c", SURVEY]), seconds=SURVEY_SECONDS)
    words = done.stdout.split()[-2:]
    return words if not done.returncode and len(words) == 2 else []


def restore(inventory: str, service: str, to: float, place: str, confirm: str) -> None:
    """Replace the database of a service with that of a time."""
    target = Target.find(inventory, service, place)
    options = (f"--to={to}", f"--room={json.dumps(target.room)}")
    backup = target.ask("check", *options, f"--place={place}")
    plan = f"""The database {target.name} goes back to {local(to)}. {target.users}
1. {target.host} replays a backup of {decimal(backup["bytes"])} ({backup["place"]}), and loads the database next to \
the running one. All services keep running, and Ctrl-C changes nothing.
2. The two swap their names. This ends the connections to {target.name}.
All changes after that time, also those during the restore, are then only in the replaced database. It is kept, so you \
can undo this."""
    confirmed(inventory, confirm, plan)
    try:
        with phase("restore") as current:
            loaded = target.ask("load", *options, f"--place={backup['place']}", on_step=current.announce)
    except UserError, KeyboardInterrupt:
        notes.print(UNCHANGED)
        raise
    for note in loaded["notes"]:
        print("".join(sign if sign.isprintable() else " " for sign in note))  # the service chose the names
    target.swap(loaded["oid"], f"The database {target.name} is as it was at {local(to)}.")
    print("If that is before a migration, deploy the version of that time. Valkeys, queues and files are unchanged.")


def undo(inventory: str, service: str, name: str, confirm: str) -> None:
    """Put back a database that a restore has replaced."""
    target = Target.find(inventory, service)
    kept = {one["name"]: one["oid"] for one in target.left() if one["is_complete"]}
    if name not in kept:
        known = ", ".join(kept) or "there is none"
        raise WrongValueError("undo", f"must be a database that a restore has kept: {known} (it is {name})")
    warning = (
        f"{name} becomes the database {target.name} again. {target.users}\nThis ends the connections to it. The "
        "current database is kept, with all changes since the restore."
    )
    confirmed(inventory, confirm, warning)
    target.swap(kept[name], f"The database {target.name} is the one that was kept as {name}.")


def remove(inventory: str, service: str, confirm: str) -> None:
    """Delete the databases that restores have replaced or not finished."""
    target = Target.find(inventory, service)
    names = ", ".join(f"{one['name']} ({decimal(one['bytes'])})" for one in target.left())
    if names:
        confirmed(inventory, confirm, f"This deletes {names}. The database {target.name} stays as it is.")
    target.ask("remove")  # also the files of a restore that a reboot has ended
    print(f"Deleted {names}." if names else f"No restore has left a database of {service}.")
