"""`psql` and `import`: work in the database of a service, as its owner, on the host of the primary."""

import codecs
import gzip
import itertools
import re
import shlex
import subprocess
import sys
import tempfile
import zlib
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from freehold.connect import ssh
from freehold.errors import UserError, WrongValueError
from freehold.inventory import resolved, vault_secrets
from freehold.inventory.inventory_cache import Part, Variables, first_with, on_first
from freehold.model import passwords

USERS = (
    "topology_needs.database_users"
    " | freehold.platform.needs_users('postgres', needs_secret | default(''), topology_rotation)"
)
# On the primary, stores the password and prints where. In a command line, other users of the host could read it.
LEAVE_LOGIN = """
set -e
cd /
test "$(runuser -u postgres -- psql -XAtc 'SELECT pg_is_in_recovery()' </dev/null)" = f
file=$(mktemp /run/freehold-psql.XXXXXX)
cat >"$file"
echo "$file"
"""
# A dump can contain commands for the shell. So the client gets a user of its own, no network, and no socket except
# PostgreSQL's. What it starts ends with it.
RUN_CLIENT = """
trap 'rm "$0"' EXIT
trap exit HUP INT TERM
systemd-run --quiet --collect --wait --pty --pipe --expand-environment=no \\
  --property=EnvironmentFile="$0" --property=DynamicUser=yes --property=PrivateNetwork=yes \\
  --property=PrivateDevices=yes --property=ProtectProc=invisible --property=ProtectHome=yes \\
  --property='TemporaryFileSystem=/run:ro /var:ro' --property=BindReadOnlyPaths=/run/postgresql \\
  --setenv=PGHOST=/run/postgresql --setenv=PGCLIENTENCODING=UTF8 --setenv=PSQL_HISTORY=/dev/null --setenv=HOME=/tmp \\
  "$@"
"""
GZIP, CUSTOM_FORMAT = b"\x1f\x8b", b"PGDMP"
CHUNK_BYTES = 1 << 20
# pg_dump writes this comment near the start and the end of its SQL.
HEADER, MARK_BYTES = b"-- PostgreSQL database dump", 4096
# The last output of psql, unless it has taken the end of its input for data.
COMMITTED = b"\nCOMMIT\n"


def _databases(hosts: Variables) -> dict[str, list[str]]:
    """Return the name and the owner of the database of each service."""
    needs = first_with(hosts, "resolved_needs", "postgres")["resolved_needs"]
    users = needs["used_by"]["postgres"]
    return {service: [one["name"], one["owner"]] for one in needs["databases"] for service in users[one["need"]]}


def _evaluated_passwords(hosts: Variables) -> dict[str, str]:
    logins = {
        one["name"]: one["password"] for one in first_with(hosts, "resolved_needs", "postgres")["resolved_logins"]
    }
    return {owner: logins[owner] for _, owner in _databases(hosts).values()}


def _passwords(databases: Mapping[str, list[str]], vault: Mapping[str, Any]) -> dict[str, str]:
    owners = {owner: {"name": owner} for _, owner in databases.values()}
    secret, rotation = vault.get(passwords.SECRET), vault.get("topology_rotation") or {}
    logins = passwords.needs_users(owners.values(), "postgres", secret, rotation)
    return {one["name"]: one["password"] for one in logins if one["name"] in owners}


DATABASES = Part(
    "databases",
    ("resolved_needs", "resolved_logins"),
    _databases,
    given={"resolved_needs": on_first("postgres", "topology_needs"), "resolved_logins": on_first("postgres", USERS)},
    has_services=True,
)


@dataclass(frozen=True)
class Database:
    """The database of a service, and its owner's login."""

    log_ins: dict[str, list[str]]
    name: str
    owner: str
    password: str

    @classmethod
    def of(cls, inventory: str, service: str) -> Database:
        """Return the database that a service needs."""
        databases, of_owners = vault_secrets.read(inventory, DATABASES, _evaluated_passwords, _passwords)
        if service not in databases:
            known = ", ".join(sorted(databases)) or "there is none"
            raise WrongValueError("service", f"must have `needs.postgres`: {known} (it is {service})")
        name, owner = databases[service]
        return cls(resolved.platform(inventory).own_log_ins("postgres"), name, owner, of_owners[owner])

    def command(self, program: str, *arguments: str, terminal: bool = False) -> list[str]:
        """Return a command that runs one of PostgreSQL's clients. It works once."""
        variable = 'PGPASSWORD="{}"\n'.format(re.sub(r'["\\]', r"\\\g<0>", self.password))
        for log_in in self.log_ins.values():
            left = ssh.ask(ssh.shared(log_in), shlex.join(["sudo", "sh", "-c", LEAVE_LOGIN]), variable)
            if not left.returncode:
                client = [program, f"--username={self.owner}", f"--dbname={self.name}", *arguments]
                remote = shlex.join(["sudo", "sh", "-c", RUN_CLIENT, left.stdout.split()[-1], *client])
                return ssh.command(log_in, remote, *["-t"] * terminal)
        raise ssh.no_answer("No host answers as the PostgreSQL primary.")


def psql(inventory: str, service: str) -> int:
    """Run psql, and return its exit status."""
    is_person = sys.stdin.isatty()
    options = [] if is_person else ["--set=ON_ERROR_STOP=1"]
    command = Database.of(inventory, service).command("psql", *options, terminal=is_person)
    return subprocess.run(command, check=False).returncode


def _chunks(file: Path) -> Iterator[bytes]:
    """Yield the content of a file that may be compressed with gzip."""
    try:
        with file.open("rb") as plain:
            is_compressed = plain.peek(len(GZIP)).startswith(GZIP)
            with gzip.GzipFile(fileobj=plain) if is_compressed else plain as dump:
                yield from iter(lambda: dump.read(CHUNK_BYTES), b"")
    except (OSError, EOFError, zlib.error) as error:
        raise UserError(f"{file} cannot be read: {error}. Nothing was imported.") from error


def _transaction(file: Path, first: bytes, rest: Iterator[bytes]) -> Iterator[bytes]:
    """Yield SQL in a transaction. With --single-transaction, psql would also commit if its input ends halfway."""
    yield b"BEGIN; " + first.removeprefix(codecs.BOM_UTF8)
    end = first
    for chunk in rest:
        yield chunk
        end = end[-MARK_BYTES:] + chunk
    if HEADER in first[:MARK_BYTES] and HEADER + b" complete" not in end[-MARK_BYTES:]:
        raise UserError(f"{file} is cut off: the last lines of pg_dump are missing. Nothing was imported.")
    yield b"\nCOMMIT;\n"


def load(inventory: str, service: str, file: Path) -> None:
    """Run a dump in one transaction. It can be SQL or in pg_dump's custom format, and compressed with gzip."""
    chunks = _chunks(file)
    first = next(chunks, b"")
    if not first or first.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        raise UserError(f"{file} is {'in UTF-16' if first else 'empty'}. Write it with `pg_dump --file`.")
    content: Iterator[bytes]
    if first.startswith(CUSTOM_FORMAT):
        client = ["pg_restore", "--single-transaction", "--no-owner", "--no-acl", "--no-comments"]
        content, sign = itertools.chain([first], chunks), b""
    else:
        client = ["psql", "--set=ON_ERROR_STOP=1", "--file=-"]
        content, sign = _transaction(file, first, chunks), COMMITTED
    database = Database.of(inventory, service)
    with tempfile.TemporaryFile() as printed:
        with subprocess.Popen(database.command(*client), stdin=subprocess.PIPE, stdout=printed, bufsize=0) as running:
            assert running.stdin
            with suppress(BrokenPipeError):  # the client has printed why it ended
                running.stdin.writelines(content)
        printed.seek(0)
        if running.returncode or not printed.read().endswith(sign):
            raise UserError(f"The import of {file} failed. See docs/deploy/stores.md#move-a-database-in.")
    print(f"{file} is imported into the database {database.name}.")
