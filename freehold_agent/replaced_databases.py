"""Databases that `freehold restore --service` has replaced: their names, and the clients that they had."""

from __future__ import annotations

import csv
import io
import os
import time

from .processes import run

# What follows the name of the service's database. No need has such a name, and the longest one leaves room for it.
SUFFIX = "_until_[0-9]{8}_[0-9]{6}"


def name_for(database: str) -> str:
    """Return the name under which a database is kept if it is replaced now."""
    return database + time.strftime("_until_%Y%m%d_%H%M%S", time.gmtime())


def close_clients(pooler_port: int, database: str) -> None:
    """Close PgBouncer's clients of a database. Drivers remember the numbers of types, and a restore changes them."""

    def ask(statements: str) -> str:
        place = ("--host=/run/pgbouncer", f"--port={pooler_port}", "--username=pgbouncer", "pgbouncer")
        user = None if os.geteuid() else "postgres"
        # A PgBouncer that does not run has no clients.
        return run("psql", "--no-psqlrc", "--csv", "--quiet", *place, stdin=statements, check=False, cwd="/", user=user)

    # Clients use the name of the need, which can differ.
    listed = csv.DictReader(io.StringIO(ask("SHOW DATABASES;")))
    names = {database} | {one["name"] for one in listed if one["database"] == database}
    clients = csv.DictReader(io.StringIO(ask("SHOW CLIENTS;")))
    # Unlike KILL, KILL_CLIENT pauses nothing, so this program may end at any time.
    ask("".join(f"KILL_CLIENT {int(one['id'])};\n" for one in clients if one["database"] in names))
