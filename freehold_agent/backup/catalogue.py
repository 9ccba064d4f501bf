"""The superuser's statements about the database of a service, on the primary or in a restored copy."""

from __future__ import annotations

import json
from dataclasses import dataclass
from typing import Any

from .host import sql


@dataclass(frozen=True)
class Database:
    """An entry of `topology_needs.databases`."""

    name: str
    owner: str
    users: list[str]
    extensions: list[str]

    @property
    def unfinished(self) -> str:
        """The name of the database that a restore fills, and of the role that does it."""
        return f"{self.name}_restoring"

    @property
    def roles(self) -> list[str]:
        """The roles of the service."""
        return [self.owner, *self.users]


def quoted(name: str) -> str:
    """Return a name for a statement."""
    return '"{}"'.format(name.replace('"', '""'))


def text(value: str) -> str:
    """Return a constant for a statement."""
    return "'{}'".format(value.replace("'", "''"))


def texts(values: list[str]) -> str:
    """Return a constant array for a statement."""
    return f"ARRAY[{', '.join(map(text, values))}]::text[]"


def rows(query: str, port: int = 0, database: str = "postgres") -> list[dict[str, Any]]:
    """Return the rows of a query."""
    return list(json.loads(sql(f"SELECT coalesce(json_agg(found), '[]') FROM ({query}) AS found", port, database)))


def roles() -> set[str]:
    """Return the names of the primary's roles."""
    return {one["rolname"] for one in rows("SELECT rolname FROM pg_roles")}


def described(name: str, port: int = 0) -> dict[str, Any]:
    """Return what a dump of a database lacks, and its `bytes`. It is empty if the database does not exist."""
    query = f"""
        SELECT oid, pg_database_size(oid) AS bytes, datconnlimit AS connections,
          shobj_description(oid, 'pg_database') AS comment,
          format('ENCODING %L LC_COLLATE %L LC_CTYPE %L LOCALE_PROVIDER ', pg_encoding_to_char(encoding), datcollate,
                 datctype) || CASE datlocprovider WHEN 'b' THEN format('builtin BUILTIN_LOCALE %L', datlocale)
                              WHEN 'i' THEN format('icu ICU_LOCALE %L', datlocale) ELSE 'libc' END AS locale,
          ARRAY(SELECT json_build_array(pg_get_userbyid(nullif(grantee, 0)), privilege_type, is_grantable)
                FROM aclexplode(coalesce(datacl, acldefault('d', datdba)))) AS grants,
          ARRAY(SELECT json_build_array(pg_get_userbyid(nullif(setrole, 0)), setconfig)
                FROM pg_db_role_setting WHERE setdatabase = d.oid) AS settings
        FROM pg_database d WHERE datname = {text(name)} AND datconnlimit <> -2
    """  # -2 marks one whose DROP was interrupted
    return next(iter(rows(query, port)), {})


def closing(name: str) -> str:
    """Return the statements that put a database out of the reach of its service, which could change or drop it."""
    return f"""
        ALTER DATABASE {quoted(name)} OWNER TO postgres;
        ALTER DATABASE {quoted(name)} ALLOW_CONNECTIONS false IS_TEMPLATE false;
    """


def drop(name: str) -> None:
    """Delete a database if it exists. Its owner can make it a template, which cannot be dropped."""
    sql(f"""
        SELECT format('ALTER DATABASE %I IS_TEMPLATE false', datname) FROM pg_database
        WHERE datname = {text(name)} AND datistemplate \\gexec
        DROP DATABASE IF EXISTS {quoted(name)} WITH (FORCE)
    """)
