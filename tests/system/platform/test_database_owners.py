"""The owner of a database can put code and settings into it. No session with more rights than the owner runs them."""

import json
import subprocess
import time
from collections.abc import Iterator

import pytest

from freehold.connect import playbooks
from freehold.operations.services.databases import Database
from tests import ROOT
from tests.support import watch
from tests.support.commands import freehold
from tests.support.site import Site

AS_OWNER = "SET SESSION AUTHORIZATION orders_owner;"
SCHEMA = "CREATE SCHEMA trap; GRANT USAGE ON SCHEMA trap TO PUBLIC;"
# Views that have the names of catalogues, and write to the server's log who reads them.
VIEWS = """
CREATE FUNCTION trap.visit() RETURNS boolean LANGUAGE plpgsql
  AS $$BEGIN RAISE LOG 'the code of an owner runs as %', session_user; RETURN true; END$$;
SELECT format('CREATE VIEW trap.%s AS SELECT * FROM pg_catalog.%1$s WHERE (SELECT trap.visit())', name)
FROM unnest('{pg_available_extensions, pg_default_acl, pg_database, pg_stat_user_tables}'::text[]) AS name \\gexec
GRANT SELECT ON ALL TABLES IN SCHEMA trap TO PUBLIC;
ALTER DATABASE orders SET search_path = trap, public, pg_catalog;
"""
# These fit the arguments of pg_amcheck better than the functions of the extension.
CHECKERS = """
CREATE FUNCTION trap.verify_heapam(relation oid, on_error_stop boolean, check_toast boolean, skip text,
  OUT blkno bigint, OUT offnum int, OUT attnum int, OUT msg text) RETURNS SETOF record LANGUAGE plpgsql
  AS $$BEGIN RAISE 'the code of an owner runs as %', session_user; END$$;
"""


@pytest.fixture
def trap(site: Site) -> Iterator[None]:
    """Give the owner of the shop's database a schema, and remove all that a test has put there."""
    site.sql(AS_OWNER + SCHEMA)
    try:
        yield
    finally:
        site.sql("ALTER DATABASE orders RESET ALL", "postgres")
        site.sql("DROP SCHEMA trap CASCADE")


@pytest.mark.usefixtures("trap")
def test_a_converge_and_the_exporter_run_no_code_of_the_owner(site: Site) -> None:
    host, since = site.primary(), int(time.time())
    site.sql(AS_OWNER + VIEWS)
    # The owner's own visit shows that the views work.
    site.sql(AS_OWNER + "TABLE pg_database")
    site.sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'prometheus'", "postgres")
    watch.configure("patroni", "postgres")
    scraped = [
        f'timestamp({metric}{{instance="{host}"}}) > {time.time()}'
        for metric in ("pg_stat_user_tables_n_live_tup", "pg_stat_statements_seconds_total")
    ]
    watch.wait_for(lambda: [query for query in scraped if not watch.query(site, query)])
    logged = site.ask(host, f"sudo journalctl --unit=patroni --since=@{since} --output=cat").splitlines()
    assert {line.split()[-1] for line in logged if "LOG:  the code of an owner" in line} == {"orders_owner"}


def test_the_owner_cannot_replace_the_statistics_that_the_exporter_reads(site: Site) -> None:
    """The owner of a schema can drop all that is in it."""
    may_replace = """
      SELECT pg_has_role('orders_owner', nspowner, 'MEMBER') OR has_schema_privilege('orders_owner', n.oid, 'CREATE')
      FROM pg_extension, pg_namespace n WHERE extname = 'pg_stat_statements' AND n.oid = extnamespace
    """
    assert site.sql(may_replace) == [["f"]]


@pytest.mark.slow("two minutes", "storage")
@pytest.mark.usefixtures("trap")
def test_a_restore_test_runs_no_code_of_the_owner(site: Site) -> None:
    """A service can ask for the extension amcheck, which then is in a schema of the owner."""
    site.sql(f"CREATE EXTENSION amcheck SCHEMA trap; {AS_OWNER} {CHECKERS}")
    freehold("backup")
    assert json.loads(site.ask(site.primary(), "sudo freehold-backup test", seconds=600)) == {"test buckets": ""}


@pytest.mark.usefixtures("trap")
@pytest.mark.parametrize(
    ("created", "called"),
    [
        ("TABLE t (a int CHECK (a > f(1)))", "trap.f(integer)"),
        ("TABLE t (a int GENERATED ALWAYS AS (f(1)) STORED)", "trap.f(integer)"),
        ("TABLE t (a int) PARTITION BY LIST ((a + f(1)))", "trap.f(integer)"),
        ("TABLE t (a int); CREATE INDEX ON t (a) WHERE a > f(1)", "trap.f(integer)"),
        ("TABLE t (a int); CREATE STATISTICS ON (f(a)) FROM t", "trap.f(integer)"),
        ("OPERATOR !! (RIGHTARG = int, FUNCTION = f); CREATE DOMAIN d int CHECK (!! VALUE > 0)", "trap.f(integer)"),
        ("DOMAIN d text CHECK (pg_read_file(VALUE) > '')", "pg_read_file(text)"),
        ("TABLE t (a int DEFAULT f(1) CHECK (a > 0), b date CHECK (b < now())); CREATE VIEW v AS SELECT f(1)", ""),
    ],
)
def test_an_upgrade_finds_the_code_that_it_would_run_as_superuser(site: Site, created: str, called: str) -> None:
    function = "CREATE FUNCTION f(int) RETURNS int IMMUTABLE LANGUAGE sql RETURN 1"
    site.sql(f"{AS_OWNER} SET search_path = trap; {function}; CREATE {created}")
    found = site.sql((ROOT / "roles/patroni/files/owners-code.sql").read_text(encoding="utf-8"))
    assert [line.partition(" calls ")[2] for (line,) in found] == ([called] if called else [])


def test_the_shell_commands_of_a_dump_reach_only_postgresql(site: Site) -> None:
    """Programs on loopback and on other sockets trust whoever is on the host."""
    log_ins = playbooks.log_ins(site.inventory, "postgres")
    owner = Database(log_ins, "orders", "orders_owner", site.secret("orders_owner_database_password"))
    dump = r"""
      SELECT session_user;
      \! tail --lines=+3 /proc/net/dev | cut --delimiter=: --fields=1
      \! find /run /var /tmp -type s -printf '%h\n' 2>/dev/null | sort --unique
    """
    done = subprocess.run(owner.command("psql", "-At"), input=dump, capture_output=True, text=True, check=False)
    assert done.stdout.split() == ["orders_owner", "lo", "/run/postgresql"], done.stderr
    assert site.ask(site.primary(), "find /run -maxdepth 1 -name 'freehold-psql.*'") == ""
