"""The need `postgres`."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Annotated, Any, Self
from urllib.parse import quote

import msgspec

from freehold.model import forms, init_scripts
from freehold.model.external import Host, Line, Port, Server, login
from freehold.model.init_scripts import InitScript
from freehold.model.need import (
    AUTHORITY,
    BUNDLE,
    IN_COMMANDS,
    OWN,
    USE,
    Consumer,
    DatabaseAccepted,
    Entry,
    OwnNeed,
    Platform,
    Shared,
)
from freehold.model.passwords import needs_login
from freehold.model.section import Place, plain

OWNER = "_owner"
CONNECTIONS = 10
# A pool of 20 each for a web service, a worker, and the replica that a deploy starts next to them.
TRUSTED_CONNECTIONS = 60
# For migrations and imports.
OWNER_CONNECTIONS = 3
# Extensions that PostgreSQL's own package lacks, with the end of their package's name.
PACKAGES = {"vector": "pgvector"} | dict.fromkeys(
    ("postgis", "postgis_raster", "postgis_sfcgal", "postgis_tiger_geocoder", "postgis_topology"), "postgis-3"
)
_EXTENSIONS = forms.list_of(forms.text("[a-z][a-z0-9_-]{0,62}", ""), "a list of names such as [pg_trgm, vector]")
# The other ends are those of databases that the platform creates for a while.
DATABASE = r"(?!.*(_init|_restoring|_until_[0-9_]+)$)(?!pgbouncer$)[A-Za-z][A-Za-z0-9_-]{0,39}"
_DATABASE = forms.text(DATABASE, "at most 40 letters, digits, _ and -, starting with a letter")
_ZONE = forms.text(r"[A-Za-z][A-Za-z0-9/_+-]{0,63}", "a time zone such as Europe/Berlin")
ISOLATIONS = ("read uncommitted", "read committed", "repeatable read", "serializable")
LOCALES = ("C", "C.UTF-8", "en_US.UTF-8")
# The options that are settings of the database.
SETTINGS = {"time_zone": "TimeZone", "isolation": "default_transaction_isolation"}


class Database(Server, frozen=True):
    """A database outside the platform."""

    pairs = (("owner", "owner_password"),)

    host: Host
    """The server in `DATABASE_URL`."""
    database: Line
    user: Line
    password: Line
    read_host: Host = ""
    """The server in `DATABASE_READ_URL`, by default `host`."""
    owner: Line = ""
    """The user for `pre_deploy`, and for a need with `owner: true`. By default `user`."""
    owner_password: Line = ""
    port: Port = 5432
    sslmode: Annotated[str, forms.choice("verify-full", "verify-ca", "require", "disable")] = "verify-full"
    """Or `verify-ca`, `require`, `disable`. To verify RDS, put the bundle of AWS into `ca`."""

    def address(self) -> tuple[list[str], int]:
        return [self.host, self.read_host or self.host], self.port

    def variables(self, need: Postgres, *, one_off: bool) -> dict[str, str]:
        as_owner = self.owner and (one_off or need.owner)
        user = login(self.owner, self.owner_password) if as_owner else login(self.user, self.password)
        # With this file, libpq would verify the certificate for `require` too.
        trust = f"&sslrootcert={BUNDLE}" * self.sslmode.startswith("verify")
        end = f"{self.port}/{quote(self.database, safe='')}?sslmode={self.sslmode}{trust}"
        return {
            "DATABASE_URL": f"postgresql://{user}{self.host}:{end}",
            "DATABASE_READ_URL": f"postgresql://{user}{self.read_host or self.host}:{end}",
        }


class Postgres(OwnNeed, frozen=True):
    """A database, an owner for migrations, and a user for requests."""

    position = 10
    noun = "database"
    endpoint = "postgres"
    right = ("database", USE)
    server = Database
    files = ("DATABASE_URL", "DATABASE_READ_URL")
    url_variable = "DATABASE_URL"
    has_host_name = True
    usual_port = (5432, "postgres_read_write")
    only_with = {"from": ("owner",)}
    agreed = ("database", "locale", *SETTINGS)
    applied_by = ("postgres",)
    removed_by = ("patroni", "postgres")

    owner: bool = False
    """The replicas log in as the owner too. Use it if your program creates its tables when it starts, or needs `LISTEN`
    or session locks. Each open session then takes one of the `connections`, and too many keep `pre_deploy` waiting."""
    trusted: bool = False
    """The containers [need no TLS and no password](#without-a-login) at port 5432 of their `aliases`. They work as the
    owner."""
    accept: DatabaseAccepted | None = None
    """With `trusted`: the `user`, `password` and `database` that [the containers must send](#without-a-login)."""
    database: Annotated[str, _DATABASE] = ""
    """The name of a new database in PostgreSQL, by default `name`."""
    locale: Annotated[str, forms.choice(*LOCALES)] = ""
    """How a new database sorts text. The default is by code point, with "Zoe" before "adam". `en_US.UTF-8` sorts like
    a dictionary."""
    time_zone: Annotated[str, _ZONE] = ""
    """The time zone of its sessions, by default UTC."""
    isolation: Annotated[str, forms.one_of(*ISOLATIONS)] = ""
    """The isolation of its transactions, by default `read committed`."""
    connections: Annotated[int, forms.number(1, 9999, "a number from 1 to 9999")] = CONNECTIONS
    """Connections to PostgreSQL for all replicas together. Further clients wait for up to 30 s. With `trusted`, the
    default is 60, and further clients are refused."""
    extensions: Annotated[tuple[str, ...], _EXTENSIONS] = ()
    """Such as `[pg_trgm, vector]`: those that come with PostgreSQL, `vector` (pgvector) and `postgis`."""
    init: tuple[InitScript, ...] = ()
    """[Scripts that run once](#init-scripts) in a new database, each with `name` and `content`."""
    source: Entry | None = msgspec.field(name="from", default=None)
    """Name of an entry of `external`. The service then uses that database."""

    @property
    def is_owner(self) -> bool:
        """Whether the replicas work as the owner."""
        return self.owner or self.is_trusted

    def check(self, place: Place) -> Iterator[str]:
        yield from super().check(place)
        yield from init_scripts.problems(self.init, place.at("init"))

    def rights(self) -> Iterator[tuple[str, str, str]]:
        for kind, name, _ in super().rights():
            yield from ((kind, name, may) for may in ([OWN] if self.is_owner else [USE, OWN + IN_COMMANDS]))

    def variables(self, service: Consumer, platform: Platform, *, one_off: bool) -> dict[str, str]:
        name = self.name + OWNER * (one_off or self.is_owner)
        user = needs_login(platform.secret, "postgres", name, platform.rotation)
        return {
            variable: f"postgresql://{user}@postgres.{platform.domain}:{platform.ports[port]}/{self.name}"
            f"?sslmode=verify-full&sslrootcert={AUTHORITY}"
            for variable, port in (("DATABASE_URL", "postgres_read_write"), ("DATABASE_READ_URL", "postgres_read_only"))
        }

    def status(self, reports: Mapping[str, Any]) -> str:
        return ", ".join(
            f"database {self.name} on {host}, {one['mb']} MB, {one['connections']} connections"
            for host, one in reports.items()
        )

    @classmethod
    def taken_names(cls, name: str, resources: Mapping[str, Any]) -> list[str]:
        databases = (one["name"] for one in resources["databases"] if one["need"] == name)
        return list(dict.fromkeys([name, name + OWNER, *databases]))

    @classmethod
    def clashes(cls, used: Sequence[Shared[Self]]) -> Iterator[str]:
        owners = {one.name: one.name for one in used}
        for one in used:
            for name in one.values("database"):
                if (other := owners.setdefault(name, one.name)) != one.name:
                    yield f"the needs {one.name} and {other} both have the database {name}: rename the new one"

    @classmethod
    def problems(cls, shared: Shared[Self]) -> Iterator[str]:
        if len(set(filter(None, shared.values("init")))) > 1:
            yield f"`needs.postgres.init` of {' and '.join(shared.giving('init'))} differs: give it once"
        yield from super().problems(shared)

    @classmethod
    def resources(cls, used: Sequence[Shared[Self]], url: str) -> dict[str, Any]:
        databases = list(map(cls._database, used))
        return {
            "databases": databases,
            "database_packages": sorted({PACKAGES[e] for one in databases for e in one["extensions"] if e in PACKAGES}),
            "database_users": [{"name": name} for one in databases for name in (one["owner"], one["need"])],
        }

    @classmethod
    def _database(cls, shared: Shared[Self]) -> dict[str, Any]:
        connections = max(shared.values("connections"), default=TRUSTED_CONNECTIONS if shared.trusting else CONNECTIONS)
        as_owner = [one.is_owner for one in shared.needs.values()]
        options = {
            "trusted": shared.trusting,
            "init": list(map(plain, max(shared.values("init"), key=len, default=()))),
            "locale": max(shared.values("locale"), default=""),
            "settings": {name: value for key, name in SETTINGS.items() for value in shared.values(key)},
        }
        return {
            "name": max(shared.values("database"), default=shared.name),
            "need": shared.name,
            "owner": shared.name + OWNER,
            "users": [shared.name],
            "extensions": ["vector" if name == "pgvector" else name for name in shared.items("extensions")],
            "connections": 1 if all(as_owner) else connections,
            "owner_connections": OWNER_CONNECTIONS + connections * any(as_owner),
        } | {key: value for key, value in options.items() if value}


def member_databases(needs: Mapping[str, Any], deploying: Collection[str]) -> list[dict[str, Any]]:
    """Return the databases of `all_needs` for the module patroni_member. `deploying` is `service_deploying`."""
    found = []
    for one in needs["databases"]:
        database = {key: one[key] for key in ("name", "owner", "users", "extensions")} | {"keep_owner": True}
        database |= {key: one[key] for key in ("locale", "settings") if key in one}
        if "trusted" in one:  # no pooler limits these connections
            database["owner_connections"] = one["owner_connections"]
        if "init" in one:
            is_awaited = not deploying or any(name in deploying for name in needs["used_by"]["postgres"][one["need"]])
            database |= {"init": one["init"], "is_awaited": is_awaited}
        found.append(database)
    return found
