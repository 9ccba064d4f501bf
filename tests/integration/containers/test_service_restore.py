"""`restore --service`, with Debian's PostgreSQL, pgBackRest and PgBouncer in one container. Only SSH is replaced."""

# ruff: noqa: S608  (our own texts)
import json
import os
import re
import shlex
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest
import yaml

from freehold import cli
from freehold.connect import playbooks, ssh
from freehold.lab.machine import LabError
from freehold.model.needs.postgres import member_databases
from tests import ROOT
from tests.integration import s3_storage
from tests.integration.containers import backup_host
from tests.integration.containers.backup_host import DATA, PROGRAMS, Host

pytestmark = pytest.mark.slow("four minutes", "programs")
Freehold = Callable[..., tuple[int, str]]

# The longest name that a need can have.
NAME = "my-shop-" + "x" * 32
OWNER = f"{NAME}_owner"
ENTRY = {"name": NAME, "owner": OWNER, "users": [NAME], "extensions": ["earthdistance"]}
OTHER = {"name": "blog", "need": "blog", "owner": "blog_owner", "users": ["blog"], "extensions": []}
NEEDS = {
    "databases": [ENTRY | {"need": NAME, "trusted": ["shop"], "owner_connections": 5}, OTHER],
    "used_by": {"postgres": {NAME: ["shop", "shop-worker"], "blog": ["blog"]}},
    "external": [{"service": "crm", "kind": "postgres"}],
}
SERVERS = f"""
    printf 'local %s\\n' 'all postgres peer' 'replication postgres peer' 'all all scram-sha-256' >{DATA}/pg_hba.conf
    runuser -u postgres -- {PROGRAMS}/pg_ctl reload --pgdata={DATA}
    install -d -o postgres /run/pgbouncer
    printf '"%s" "secret"\\n' {NAME} blog pgbouncer >/etc/pgbouncer/userlist.txt
    printf '%s\\n' '[databases]' '* = host=/run/postgresql' '[pgbouncer]' 'unix_socket_dir = /run/pgbouncer' \\
        'auth_type = trust' 'auth_file = /etc/pgbouncer/userlist.txt' 'admin_users = pgbouncer' \\
        'pool_mode = transaction' 'server_login_retry = 1' >/etc/pgbouncer/pgbouncer.ini
    systemctl restart pgbouncer
"""
# The part of a converge that concerns databases: the role's module, without Ansible around it.
CONVERGE = """
import json, sys, types, unittest.mock
given = json.load(sys.stdin)
for line in given["source"].splitlines():
    if line.startswith("from ansible"):
        sys.modules[line.split()[1]] = unittest.mock.MagicMock(OPTIONS="-c search_path=pg_catalog")
module, did = {"__name__": "module"}, []
exec(given["source"], module)
module["Databases"](types.SimpleNamespace(params=given["params"], check_mode=False), did).ensure()
print(json.dumps(did))
"""
TABLES = f"""
    CREATE EXTENSION pg_trgm;
    CREATE SCHEMA "odd ""one"" é";
    COMMENT ON SCHEMA "odd ""one"" é" IS 'Größe';
    CREATE TYPE mood AS ENUM ('good', 'bad');
    CREATE FUNCTION is_harmless() RETURNS boolean IMMUTABLE LANGUAGE plpgsql AS $$BEGIN
      IF (SELECT rolsuper FROM pg_catalog.pg_roles WHERE rolname = session_user) THEN RAISE 'superuser'; END IF;
      PERFORM pg_catalog.pg_sleep(60) FROM pg_catalog.pg_roles WHERE rolname = 'slowly';
      RETURN true;
    END$$;
    CREATE TABLE notes (id serial PRIMARY KEY, text text CHECK (is_harmless()), mood mood);
    CREATE INDEX ON notes USING gin (text gin_trgm_ops);
    CREATE TABLE private (id int GENERATED ALWAYS AS IDENTITY, note int REFERENCES notes);
    REVOKE ALL ON private FROM "{NAME}";
    ALTER TABLE private ENABLE ROW LEVEL SECURITY;
    CREATE POLICY few ON private USING (id < 5);
    CREATE TABLE "odd ""one"" é".parts (n int) PARTITION BY RANGE (n);
    CREATE TABLE "odd ""one"" é"."part
1" PARTITION OF "odd ""one"" é".parts DEFAULT;
    INSERT INTO notes (text) VALUES ('early');
    CREATE MATERIALIZED VIEW counted AS SELECT count(*) FROM notes;
    GRANT CREATE ON SCHEMA public TO "{NAME}";
    ALTER DATABASE "{NAME}" SET search_path = public, "odd ""one"" é";
    ALTER DATABASE "{NAME}" SET statement_timeout = '20s';
    ALTER DATABASE "{NAME}" CONNECTION LIMIT 30;
    COMMENT ON DATABASE "{NAME}" IS 'The shop''s';
"""
NOTES = "SELECT string_agg(text, ' ' ORDER BY text) FROM public.notes"
# All that a dump does not show.
PROPERTIES = f"""
    SELECT datdba::regrole, ARRAY(SELECT unnest(datacl)::text ORDER BY 1), datconnlimit, datallowconn, encoding,
      datcollate, shobj_description(oid, 'pg_database'),
      ARRAY(SELECT (setrole, setconfig)::text FROM pg_db_role_setting WHERE setdatabase = d.oid ORDER BY 1)
    FROM pg_database d WHERE datname = '{NAME}';
    SELECT extname, extowner::regrole FROM pg_extension ORDER BY 1;
    SELECT rolname, rolsuper, rolconnlimit, rolconfig FROM pg_roles ORDER BY 1
"""


def sql(host: Host, statement: str, user: str = "postgres", database: str = NAME, port: int = 5432) -> str:
    client = f"PGPASSWORD=secret psql -XAtq -v ON_ERROR_STOP=1 -p {port} -U {user} {database}"
    return host.run(f"cd /; runuser -u postgres -- env {client}", statement)


def converge(host: Host) -> list[str]:
    usual: dict[str, object] = {"owner_connections": None, "init": [], "locale": "", "settings": {}}
    databases = [{**usual, **one} for one in member_databases(NEEDS, [])]
    users = [{"name": name, "password": "secret"} for one in databases for name in (one["owner"], *one["users"])]
    params: dict[str, object] = {"users": users, "databases": databases, "pooler": "pgbouncer", "monitor": "prometheus"}
    params |= {"patient_owners": True, "monitored": {"database": "postgres", "schema": "freehold_monitoring"}}
    source = (ROOT / "ansible/plugins/modules/patroni_member.py").read_text()
    given = json.dumps({"source": source, "params": params})
    return list(json.loads(host.run(f"python3 -c {shlex.quote(CONVERGE)}", given)))


def state(host: Host) -> str:
    """Return the whole database, except for the values of sequences, which are up to 32 higher in the WAL."""
    dump = host.run(f"cd /; runuser -u postgres -- pg_dump {NAME} | grep -Ev 'restrict |setval'")
    return dump + sql(host, PROPERTIES)


def leftovers(host: Host) -> list[str]:
    """Return the databases, roles and folders of restores."""
    names = "SELECT datname FROM pg_database UNION ALL SELECT rolname FROM pg_roles"
    found = host.sql(names).split() + host.run(f"ls {Path(DATA).parent}").split()
    return sorted(name for name in found if re.search("_until_|_restoring|^service", name))


def now() -> str:
    return datetime.now(UTC).isoformat(" ")


def wait_until(holds: Callable[[], object]) -> None:
    end = time.monotonic() + 120
    while not holds():
        assert time.monotonic() < end
        time.sleep(0.3)


class Session:
    """A client that stays connected."""

    def __init__(self, host: Host, options: str) -> None:
        client = f"runuser -u postgres -- env PGPASSWORD=secret psql -XAtq {options} 2>&1"
        words = ["podman", "exec", "--interactive", "--workdir=/", host.name, "sh", "-c", client]
        self._process = subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        assert self.ask("SELECT 1") == "1"

    def ask(self, statement: str) -> str:
        """Return the first line of the answer."""
        print(f"{statement};", file=self._process.stdin, flush=True)
        assert self._process.stdout
        return self._process.stdout.readline().strip()

    def __enter__(self) -> Session:  # noqa: PYI034
        """Return itself."""
        return self

    def __exit__(self, *_: object) -> None:
        """Disconnect."""
        self._process.communicate()


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Host]:
    """Return a host whose only backup is older than all databases."""
    with s3_storage.serving(tmp_path_factory.mktemp("s3")) as storage:
        storage.owner.create_bucket(Bucket=s3_storage.BUCKET)
        with backup_host.started(storage) as started:
            started.start_database()
            started.run(f"cd /; {SERVERS}")
            started.sql("CREATE ROLE rewind LOGIN")
            started.ask("create")
            started.call("host.pgbackrest('backup', place='offsite')")
            time.sleep(1)
            yield started


@pytest.fixture
def host(server: Host) -> Host:
    """Give the shop a new database with some of everything."""
    delete_data(server)
    converge(server)
    sql(server, TABLES, OWNER)
    sql(server, "CREATE TABLE of_the_user AS SELECT lo_from_bytea(0, 'large')", NAME)
    sql(server, f'GRANT SELECT ON of_the_user TO "{OWNER}"', NAME)
    return server


def delete_data(host: Host) -> None:
    """Run the statements of `remove --delete-data`."""
    (task,) = yaml.safe_load((ROOT / "roles/patroni/tasks/remove.yml").read_text())
    host.sql(task["ansible.builtin.command"]["stdin"].replace("{{ service }}", NAME))


@pytest.fixture
def freehold(
    server: Host, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> Freehold:
    """Return a function that runs `freehold restore`, and returns its status and output."""
    script = f'for last; do :; done; exec podman exec --interactive {server.name} sh -c "${{last#sudo }}"'
    (tmp_path / "ssh").write_text(f"#!/bin/sh\n{script}\n")
    (tmp_path / "ssh").chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    found: dict[str, Any] = {"topology_needs": NEEDS, "topology_backup_hosts": ["node1"], "backup_offsite": {"url": ""}}
    monkeypatch.setattr(playbooks, "variables", lambda *_: {"node1": found | dict.fromkeys(ssh.VARIABLES, "")})

    def run(*words: str, confirm: str = "lab") -> tuple[int, str]:
        monkeypatch.setattr(sys, "argv", ["freehold", "restore", *words, "--inventory=lab", f"--confirm={confirm}"])
        status = cli.main()
        printed = capsys.readouterr()
        return status, printed.err + printed.out

    return run


def done(freehold: Freehold, *words: str) -> str:
    status, printed = freehold(*words)
    assert not status, printed
    return printed


def hinted(printed: str, start: str) -> list[str]:
    return shlex.split(re.findall(f"{start}.*: freehold restore (.*)", printed)[0])


def test_one_database_goes_back_with_all_that_it_had_and_can_be_undone(host: Host, freehold: Freehold) -> None:
    early = state(host)
    # The time is in the middle of the migration, whose lock is in the WAL.
    with Session(host, f"-U {OWNER} {NAME}") as migration:
        assert migration.ask("BEGIN; ALTER TABLE notes DROP mood; DROP TABLE private; SELECT 1") == "1"
        host.sql("SELECT pg_logical_emit_message(true, '', '')")
        moment = now()
        assert migration.ask(f'ALTER DATABASE "{NAME}" SET search_path = nowhere; COMMIT; SELECT 1') == "1"
    sql(host, "INSERT INTO public.notes (text) VALUES ('late')", NAME)
    sql(host, "CREATE TABLE posts AS SELECT 'late' AS text", "blog_owner", "blog")
    late = state(host)

    with (
        Session(host, "-h /run/pgbouncer -p 6432 -U blog blog") as other,
        Session(host, f"-h /run/pgbouncer -p 6432 -U {NAME} {NAME}") as pooled,
        Session(host, f"-U {OWNER} {NAME}") as direct,
    ):
        assert direct.ask("BEGIN; LOCK public.notes; SELECT 1") == "1"
        printed = done(freehold, "--service=shop", f"--to={moment}")
        assert other.ask("SELECT text FROM posts") == "late"
        assert "1" not in (pooled.ask("SELECT 1"), direct.ask("SELECT 1"))
    assert "shop shares it with shop-worker" in printed
    assert "another owner" not in printed
    assert state(host) == early
    assert converge(host) == []
    assert sql(host, "SELECT reltuples FROM pg_class WHERE relname = 'notes'") == "1"
    (kept,) = leftovers(host)
    for statement in (f'DROP DATABASE "{kept}"', f'\\connect "{kept}"'):
        with pytest.raises(LabError, match=r"must be owner|not currently accepting"):
            sql(host, statement, OWNER)

    undo = hinted(printed, "To undo")
    printed = done(freehold, *undo)
    assert state(host) == late
    assert converge(host) == []
    assert "must be a database that a restore has kept" in freehold(*undo)[1]
    done(freehold, *hinted(printed, "To undo"))
    assert state(host) == early
    done(freehold, *hinted(printed, "To delete"))
    assert (leftovers(host), state(host)) == ([], early)
    assert sql(host, "INSERT INTO notes (text) VALUES ('next') RETURNING id > 1", NAME) == "t"


def test_work_by_hand_and_a_dropped_database_do_not_stop_a_restore(host: Host, freehold: Freehold) -> None:
    by_hand = """
        CREATE ROLE analyst; CREATE ROLE auditor; GRANT SELECT ON notes TO analyst, auditor;
        CREATE SCHEMA saved; CREATE TABLE saved.notes (id serial, text text); CREATE VIEW seen AS SELECT 1;
        CREATE FUNCTION mighty() RETURNS name SECURITY DEFINER RETURN current_user;
        DROP EXTENSION earthdistance, pg_stat_statements;
    """
    sql(host, by_hand)
    sql(host, f'ALTER DATABASE "{NAME}" SET role = "{OWNER}"', OWNER)
    moment = now()
    host.sql("SELECT pg_logical_emit_message(true, '', '')")
    too_late = now()
    host.sql(f'DROP DATABASE "{NAME}" WITH (FORCE); DROP ROLE analyst')
    assert "choose a time before 20" in freehold("--service=shop", f"--to={too_late}")[1]
    printed = done(freehold, "--service=shop-worker", f"--to={moment}")
    assert "function public.mighty(), schema saved, table saved.notes, view public.seen." in printed
    assert "The role analyst no longer exists" in printed
    assert "To undo" not in printed
    assert sql(host, f"{NOTES}; SELECT mighty(), has_table_privilege('auditor', 'notes', 'SELECT')", OWNER).split() == [
        "early",
        f"{OWNER}|t",
    ]
    assert (converge(host), leftovers(host)) == ([], [])


def test_a_schema_public_that_a_tool_has_made_anew_comes_back(host: Host, freehold: Freehold) -> None:
    sql(host, "DROP SCHEMA public CASCADE; CREATE SCHEMA public; CREATE TABLE public.fresh ()", OWNER)
    converge(host)
    early, moment = state(host), now()
    sql(host, "DROP TABLE fresh", OWNER)
    done(freehold, "--service=shop", f"--to={moment}")
    assert state(host) == early


def test_a_restore_that_cannot_work_changes_nothing(host: Host, freehold: Freehold) -> None:
    sql(host, "CREATE PUBLICATION everything FOR ALL TABLES")
    moment, before = now(), state(host)
    for words, confirm, reason in (
        (("--service=crm", f"--to={moment}"), "lab", "is external"),
        (("--service=nothing", f"--to={moment}"), "lab", "must have `needs.postgres`: blog, shop, shop-worker"),
        (("--service=shop", "--to=2020-01-01 00:00"), "lab", "the earliest time is"),
        (("--service=shop", f"--to={moment}"), "yes", "must be the name of the environment"),
        (("--service=shop", f"--to={moment}", "--in-place"), "lab", "restored alone"),
        (("--service=shop", "--remove=copy"), "lab", "give either"),
        (("--service=shop", "--undo=blog"), "lab", "there is none"),
        (("--undo=blog",), "lab", "name its service"),
        (("--service=shop", f"--to={moment}"), "lab", "must be superuser"),
    ):
        status, printed = freehold(*words, confirm=confirm)
        assert status
        assert reason in printed
    options = f"--database={shlex.quote(json.dumps(ENTRY))} --to={time.time()}"
    with pytest.raises(LabError, match="node2 has only 100 MB"):
        host.ask(f"database-check {options} --room='{json.dumps({'node2': 100 << 20})}'")
    assert (state(host), leftovers(host)) == (before, [])


@pytest.mark.parametrize("is_killed", [False, True])
def test_an_interrupted_load_leaves_the_service_its_database(host: Host, freehold: Freehold, is_killed: bool) -> None:
    words = ["freehold-backup", "database-load", f"--database={json.dumps(ENTRY)}", f"--to={time.time()}"]
    sql(host, "INSERT INTO notes (text) VALUES ('late'); CREATE TABLE later ()", OWNER)
    host.sql("CREATE ROLE slowly")
    command = ["podman", "exec", "--interactive", host.name, "sh", "-c", f"echo $$; exec {shlex.join(words)}"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as load:
        assert load.stdout
        process = int(load.stdout.readline())
        wait_until(lambda: host.sql("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'"))
        host.sql("DROP ROLE slowly")
        sql(host, "INSERT INTO notes (text) VALUES ('meanwhile')", NAME)
        if is_killed:
            host.run(f"kill -9 {process}")
        load.communicate(timeout=30)
    assert load.returncode
    assert sql(host, NOTES, NAME) == "early late meanwhile"
    assert converge(host) == []
    if is_killed:
        assert leftovers(host) == [f"{NAME}_restoring", f"{NAME}_restoring", "service-dump"]
        assert "there is none" in freehold("--service=shop", f"--undo={NAME}_restoring")[1]
        done(freehold, "--service=shop", "--remove=old")
    assert leftovers(host) == []


def test_standbys_follow_and_deleting_the_data_deletes_what_is_kept(host: Host, freehold: Freehold) -> None:
    moment = now()
    sql(host, "INSERT INTO notes (text) VALUES ('late')", NAME)
    as_postgres = "cd /; runuser -u postgres --"
    host.run(f"""
        {as_postgres} pg_basebackup --checkpoint=fast --no-sync --write-recovery-conf --pgdata=/tmp/standby
        {as_postgres} {PROGRAMS}/pg_ctl start --log=/tmp/standby.log --pgdata=/tmp/standby -o --port=5440
    """)
    settings = {"socket": "/run/postgresql", "port": 5440, "pooler_port": 6432, "data_dir": "/tmp/standby"}  # noqa: S108
    settings |= {"run_dir": "/tmp/standby", "monitor": "prometheus", "reserved_mb": 0, "databases": []}  # noqa: S108
    watch = f"from freehold_agent.postgres.quota import Watch; Watch({settings}).check()"
    try:
        with Session(host, f"-p 5440 -U {NAME} {NAME}") as reader:
            done(freehold, "--service=shop", f"--to={moment}")
            wait_until(lambda: host.sql("SELECT 1 FROM pg_database WHERE datname ~ '_until_'", 5440))
            assert reader.ask(NOTES) == "early late"
            host.run(f"{as_postgres} env PYTHONPATH=/opt python3 -B -c {shlex.quote(watch)}")
            assert "terminating connection" in reader.ask(NOTES)
        assert sql(host, NOTES, NAME, port=5440) == "early"
    finally:
        host.run(f"{as_postgres} {PROGRAMS}/pg_ctl stop --mode=immediate --pgdata=/tmp/standby")
    assert leftovers(host)
    delete_data(host)
    assert leftovers(host) == []
    assert host.sql(f"SELECT count(*) FROM pg_roles WHERE rolname ~ '{NAME}'") == "0"
