#!/usr/bin/python
"""One member of a Patroni cluster: found, join, restart, and what all members share."""

from __future__ import annotations

import base64
import functools
import grp
import hashlib
import hmac
import json
import os
import pwd
import secrets
import time
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager, suppress
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.pki.served import outdated
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.postgres.patroni import Patroni
from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.waiting import wait_for
from ansible_collections.freehold.platform.plugins.module_utils.hidden import hide_only_passwords
from ansible_collections.freehold.platform.plugins.module_utils.postgres_init import NewDatabase, ScriptError
from ansible_collections.freehold.platform.plugins.module_utils.postgres_sessions import OPTIONS
from ansible_collections.freehold.platform.plugins.module_utils.systemd_units import Unit, enable

DOCUMENTATION = r"""
module: patroni_member
short_description: Make this host a running member of the Patroni cluster
description:
  - C(present) starts or reloads Patroni and waits until its PostgreSQL runs. Only the host with C(may_found) creates a
    new cluster, and only after Patroni on every other host has answered that it has no data either. All other hosts
    copy the primary by themselves. On the primary, the module then updates the shared configuration, the users and the
    databases.
  - C(reloaded) makes Patroni and PostgreSQL load a renewed certificate, and waits until both present it.
  - C(restarted) restarts Patroni with its PostgreSQL and waits until it streams again. If this member is the primary,
    another one takes over first.
  - C(whole) waits until the cluster has a primary, and every other member streams from it.
  - C(drained) does the same, and then makes another member the primary if this one is.
  - C(handed_over) only makes another member the primary, and returns as soon as that one accepts writes.
options:
  state: {type: str, choices: [present, reloaded, restarted, whole, drained, handed_over], required: true}
  connection:
    description: How to reach the cluster.
    type: dict
    required: true
    suboptions:
      name: {description: Name of this member., type: str, required: true}
      members: {description: Addresses of all members by name., type: dict, required: true}
      followers:
        description: >-
          Members that never become the primary. They must also have no data before a new cluster is created. Otherwise,
          nothing waits for them.
        type: list
        elements: str
        default: []
      port: {type: int, required: true}
      ca_file: {type: path, required: true}
      certificate: {type: path, required: true}
      key: {type: path, required: true}
      config_dir: {type: path, required: true}
      data_dir: {type: path, required: true}
      timeout: {description: Maximum number of seconds for the whole module., type: int, required: true}
  certificate_ports:
    description: Ports of Patroni and PostgreSQL, as in C(topology_certificate_ports).
    type: list
    elements: str
  reload: {description: Whether files changed that a running Patroni must load., type: bool, default: false}
  unit_changed: {description: Whether the unit changed., type: bool, default: false}
  may_found: {description: Whether this host may create a new cluster., type: bool, default: false}
  initdb: {description: Options of initdb, as in Patroni's own configuration., type: list, elements: raw}
  dynamic: {description: Patroni's dynamic configuration. What is not in it is removed., type: dict}
  users:
    description: >-
      Roles with a login, each with C(name) and C(password). A role C(NAME_rotation) works as the role C(NAME), and is
      removed when it is no longer listed.
    type: list
    elements: dict
  databases:
    description: >-
      Databases, each with C(name), C(owner), C(users) and C(extensions). With C(keep_owner), an existing one of another
      owner is refused. C(owner_connections) limits the sessions of the owner. A new database gets its name only when
      its scripts in C(init) have run. If one fails, so does the module with C(is_awaited). Otherwise it warns.
      C(locale) applies to a new database, and C(settings) to its sessions.
    type: list
    elements: dict
  patient_owners:
    description: Whether the owners of databases may be idle in a transaction for an hour.
    type: bool
    default: false
  pooler: {description: Role of the pooler., type: str}
  monitor: {description: Role that may read all metrics but no data., type: str}
  monitored:
    description: The C(database) that this role reads, and the C(schema) in which it expects C(pg_stat_statements).
    type: dict
"""

RETURN = r"""
did: {description: The changes in words., type: list, returned: always}
roll: {description: Whether the running member needs a restart., type: bool, returned: always}
primary: {description: Whether this member is the primary., type: bool, returned: always}
successor: {description: The member that this one made the primary. Otherwise empty., type: str, returned: always}
"""

UNIT = Unit("patroni.service")
SOCKET = "/var/run/postgresql"
SPARE = "_rotation"
# The end of a database's name while its init scripts run. No need has such a name.
UNFINISHED = "_init"
# A setting of a role that shows that its connection limit is the platform's, and was not set by hand.
LIMIT_MARK = "freehold.connections"
# Migrations hold their lock in an idle transaction while another connection works. Keycloak's do.
IDLE, OWNERS_IDLE = "idle_in_transaction_session_timeout", "3600s"
# Patroni reloads in its next loop, and waits a second for PostgreSQL.
RELOAD_SECONDS = 10
# Keys of the dynamic configuration that operators set with patronictl.
OPERATORS_KEYS = ("pause",)
# rewind can read the server's files. PostgreSQL demands a certificate from it, but PgBouncer would not.
POOLER_LOOKUP = """
  SELECT rolname::text, rolpassword FROM pg_catalog.pg_authid
  WHERE rolname = wanted AND rolcanlogin AND NOT rolsuper AND NOT rolreplication AND rolname <> 'rewind'
    AND (rolvaliduntil IS NULL OR rolvaliduntil > pg_catalog.now())
"""
ACL = """
  SELECT coalesce(pg_get_userbyid(nullif(grantee, 0)), 'public'), privilege_type
  FROM pg_database, aclexplode(coalesce(datacl, acldefault('d', datdba))) WHERE datname = %s
"""
DEFAULT_ACL = """
  SELECT defaclobjtype::text, pg_get_userbyid(grantee), privilege_type
  FROM pg_default_acl, aclexplode(defaclacl) WHERE defaclrole = %s::regrole AND defaclnamespace = 0
"""
# Privileges of users on objects that the owner creates: kind in the catalogue, name in GRANT, privileges.
GRANTS = (
    ("r", "TABLES", ("DELETE", "INSERT", "SELECT", "UPDATE")),
    ("S", "SEQUENCES", ("SELECT", "USAGE")),
    ("n", "SCHEMAS", ("USAGE",)),
)
STATISTICS = "pg_stat_statements"
# The owner of a database can drop it.
PUBLIC_SCHEMA = "CREATE SCHEMA IF NOT EXISTS public AUTHORIZATION pg_database_owner"
REWIND_FUNCTIONS = [
    "pg_ls_dir(text, boolean, boolean)",
    "pg_stat_file(text, boolean)",
    "pg_read_binary_file(text)",
    "pg_read_binary_file(text, bigint, bigint, boolean)",
]


class ApiError(Exception):
    """Patroni answered with an error."""


def scram_verifier(password: str, salt: bytes, iterations: int) -> str:
    """Return what PostgreSQL stores for a password. So the password itself never appears in a statement or a log."""
    salted = hashlib.pbkdf2_hmac("sha256", password.encode(), salt, iterations)
    client_key = hmac.digest(salted, b"Client Key", "sha256")
    server_key = hmac.digest(salted, b"Server Key", "sha256")
    parts = [base64.b64encode(part).decode() for part in (salt, hashlib.sha256(client_key).digest(), server_key)]
    return f"SCRAM-SHA-256${iterations}:{parts[0]}${parts[1]}:{parts[2]}"


def is_verifier_of(stored: str | None, password: str) -> bool:
    """Return whether a stored verifier belongs to a password."""
    if not stored or not stored.startswith("SCRAM-SHA-256$"):
        return False
    iterations, salt = stored.split("$")[1].split(":")
    return hmac.compare_digest(stored, scram_verifier(password, base64.b64decode(salt), int(iterations)))


def differences(now: dict[str, Any], wanted: dict[str, Any]) -> dict[str, Any]:
    """Return the patch that turns one configuration into the other; null removes a key."""
    patch: dict[str, Any] = {}
    for key in now.keys() - wanted.keys():
        if key not in OPERATORS_KEYS:
            patch[key] = None
    for key, value in wanted.items():
        old = now.get(key)
        if isinstance(value, dict):
            inner = differences(old if isinstance(old, dict) else {}, value)
            if inner:
                patch[key] = inner
        elif str(old).lower() != str(value).lower():
            patch[key] = value
    return patch


def keep_connections(now: dict[str, Any], patch: dict[str, Any]) -> int:
    """Take a lower max_connections out of a patch, and return the present one; 0 if the patch does not lower it.

    A standby cannot start with less than its primary has. So no restart that begins with a switchover would apply it.
    """
    changed = patch.get("postgresql", {}).get("parameters", {})
    present = int(now.get("postgresql", {}).get("parameters", {}).get("max_connections", 0))
    if int(changed.get("max_connections") or present) >= present:
        return 0
    del changed["max_connections"]
    if not changed:
        del patch["postgresql"]["parameters"]
    if not patch["postgresql"]:
        del patch["postgresql"]
    return present


class Member:
    """The member on this host, and the cluster as it sees it."""

    def __init__(self, module: AnsibleModule) -> None:
        self._module = module
        self._params: dict[str, Any] = module.params
        self._connection: dict[str, Any] = module.params["connection"]
        self._name: str = self._connection["name"]
        self._others = [name for name in sorted(self._connection["members"]) if name != self._name]
        self._awaited = {name for name in self._others if name not in self._connection["followers"]}
        self._deadline = time.monotonic() + self._connection["timeout"]
        self._bootstrap_file = os.path.join(self._connection["config_dir"], "bootstrap.yml")
        self._at = {name: f"{one}:{self._connection['port']}" for name, one in self._connection["members"].items()}
        self._here = self._at[self._name]
        self.did: list[str] = []
        self.is_running = UNIT.is_("active")
        self.roll = False
        self.is_primary = False
        self.successor = ""

    @functools.cached_property
    def _api(self) -> Patroni:
        return Patroni(self._connection, os.path.join(self._connection["config_dir"], "patroni.yml"))

    def _status(self, member: str) -> dict[str, Any]:
        """Return the status of a member; empty if it does not answer."""
        api = self._api  # a missing certificate is an error
        with suppress(OSError, ValueError):
            return dict(api.get(self._at[member], "/patroni"))
        return {}

    def _wait(self, what: str, holds: Callable[[], bool]) -> None:
        if not wait_for(holds, self._deadline - time.monotonic(), 0.5):
            states = {name: self._status(name) for name in sorted(self._at)}
            seen = ", ".join(
                f"{n} is {s.get('role', 'unreachable')} ({s.get('state', '-')})" for n, s in states.items()
            )
            raise ApiError(
                f"{what}. Gave up after {self._connection['timeout']} s. {seen}. Patroni's log: {UNIT.log()}"
            )

    def present(self) -> None:
        """Make this host a running member, and update the cluster."""
        has_data = os.path.exists(os.path.join(self._connection["data_dir"], "PG_VERSION"))
        if not UNIT.is_("enabled"):
            self.did.append("enabled")
            if not self._module.check_mode:
                enable(UNIT.name)
        if not self.is_running:
            self._do("started", "start")
        elif self._params["reload"]:
            self._do("reloaded", "reload")
        if self._module.check_mode and not self.is_running:
            return
        if not self._module.check_mode:
            self._wait("Patroni does not answer", lambda: bool(self._status(self._name)))
            self._wait(f"PostgreSQL on {self._name} does not run", lambda: self._has_joined(has_data=has_data))
            if os.path.exists(self._bootstrap_file):
                os.unlink(self._bootstrap_file)
                UNIT.must("reload")
        self.is_primary = self._status(self._name).get("role") == "primary"
        self._configure()
        if self.is_primary:
            Databases(self._module, self.did).ensure()
        self.roll = self.is_running and (
            self._params["unit_changed"] or bool(self._status(self._name).get("pending_restart"))
        )
        if self.roll:
            self.did.append("needs a restart")

    def _do(self, word: str, command: str) -> None:
        self.did.append(word)
        if not self._module.check_mode:
            UNIT.must(command)

    def _has_joined(self, *, has_data: bool) -> bool:
        """Return whether PostgreSQL runs here as primary or streaming replica; create the cluster if that is needed."""
        status = self._status(self._name)
        if status.get("state") == "running":
            if status.get("role") == "primary":
                # The host that creates the cluster needs its bootstrap file until it has written the shared
                # configuration.
                return self._api.ask(self._here, "/config")[0] == 200
            return bool(status.get("replication_state") == "streaming")
        if self._params["may_found"] and not has_data and not os.path.exists(self._bootstrap_file):
            self._found()
        return False

    def _found(self) -> None:
        """Create a new cluster on this host, unless a member has data or does not answer."""
        roles = [self._status(name).get("role") for name in self._others]
        if any(role != "uninitialized" for role in roles):
            return
        dcs = self._params["dynamic"]
        with open(
            os.open(self._bootstrap_file, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o640), "w", encoding="ascii"
        ) as file:
            json.dump({"bootstrap": {"dcs": dcs, "initdb": self._params["initdb"]}}, file)
        os.chown(self._bootstrap_file, 0, grp.getgrnam("postgres").gr_gid)
        self.did.append("created the cluster")
        UNIT.must("restart")

    def _configure(self) -> None:
        """Update the dynamic configuration. The host of the primary does it, and the others wait for it."""

        def patch() -> dict[str, Any]:
            status, text = self._api.ask(self._here, "/config")
            now = json.loads(text) if status == 200 else {}
            due = differences(now, self._params["dynamic"])
            if kept := keep_connections(now, due):
                self._module.warn(f"PostgreSQL keeps max_connections={kept}, because a cluster cannot lower it.")
            return due

        due = patch()
        if not due:
            return
        words = ", ".join(sorted({*due.get("postgresql", {}).get("parameters", {}), *(due.keys() - {"postgresql"})}))
        if self.is_primary:
            self.did.append(f"changed the configuration: {words or 'postgresql'}")
        if self._module.check_mode:
            return
        if self.is_primary:
            if "synchronous_mode_strict" in due:
                self._prepare_strictness(is_strict=due["synchronous_mode_strict"])
                due = patch()
            # The other hosts compare at the same moment. They must see the difference, so that they wait.
            time.sleep(3)
            self._patch(due)
        self._wait(f"the primary's host has not changed {words} (it must be part of this run)", lambda: not patch())
        # Patroni compares the configuration with the running server right after it has loaded it.
        time.sleep(3)

    def _patch(self, changes: dict[str, Any]) -> None:
        status, text = self._api.ask(self._here, "/config", "PATCH", changes)
        if status != 200:
            raise ApiError(f"PATCH /config: {status} {text}")

    def _prepare_strictness(self, *, is_strict: bool) -> None:
        """Keep writes from waiting for standbys that are not there."""
        if is_strict:
            # New standbys are still copying the data. They may need the inventory's password for that.
            Databases(self._module, self.did).ensure()
            self._wait("no standby streams from this primary", self._has_standby)
        elif self._api.get(self._here, "/config").get("synchronous_mode_strict") and not self._has_standby():
            # Patroni 4.0 stops waiting for any standby only when the synchronous mode is turned off as well.
            self._patch({"synchronous_mode": False})
            self._wait("the primary still waits for a standby", lambda: not Databases(self._module, []).waits())

    def _has_standby(self) -> bool:
        return any(self._status(name).get("replication_state") == "streaming" for name in self._awaited)

    def reloaded(self) -> None:
        """Make Patroni and PostgreSQL load a renewed certificate."""
        if not self.is_running or self._is_certificate_in_use():
            return
        self._do("reloaded", "reload")
        if not self._module.check_mode:
            self._wait("the renewed certificate is not in use", self._takes_certificate)

    def _is_certificate_in_use(self) -> bool:
        """Return whether no port presents an older certificate than the file's. Closed ports will load the file."""
        folder, name = os.path.split(self._connection["certificate"])
        address = self._connection["members"][self._name]
        return not outdated(folder, name.removesuffix(".crt"), address, self._params["certificate_ports"])

    def _takes_certificate(self) -> bool:
        """Return whether the certificate is in use; reload again if it is not after some seconds.

        When new settings and a new certificate arrive in the same reload, Patroni 4.0 ignores the certificate until the
        next one.
        """
        if wait_for(self._is_certificate_in_use, RELOAD_SECONDS, 0.5):
            return True
        UNIT.must("reload")
        return False

    def restarted(self) -> None:
        """Restart as a replica. If this is the primary, switch over first."""
        self.did.append("restarted")
        if self._module.check_mode:
            return
        self._wait("another member is missing, so this one is not restarted", self._others_are_well)
        self.handed_over()
        UNIT.must("restart")
        self._wait(
            f"PostgreSQL on {self._name} does not run again",
            lambda: self._has_joined(has_data=True) and not self._status(self._name).get("pending_restart"),
        )
        self._wait("the cluster has no primary and synchronous replica", self._others_are_well)

    def whole(self) -> None:
        """Wait until any one member can fail."""
        self._wait("the cluster is not healthy", self._is_whole)
        self.is_primary = self._status(self._name).get("role") == "primary"

    def drained(self) -> None:
        """Wait until the cluster is whole with another member as its primary."""
        self.whole()
        if self.is_primary and self._awaited and not self._module.check_mode:
            self._switch_over()
            self.whole()

    def handed_over(self) -> None:
        """Make another member the primary if this one is."""
        if self._status(self._name).get("role") == "primary" and self._awaited and not self._module.check_mode:
            self._switch_over()

    def _is_whole(self) -> bool:
        try:
            members = {member["name"]: member for member in self._members()}
        except (OSError, ValueError, KeyError):
            return False
        followers = self._connection["followers"]
        found = sorted(
            f"{members[name]['role']} {members[name]['state']}".replace("sync_", "quorum_")
            for name in {self._name, *self._awaited} - set(followers)
            if name in members
        )
        standbys = len(self._connection["members"]) - len(followers) - 1
        follows = self._name not in followers or members.get(self._name, {}).get("state") == "streaming"
        return follows and found == ["leader running", *["quorum_standby streaming"] * standbys]

    def _members(self) -> list[dict[str, Any]]:
        return list(self._api.get(self._here, "/cluster")["members"])

    def _others_are_well(self) -> bool:
        """Return whether all other members except the followers run, and the cluster has a primary."""
        members = self._members()
        well = {m["name"] for m in members if m["state"] in {"running", "streaming"}}
        return self._awaited <= well and any(m["role"] == "leader" for m in members)

    def _switch_over(self) -> None:
        """Make a synchronous replica without lag the primary, preferably one that needs no restart itself."""
        replicas: list[dict[str, Any]] = []

        def has_candidate() -> bool:
            replicas[:] = [
                m for m in self._members() if m["role"] in {"quorum_standby", "sync_standby"} and not m.get("lag")
            ]
            return bool(replicas)

        self._wait("no synchronous replica has caught up", has_candidate)
        candidate = min(replicas, key=lambda m: (bool(m.get("pending_restart")), m["name"]))["name"]
        body = {"leader": self._name, "candidate": candidate}
        status, text = self._api.ask(self._here, "/switchover", "POST", body, seconds=60)
        if status not in {200, 202}:
            raise ApiError(f"switchover to {candidate}: {status} {text}")
        self.did.insert(0, f"made {candidate} the primary")
        self._wait(f"{candidate} is not the primary", lambda: self._status(candidate).get("role") == "primary")
        self.successor = candidate


def _creation(name: str, database: dict[str, Any]) -> str:
    """Return the statement that creates a database under a name."""
    locale = f" TEMPLATE template0 LOCALE_PROVIDER libc LOCALE '{database['locale']}'" if database["locale"] else ""
    return f'CREATE DATABASE "{name}" OWNER "{database["owner"]}"{locale}'


class Databases:
    """Users and databases on the primary, over the socket as postgres."""

    def __init__(self, module: AnsibleModule, did: list[str]) -> None:
        self._module = module
        self._did = did

    @contextmanager
    def _session(self, database: str) -> Iterator[Any]:
        """Yield a cursor. Meanwhile the effective user is postgres, by which the server authenticates the caller."""
        import psycopg2  # noqa: PLC0415  (comes with Patroni, which check mode may not have yet)

        before = os.geteuid()
        os.seteuid(pwd.getpwnam("postgres").pw_uid)
        try:
            with closing(
                psycopg2.connect(host=SOCKET, dbname=database, user="postgres", connect_timeout=10, options=OPTIONS)
            ) as session:
                session.autocommit = True
                with session.cursor() as cursor:
                    yield cursor
        finally:
            os.seteuid(before)

    def _change(self, cursor: Any, word: str, *statements: str) -> None:  # noqa: ANN401
        self._did.append(word)
        if not self._module.check_mode:
            for statement in statements:
                cursor.execute(statement)

    def waits(self) -> bool:
        """Return whether commits wait for a standby."""
        with self._session("postgres") as cursor:
            cursor.execute("SHOW synchronous_standby_names")
            return bool(cursor.fetchone()[0])

    def ensure(self) -> None:
        """Create or update the users, the pooler's access, and the databases."""
        pooler, monitor = self._module.params["pooler"], self._module.params["monitor"]
        with self._session("postgres") as cursor:
            cursor.execute("SELECT datname, pg_get_userbyid(datdba) FROM pg_database")
            owners = dict(cursor.fetchall())
            self._refuse_other_owners(owners)
            cursor.execute("SELECT rolname, rolpassword FROM pg_authid WHERE rolcanlogin")
            known = dict(cursor.fetchall())
            for user in self._module.params["users"]:
                self._user(cursor, user["name"], user["password"], known)
            self._spares(cursor, known)
            self._patience(cursor)
            self._replication(cursor)
            if pooler not in known:
                self._change(cursor, f"created the role {pooler}", f'CREATE ROLE "{pooler}" LOGIN')
            self._pooler(cursor, pooler)
            if monitor not in known:
                self._change(
                    cursor,
                    f"created the role {monitor}",
                    f'CREATE ROLE "{monitor}" LOGIN',
                    f'GRANT pg_monitor TO "{monitor}"',
                )
            self._access(cursor, "postgres", [pooler, "rewind", monitor])
            self._extensions(cursor, "postgres", [])
            # One connection to it would keep everybody from creating a database.
            self._access(cursor, "template1", [monitor])
            for database in self._module.params["databases"]:
                name, owner = database["name"], database["owner"]
                if database["keep_owner"]:
                    self._limit(cursor, owner, database["owner_connections"])
                if name not in owners and database["init"]:
                    continue
                if name not in owners:
                    self._change(cursor, f"created the database {name}", _creation(name, database))
                elif owners[name] != owner:
                    self._change(cursor, f"changed the owner of {name}", f'ALTER DATABASE "{name}" OWNER TO "{owner}"')
                self._access(cursor, name, [*database["users"], monitor])
        for database in self._module.params["databases"]:
            if database["name"] in owners or not (self._module.check_mode or database["init"]):
                self._equip(database["name"], database)
        for database in self._module.params["databases"]:
            if database["name"] not in owners and database["init"]:
                self._create_with_scripts(database, owners)

    def _equip(self, name: str, database: dict[str, Any]) -> None:
        with self._session(name) as cursor:
            self._grants(cursor, database)
            self._extensions(cursor, name, database["extensions"])
        if database["settings"]:
            with self._session("postgres") as cursor:
                self._settings(cursor, name, database["settings"])

    def _settings(self, cursor: Any, database: str, wanted: dict[str, str]) -> None:  # noqa: ANN401
        cursor.execute(
            "SELECT unnest(setconfig) FROM pg_db_role_setting JOIN pg_database ON oid = setdatabase "
            "WHERE datname = %s AND setrole = 0",
            (database,),
        )
        present = {setting.lower() for (setting,) in cursor.fetchall()}
        for name, value in wanted.items():
            if f"{name}={value}".lower() not in present:
                change = cursor.mogrify(f'ALTER DATABASE "{database}" SET {name} = %s', (value,))
                self._change(cursor, f"set {name} of {database}", change.decode())

    def _create_with_scripts(self, database: dict[str, Any], owners: dict[str, str]) -> None:
        """Create a database under another name and fill it, so that a service never finds half of it."""
        name, owner, unfinished = database["name"], database["owner"], database["name"] + UNFINISHED
        self._did.append(f"created the database {name} with its init scripts")
        if self._module.check_mode:
            return
        password = next(user["password"] for user in self._module.params["users"] if user["name"] == owner)
        if owners.get(unfinished) == owner:
            self._drop(unfinished)
        with self._session("postgres") as cursor:
            cursor.execute(_creation(unfinished, database))
            self._access(cursor, unfinished, [*database["users"], self._module.params["monitor"]])
            programs = f"/usr/lib/postgresql/{cursor.connection.server_version // 10000}/bin"
            new = NewDatabase(unfinished, owner, password, database["extensions"], cursor.connection.info.port)
        self._equip(unfinished, database)
        try:
            new.fill(database["init"], programs)
        except ScriptError as error:
            self._drop(unfinished)
            message = f"the database {name} was not created. Its init script {error}"
            if database["is_awaited"]:
                raise ApiError(message) from error
            self._module.warn(message)
            return
        with self._session("postgres") as cursor:
            cursor.execute("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = %s", (unfinished,))
            cursor.execute(f'ALTER DATABASE "{unfinished}" RENAME TO "{name}"')

    def _drop(self, name: str) -> None:
        with self._session("postgres") as cursor:
            cursor.execute(f'ALTER DATABASE "{name}" IS_TEMPLATE false')
            cursor.execute(f'DROP DATABASE "{name}" WITH (FORCE)')

    def _limit(self, cursor: Any, role: str, wanted: int | None) -> None:  # noqa: ANN401
        """Limit the sessions of a role, or take that back. A role that a quota has locked out stays so."""
        cursor.execute(
            "SELECT rolconnlimit, rolconfig::text LIKE %s FROM pg_roles WHERE rolname = %s", (f"%{LIMIT_MARK}=%", role)
        )
        limit, is_marked = cursor.fetchone() or (-1, False)
        if wanted and limit not in (0, wanted):
            change = f'ALTER ROLE "{role}" CONNECTION LIMIT {wanted}; ALTER ROLE "{role}" SET {LIMIT_MARK} = {wanted}'
            self._change(cursor, f"limited {role} to {wanted} connections", change)
        elif not wanted and limit and is_marked:
            change = f'ALTER ROLE "{role}" CONNECTION LIMIT -1; ALTER ROLE "{role}" RESET {LIMIT_MARK}'
            self._change(cursor, f"removed the connection limit of {role}", change)

    def _refuse_other_owners(self, owners: dict[str, str]) -> None:
        """Fail before a password changes if a service would get a database whose tables it cannot use."""
        for database in self._module.params["databases"]:
            name, owner = database["name"], database["owner"]
            if database["keep_owner"] and owners.get(name, owner) != owner:
                raise ApiError(
                    f"the database {name} exists, and its owner is {owners[name]} instead of {owner}. Set another "
                    "`needs.postgres.database`, or `x-freehold.database` of the store (docs/reference/services.md)"
                )
            others = [one for one in owners if owners[one] == owner and not one.endswith((UNFINISHED, "_restoring"))]
            if database["keep_owner"] and name not in owners and others:
                raise ApiError(
                    f"the data of {owner} is in the database {others[0]}, not in {name}. Set "
                    f"`needs.postgres.database`, or `x-freehold.database` of the store, to {others[0]}"
                )

    def _user(self, cursor: Any, name: str, password: str, known: dict[str, str | None]) -> None:  # noqa: ANN401
        if is_verifier_of(known.get(name), password):
            return
        verifier = scram_verifier(password, secrets.token_bytes(16), 4096)
        verb = "ALTER" if name in known else "CREATE"
        word = f"set the password of {name}" if name in known else f"created the role {name}"
        self._change(cursor, word, f"{verb} ROLE \"{name}\" LOGIN PASSWORD '{verifier}'")

    def _spares(self, cursor: Any, known: dict[str, str | None]) -> None:  # noqa: ANN401
        """Let spare users work as their users, so that they own nothing. Remove those that are no longer needed."""
        names = [user["name"] for user in self._module.params["users"]]
        query = "SELECT rolname FROM pg_roles WHERE 'role=' || left(rolname, %s) = ANY(rolconfig)"
        cursor.execute(query, (-len(SPARE),))
        working = {name for (name,) in cursor.fetchall()}
        for name in names:
            spare = f"{name}{SPARE}"
            if spare in names and spare not in working:
                grant, work = f'GRANT "{name}" TO "{spare}"', f'ALTER ROLE "{spare}" SET role = "{name}"'
                self._change(cursor, f"let {spare} work as {name}", grant, work)
            elif spare in known and spare in working and spare not in names:
                # PgBouncer keeps idle connections.
                end = f"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = '{spare}'"  # noqa: S608
                self._change(cursor, f"removed the role {spare}", end, f'DROP ROLE "{spare}"')

    def _patience(self, cursor: Any) -> None:  # noqa: ANN401
        """Give the owners of databases time for migrations, or take it back. A limit that was set by hand stays."""
        params = self._module.params
        # A setting of a role would override that of its database.
        cursor.execute(
            "SELECT datname FROM pg_database, pg_db_role_setting, unnest(setconfig) AS setting "
            "WHERE setdatabase = oid AND setrole = 0 AND split_part(setting, '=', 1) = %s",
            (IDLE,),
        )
        limited = {name for (name,) in cursor.fetchall()}
        owners = {database["owner"] for database in params["databases"] if params["patient_owners"]}
        owners -= {database["owner"] for database in params["databases"] if database["name"] in limited}
        cursor.execute(
            "SELECT rolname, split_part(setting, '=', 2) FROM pg_roles, unnest(rolconfig) AS setting "
            "WHERE split_part(setting, '=', 1) = %s",
            (IDLE,),
        )
        limits = dict(cursor.fetchall())
        for name in (user["name"] for user in params["users"]):
            is_owner = name.removesuffix(SPARE) in owners or name in owners
            if is_owner and name not in limits:
                self._change(cursor, f"set {IDLE} of {name}", f"ALTER ROLE \"{name}\" SET {IDLE} = '{OWNERS_IDLE}'")
            elif not is_owner and limits.get(name) == OWNERS_IDLE:
                self._change(cursor, f"reset {IDLE} of {name}", f'ALTER ROLE "{name}" RESET {IDLE}')

    def _replication(self, cursor: Any) -> None:  # noqa: ANN401
        """Grant what Patroni grants once, when it creates the cluster. It may have been stopped before it got there."""
        cursor.execute("SELECT FROM pg_roles WHERE rolname = 'replicator' AND NOT rolreplication")
        if cursor.rowcount:
            self._change(cursor, "allowed replicator to replicate", "ALTER ROLE replicator REPLICATION")
        cursor.execute(
            "SELECT name FROM pg_roles, unnest(%s) AS name "
            "WHERE rolname = 'rewind' AND NOT has_function_privilege(oid, name, 'EXECUTE')",
            (REWIND_FUNCTIONS,),
        )
        for (name,) in cursor.fetchall():
            self._change(cursor, f"allowed rewind to call {name}", f"GRANT EXECUTE ON FUNCTION {name} TO rewind")

    def _pooler(self, cursor: Any, pooler: str) -> None:  # noqa: ANN401
        cursor.execute("SELECT prosrc FROM pg_proc WHERE oid = to_regproc('pooler.lookup')")
        if cursor.fetchone() == (POOLER_LOOKUP,):
            return
        self._change(
            cursor,
            "allowed the pooler to look up passwords",
            "CREATE SCHEMA IF NOT EXISTS pooler",
            "CREATE OR REPLACE FUNCTION pooler.lookup(wanted text, OUT username text, OUT secret text) "
            "RETURNS SETOF record LANGUAGE sql STABLE SECURITY DEFINER SET search_path = pg_catalog "
            f"AS $pooler${POOLER_LOOKUP}$pooler$",
            "REVOKE ALL ON FUNCTION pooler.lookup(text) FROM PUBLIC",
            f'GRANT USAGE ON SCHEMA pooler TO "{pooler}"',
            f'GRANT EXECUTE ON FUNCTION pooler.lookup(text) TO "{pooler}"',
        )

    def _access(self, cursor: Any, database: str, users: list[str]) -> None:  # noqa: ANN401
        """Allow only the owner and these users to connect."""
        cursor.execute(ACL, (database,))
        held = set(cursor.fetchall())
        if not held or any(grantee == "public" for grantee, _ in held):
            self._change(cursor, f"closed {database} to the public", f'REVOKE ALL ON DATABASE "{database}" FROM PUBLIC')
        for user in users:
            if (user, "CONNECT") not in held:
                self._change(
                    cursor, f"allowed {user} to use {database}", f'GRANT CONNECT ON DATABASE "{database}" TO "{user}"'
                )

    def _extensions(self, cursor: Any, database: str, names: list[str]) -> None:  # noqa: ANN401
        """Install these extensions, and the statistics of statements."""
        cursor.execute("SELECT name, installed_version FROM pg_available_extensions")
        versions = dict(cursor.fetchall())
        for name in [STATISTICS, *names]:
            if name not in versions and not self._module.check_mode:
                raise ApiError(f"the extension {name} of {database} must be one of {', '.join(sorted(versions))}")
            if not versions.get(name):
                create = f'CREATE EXTENSION IF NOT EXISTS "{name}" SCHEMA public CASCADE'
                self._change(cursor, f"installed {name} in {database}", PUBLIC_SCHEMA, create)
        monitored = self._module.params["monitored"]
        if database == monitored["database"]:
            self._protect_statistics(cursor, database, monitored["schema"])

    def _protect_statistics(self, cursor: Any, database: str, schema: str) -> None:  # noqa: ANN401
        """Move the view that the monitor reads to a schema in which the owner of the database cannot replace it."""
        cursor.execute(
            "SELECT n.oid, nspowner = 'postgres'::regrole, extname FROM pg_namespace n "
            "LEFT JOIN pg_extension ON extnamespace = n.oid AND extname = %s WHERE nspname = %s",
            (STATISTICS, schema),
        )
        oid, is_ours, extension = cursor.fetchone() or (0, False, None)
        if oid and not is_ours:
            aside = f'ALTER SCHEMA "{schema}" RENAME TO "{schema}_{oid}"'
            self._change(cursor, f"renamed the schema {schema} of another owner in {database}", aside)
        if not is_ours:
            create = f'CREATE SCHEMA "{schema}"; GRANT USAGE ON SCHEMA "{schema}" TO PUBLIC'
            self._change(cursor, f"created the schema {schema} in {database}", create)
        if not (is_ours and extension):
            move = f'ALTER EXTENSION {STATISTICS} SET SCHEMA "{schema}"'
            self._change(cursor, f"moved {STATISTICS} to {schema} in {database}", move)

    def _grants(self, cursor: Any, database: dict[str, Any]) -> None:  # noqa: ANN401
        owner = database["owner"]
        cursor.execute(DEFAULT_ACL, (f'"{owner}"',))
        held = set(cursor.fetchall())
        for user in database["users"]:
            for kind, objects, privileges in GRANTS:
                if not {(kind, user, privilege) for privilege in privileges} <= held:
                    self._change(
                        cursor,
                        f"allowed {user} to use the {objects.lower()} of {owner} in {database['name']}",
                        f'ALTER DEFAULT PRIVILEGES FOR ROLE "{owner}" '
                        f'GRANT {", ".join(privileges)} ON {objects} TO "{user}"',
                    )


STATES = {
    "present": Member.present,
    "reloaded": Member.reloaded,
    "restarted": Member.restarted,
    "whole": Member.whole,
    "drained": Member.drained,
    "handed_over": Member.handed_over,
}


def main() -> None:
    """Run the module."""
    module = AnsibleModule(
        argument_spec={
            "state": {"type": "str", "choices": list(STATES), "required": True},
            "connection": {
                "type": "dict",
                "required": True,
                "options": {
                    "name": {"type": "str", "required": True},
                    "members": {"type": "dict", "required": True},
                    "followers": {"type": "list", "elements": "str", "default": []},
                    "port": {"type": "int", "required": True},
                    "ca_file": {"type": "path", "required": True},
                    "certificate": {"type": "path", "required": True},
                    "key": {"type": "path", "required": True, "no_log": False},
                    "config_dir": {"type": "path", "required": True},
                    "data_dir": {"type": "path", "required": True},
                    "timeout": {"type": "int", "required": True},
                },
            },
            "certificate_ports": {"type": "list", "elements": "str"},
            "reload": {"type": "bool", "default": False},
            "unit_changed": {"type": "bool", "default": False},
            "may_found": {"type": "bool", "default": False},
            "initdb": {"type": "list", "elements": "raw"},
            "dynamic": {"type": "dict"},
            "users": {
                "type": "list",
                "elements": "dict",
                "options": {
                    "name": {"type": "str", "required": True},
                    "password": {"type": "str", "required": True, "no_log": True},
                },
            },
            "databases": {
                "type": "list",
                "elements": "dict",
                "options": {
                    "name": {"type": "str", "required": True},
                    "owner": {"type": "str", "required": True},
                    "users": {"type": "list", "elements": "str", "default": []},
                    "extensions": {"type": "list", "elements": "str", "default": []},
                    "keep_owner": {"type": "bool", "default": False},
                    "owner_connections": {"type": "int"},
                    "locale": {"type": "str", "default": ""},
                    "settings": {"type": "dict", "default": {}},
                    "init": {"type": "list", "elements": "dict", "default": [], "no_log": True},
                    "is_awaited": {"type": "bool", "default": True},
                },
            },
            "patient_owners": {"type": "bool", "default": False},
            "pooler": {"type": "str"},
            "monitor": {"type": "str"},
            "monitored": {"type": "dict"},
        },
        supports_check_mode=True,
    )
    hide_only_passwords(module)
    member = Member(module)
    try:
        STATES[module.params["state"]](member)
    except (ApiError, OSError) as error:
        module.fail_json(msg=f"patroni: {error}", did=member.did)
    module.exit_json(
        changed=bool(member.did),
        did=member.did,
        roll=member.roll,
        primary=member.is_primary,
        successor=member.successor,
    )


if __name__ == "__main__":
    main()
