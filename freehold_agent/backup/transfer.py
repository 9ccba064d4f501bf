"""Bring one database from a restored copy to the primary, under another name.

Loading a dump runs the owner's code, for example in checks and indexes. So the superuser works in the new database only
while that has none: it creates the schemas and extensions. A role with the rights of the service loads all the rest.
"""

from __future__ import annotations

import secrets
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, NamedTuple

from . import catalogue
from .catalogue import Database, quoted, rows, text, texts
from .host import BackupError, run, settings, sql

# The role patroni installs it in each database.
STATISTICS = "pg_stat_statements"
# Objects that the service's roles cannot give to their owners, with what ALTER calls them. Indexes, row types and the
# sequences of columns follow their tables. The superuser creates a schema that has only extensions.
FOREIGN = """
    WITH object (class, id, owner, schema) AS (
      SELECT tableoid, oid, relowner, relnamespace FROM pg_class WHERE relkind NOT IN ('i', 'I', 't')
      UNION ALL SELECT tableoid, oid, proowner, pronamespace FROM pg_proc
      UNION ALL SELECT tableoid, oid, typowner, typnamespace FROM pg_type
      UNION ALL SELECT tableoid, oid, oprowner, oprnamespace FROM pg_operator
      UNION ALL SELECT tableoid, oid, collowner, collnamespace FROM pg_collation
      UNION ALL SELECT tableoid, oid, stxowner, stxnamespace FROM pg_statistic_ext
      UNION ALL SELECT tableoid, oid, cfgowner, cfgnamespace FROM pg_ts_config
      UNION ALL SELECT tableoid, oid, dictowner, dictnamespace FROM pg_ts_dict
      UNION ALL SELECT tableoid, oid, pubowner, NULL FROM pg_publication
    ), dumped AS (
      SELECT * FROM object WHERE id >= 16384 AND NOT EXISTS (
        SELECT FROM pg_depend WHERE (classid, objid, objsubid) = (class, id, 0) AND (deptype IN ('e', 'i')
          OR deptype = 'a' AND id IN (SELECT seqrelid FROM pg_sequence) AND class = 'pg_class'::regclass))
        AND coalesce(schema::regnamespace::text !~ '^pg_(toast_)?temp_', true)
      UNION ALL SELECT 'pg_largeobject'::regclass, oid, lomowner, NULL FROM pg_largeobject_metadata
    ), all_dumped AS (
      TABLE dumped
      UNION ALL SELECT tableoid, oid, nspowner, NULL FROM pg_namespace
      WHERE oid IN (SELECT schema FROM dumped) AND nspname NOT IN ('pg_catalog', 'information_schema')
    )
    SELECT replace(type, 'statistics object', 'statistics') || ' ' || identity AS name
    FROM all_dumped, pg_identify_object(class, id, 0)
    WHERE pg_get_userbyid(owner) NOT IN ({owner}, 'pg_database_owner')
      AND (pg_get_userbyid(owner) <> ALL({roles}) OR NOT has_schema_privilege(owner, all_dumped.schema, 'CREATE'))
"""


class Entry(NamedTuple):
    """A part of a dump. The owner is empty for an object that has none."""

    number: str
    oid: str
    what: str
    owner: str


@dataclass
class Transfer:
    """The way of a database through a dump in `folder`."""

    database: Database
    folder: Path
    earlier: dict[str, Any]
    """The database in the copy, as `catalogue.described` returns it."""
    _extensions: dict[str, dict[str, str]] = field(default_factory=dict, init=False)

    def dump(self, port: int) -> list[str]:
        """Write the dump from a copy, which this changes. Return what will differ from the copy."""
        name = self.database.name
        # The owner's settings would apply to the superuser's sessions.
        sql(f"DELETE FROM pg_db_role_setting; ALTER DATABASE {quoted(name)} ALLOW_CONNECTIONS true", port)
        notes = self._hand_over(port)
        query = (
            "SELECT e.oid, extname AS name, nspname AS schema, pg_get_userbyid(extowner) AS owner "
            "FROM pg_extension e JOIN pg_namespace n ON n.oid = extnamespace"
        )
        self._extensions = {one["oid"]: one for one in rows(query, port, name)}
        run("install", "--directory", "--mode=0700", self.folder, as_postgres=True)
        options = (f"--port={port}", "--format=custom", "--compress=zstd:1", "--no-sync", f"--file={self.folder}/dump")
        run("pg_dump", *options, as_postgres=True, env={"PGDATABASE": name})
        return notes

    def _hand_over(self, port: int) -> list[str]:
        """Give the owner what other roles own, and forget the rights of roles that the primary no longer has."""
        name, owner = self.database.name, self.database.owner
        query = FOREIGN.format(owner=text(owner), roles=texts(self.database.roles))
        foreign = sorted(one["name"] for one in rows(query, port, name))
        statements = [f"ALTER {one} OWNER TO {quoted(owner)};" for one in foreign]
        query = f"""
            SELECT DISTINCT pg_get_userbyid(refobjid) AS name FROM pg_shdepend
            WHERE dbid = {self.earlier["oid"]} AND refclassid = 'pg_authid'::regclass
        """
        gone = sorted({one["name"] for one in rows(query, port)} - catalogue.roles())
        statements += [f"REASSIGN OWNED BY {one} TO {quoted(owner)}; DROP OWNED BY {one};" for one in map(quoted, gone)]
        sql("\n".join(statements), port, name)
        shown = ", ".join(foreign[:10] + [f"and {len(foreign) - 10} more"] * (len(foreign) > 10))
        notes = [f"These had another owner, and now belong to {owner}: {shown}."] * bool(foreign)
        return notes + [f"The role {one} no longer exists, so its rights are left out." for one in gone]

    def load(self) -> None:
        """Create the new database, fill it, and close it."""
        new, owner = quoted(self.database.unfinished), quoted(self.database.owner)
        # With this limit, only the superuser can connect.
        sql(f"CREATE DATABASE {new} TEMPLATE template0 CONNECTION LIMIT 0 {self.earlier['locale']}")
        run("pg_restore", "--list", f"--file={self.folder}/contents", self.folder / "dump", as_postgres=True)
        lines = (self.folder / "contents").read_text("utf-8", "replace").split("\n")
        rest = self._prepare([_entry(line) for line in lines if line and not line.startswith(";")])
        password = secrets.token_hex(20)
        sql(f"""
            SET log_min_error_statement = panic; SET log_min_duration_statement = -1; SET log_statement = none;
            CREATE ROLE {new} LOGIN PASSWORD '{password}' IN ROLE {", ".join(map(quoted, self.database.roles))};
            REVOKE ALL ON DATABASE {new} FROM PUBLIC;
            ALTER DATABASE {new} OWNER TO {owner};
            ALTER DATABASE {new} CONNECTION LIMIT -1;
        """)
        login = {"PGUSER": self.database.unfinished, "PGPASSWORD": password}
        self._restore(rest, login)
        # Without statistics, the first queries of the service could take minutes.
        analyze = ("--no-psqlrc", f"--port={settings()['port']}", "--command=ANALYZE")
        run("psql", *analyze, as_postgres=True, env=login | {"PGDATABASE": self.database.unfinished})
        sql(f"BEGIN; {self._properties()} {catalogue.closing(self.database.unfinished)} COMMIT")
        drop_role(self.database)

    def _prepare(self, entries: list[Entry]) -> list[Entry]:
        """Do the superuser's part, and return the other entries."""
        schemas, extensions, additions, rest = [], [], [], []
        for entry in entries:
            what, is_foreign = entry.what, entry.owner not in ("", *self.database.roles)
            if what.startswith("SCHEMA - "):
                schemas.append(entry)
            elif what.startswith("EXTENSION - "):
                extensions.append(self._extensions[entry.oid])
            elif what.startswith(("ACL - SCHEMA ", "COMMENT - EXTENSION ")) or (
                # After `_hand_over`, these are about schemas and the parts of extensions.
                is_foreign and what.startswith(("ACL ", "DEFAULT ACL ", "COMMENT ", "TABLE DATA ", "SEQUENCE SET "))
            ):
                additions.append(entry)
            else:
                rest.append(entry)
        self._restore(schemas, {})
        new, statements = quoted(self.database.unfinished), []
        for one in extensions:
            # A migration can only update or drop an extension that its role has created.
            role = quoted(one["owner"] if one["owner"] in self.database.roles else "postgres")
            statements.append(f"""
                GRANT CREATE ON DATABASE {new} TO {role}; SET ROLE {role};
                CREATE EXTENSION IF NOT EXISTS {quoted(one["name"])} SCHEMA {quoted(one["schema"])}; RESET ROLE;
            """)
        statements += [
            f"CREATE EXTENSION IF NOT EXISTS {quoted(name)} SCHEMA public CASCADE;"
            for name in (STATISTICS, *self.database.extensions)
        ]
        # postgis_tiger_geocoder needs this path.
        sql("\n".join(statements), database=self.database.unfinished, search_path="public")
        self._restore(additions, {})
        return rest

    def _restore(self, entries: list[Entry], login: dict[str, str]) -> None:
        """Load these entries of the dump. Unlike psql, pg_restore runs no commands for the shell."""
        if entries:
            chosen = self.folder / "list"
            run("tee", chosen, stdin="".join(f"{entry.number}\n" for entry in entries), as_postgres=True)
            options = (f"--port={settings()['port']}", f"--dbname={self.database.unfinished}", f"--use-list={chosen}")
            try:
                run("pg_restore", *options, "--exit-on-error", self.folder / "dump", as_postgres=True, env=login)
            except BackupError as error:
                raise BackupError(f"The database could not be loaded. {error}") from None

    def _properties(self) -> str:
        """Return the statements for what a dump lacks.

        The settings go back with the tables, because migrations change them. Access stays as it is today.
        """
        name, roles = self.database.unfinished, catalogue.roles()
        new, today = quoted(name), catalogue.described(self.database.name) or self.earlier
        loaded = catalogue.described(name)
        statements = [
            f"REVOKE ALL ON DATABASE {new} FROM {_grantee(role)} CASCADE;" for role, _, _ in loaded["grants"]
        ] + [
            f"GRANT {right} ON DATABASE {new} TO {_grantee(role)}{' WITH GRANT OPTION' * may_grant};"
            for role, right, may_grant in today["grants"]
            if role is None or role in roles
        ]
        # ALTER DATABASE would need other quotes for each kind of setting.
        statements.append(f"DELETE FROM pg_db_role_setting WHERE setdatabase = {loaded['oid']};")
        statements += [
            f"INSERT INTO pg_db_role_setting VALUES "
            f"({loaded['oid']}, {text(quoted(role)) + '::regrole' if role else 0}, {texts(values)});"
            for role, values in self.earlier["settings"]
            if role is None or role in roles
        ]
        statements.append(f"COMMENT ON DATABASE {new} IS {text(self.earlier['comment'] or '')};")
        statements.append(f"ALTER DATABASE {new} CONNECTION LIMIT {today['connections']};")
        return "\n".join(statements)


def _entry(line: str) -> Entry:
    """Parse a line such as `215; 1259 16385 TABLE public notes shop_owner`."""
    number, _, oid, rest = line.split(" ", 3)
    what, _, owner = rest.rpartition(" ")
    return Entry(number, oid, what, owner)


def _grantee(role: str | None) -> str:
    return quoted(role) if role else "PUBLIC"


def drop_role(database: Database) -> None:
    """Delete the role that loads a database."""
    sql(f"""
        SELECT pg_terminate_backend(pid, 5000) FROM pg_stat_activity WHERE usename = {text(database.unfinished)};
        DROP ROLE IF EXISTS {quoted(database.unfinished)}
    """)
