"""Database migrations: SQL files, applied in order and in one transaction. There is no way back."""

import hashlib
import re
import time
from pathlib import Path
from typing import NamedTuple

import psycopg

from orders.operations.errors import CommandError
from orders.settings import Settings

FOLDER = Path(__file__).parents[3] / "migrations"
OWNER = "orders_owner"

_LOCK = 0x6F7264657273  # "orders". A transaction-level lock, because a pooler shares its sessions
_WAIT_SECONDS = 60.0
_JOURNAL = """
CREATE TABLE IF NOT EXISTS schema_migration (
    version    integer     PRIMARY KEY,
    checksum   text        NOT NULL,
    applied_at timestamptz NOT NULL DEFAULT now()
)
"""


class MigrationError(CommandError):
    """The files do not match the migrations that were applied."""


class Migration(NamedTuple):
    """One migration file."""

    version: int
    path: Path

    @property
    def checksum(self) -> str:
        """SHA-256 of the file."""
        return hashlib.sha256(self.path.read_bytes()).hexdigest()


def load(folder: Path = FOLDER) -> list[Migration]:
    """Return the migrations of a folder, in order.

    Raises:
        MigrationError: a file name is not NNNN_words.sql, or two files have the same number.
    """
    found = []
    for path in sorted(folder.glob("*.sql")):
        match = re.fullmatch(r"(\d{4})_[a-z0-9_]+\.sql", path.name)
        if not match:
            raise MigrationError(f"{path.name}: migrations must be named NNNN_words.sql.")
        found.append(Migration(int(match[1]), path))
    versions = [migration.version for migration in found]
    if not found or len(set(versions)) < len(versions):
        raise MigrationError(f"{folder} has no migrations, or two with the same number: {versions}.")
    return found


def apply(connection: psycopg.Connection, migrations: list[Migration]) -> list[str]:
    """Apply the missing migrations, and return the names of their files. A second process waits for the first.

    Raises:
        MigrationError: a file was changed after it was applied.
    """
    with connection.transaction():
        connection.execute("SELECT pg_advisory_xact_lock(%s)", (_LOCK,))
        # The service is in use. Fail and let the operator try again, instead of blocking all queries behind a lock.
        connection.execute("SET LOCAL lock_timeout = '3s'")
        connection.execute("SET LOCAL client_min_messages = warning")
        connection.execute(_JOURNAL)
        applied: dict[int, str] = dict(connection.execute("SELECT version, checksum FROM schema_migration").fetchall())
        names = []
        for migration in migrations:
            if migration.version in applied:
                if applied[migration.version] != migration.checksum:
                    raise MigrationError(
                        f"{migration.path.name} was changed after it was applied. Undo that, and write a new migration."
                    )
                continue
            connection.execute(migration.path.read_bytes())
            connection.execute(
                "INSERT INTO schema_migration (version, checksum) VALUES (%s, %s)",
                (migration.version, migration.checksum),
            )
            names.append(migration.path.name)
    return names


def connect_as_owner(settings: Settings) -> psycopg.Connection:
    """Connect as the owner of the schema. Wait up to a minute for the database.

    Raises:
        psycopg.OperationalError: the database is unavailable, or refuses the login.
    """
    conninfo = settings.conninfo(settings.database_url, user=OWNER, secret="orders_owner_database_password")  # noqa: S106
    until = time.monotonic() + _WAIT_SECONDS
    while True:
        try:
            return psycopg.connect(conninfo, autocommit=True, prepare_threshold=None)
        except psycopg.OperationalError as error:
            if time.monotonic() > until or "authentication failed" in str(error):
                raise
            time.sleep(0.5)


def migrate(settings: Settings) -> list[str]:
    """Apply all missing migrations, and return the names of their files.

    Raises:
        MigrationError: the files do not match the migrations that were applied.
        psycopg.OperationalError: the database did not respond for a minute, or a lock was not available in time.
    """
    migrations = load()
    with connect_as_owner(settings) as connection:
        return apply(connection, migrations)
