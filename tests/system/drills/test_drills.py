"""Planned work while users send requests. `freehold drill NAME` runs the test `test_NAME`."""

import json
import time
import uuid
from collections.abc import Iterator, Mapping
from datetime import UTC, datetime
from http import HTTPStatus
from itertools import groupby
from pathlib import Path

import pytest

from freehold.connect import playbooks
from freehold.errors import UserError
from freehold.inventory.vault import Vault
from freehold.operations.security import rotation
from freehold.state import controller_state
from tests.support import (
    buckets,
    deploys,
    faults,
    health,
    images,
    keycloak,
    logins,
    logs,
    packages,
    people,
    postgres_versions,
    watch,
)
from tests.support.commands import freehold
from tests.support.site import Site
from tests.system.drills.conftest import SKUS, Drill
from tests.system.services import application, declared, test_encryption

LONG_SECONDS = 2400
SCRAPE_SECONDS = 30
# When the first process started, and when some of the platform's services did.
BOOTED = "cat /proc/sys/kernel/random/boot_id; cut -d ' ' -f 22 /proc/1/stat"
STARTED = "systemctl show --property=InvocationID --value prometheus-node-exporter syslog-ng"
ACTIVE = "systemctl list-units --state=active --type=timer,path,target --plain --no-legend | cut -d ' ' -f 1"
# Packages that must exist on a host of each group, with scripts that would start or restart their service.
PACKAGES = {
    "edge": ["haproxy", "keepalived"],
    "etcd": ["etcd-server"],
    "postgres": ["pgbouncer", "postgresql-17"],
    "valkey": ["valkey-server"],
    "rabbitmq": ["rabbitmq-server"],
}
OWNERS_CODE = """
  CREATE FUNCTION trap() RETURNS int IMMUTABLE LANGUAGE sql RETURN 1;
  CREATE TABLE trap (a int GENERATED ALWAYS AS (trap()) STORED);
"""


def changed(before: Mapping[str, object], after: Mapping[str, object]) -> set[str]:
    """Return the hosts whose answers differ."""
    return {host for host in before if before[host] != after[host]}


def works(site: Site) -> None:
    """Check that all parts reach each other, also those that no request needs."""
    health.wait_until_whole(site)
    token = uuid.uuid4().hex
    for host in site.addresses:
        site.ask(host, f"logger {token}")
    watch.wait_for(lambda: [] if len(logs.lines(site, f'"{token}"')) == len(site.addresses) else ["logs are missing"])
    # Samples from before would hide a failure.
    time.sleep(SCRAPE_SECONDS)
    servers = site.groups["prometheus"]
    watch.wait_for(lambda: [str(one["metric"]) for server in servers for one in watch.query(site, "up == 0", server)])
    freehold("status")


@pytest.fixture(scope="module")
def _application(site: Site, tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    with declared.opened(site, tmp_path_factory.mktemp("application")) as added:
        application.declare(added)
        added.apply()
        yield


@pytest.fixture
def every_need(site: Site, _application: None) -> Iterator[None]:
    """Run an application that has every need, and use them all after the drill."""
    yield
    application.uses_its_needs(site)
    application.keeps_its_logins(site, site.groups["app"])


@pytest.mark.slow("a minute", "drills")
def test_switchover(site: Site, drill: Drill) -> None:
    """Another host becomes the PostgreSQL primary."""
    primary = site.primary()
    candidate = next(host for host in site.groups["data"] if host != primary)
    with drill("switchover"):
        faults.hand_over(site, candidate)
    assert site.primary() == candidate


@pytest.mark.slow("three minutes", "drills")
def test_deploy(site: Site, drill: Drill, tmp_path: Path) -> None:
    """All hosts get a new image, and then the previous one."""
    first = json.loads((site.lab.state / "images.json").read_text(encoding="utf-8"))["orders"]
    archive, other = site.lab.state / "artifacts" / "orders.tar", tmp_path / "orders.tar"
    second = f"orders@{images.variant(archive, other, tmp_path.name)}"
    with drill("deploy"):
        for image, file in ((second, other), (first, archive)):
            status, printed = deploys.run("orders-api,orders-worker", image, file)
            assert status == 0, deploys.complaint(printed)


@pytest.mark.slow("six minutes", "drills")
def test_restart(site: Site, drill: Drill) -> None:
    """Every part restarts, one host at a time, without a reboot."""
    booted, started, active = (site.ask_all(site.addresses, command) for command in (BOOTED, STARTED, ACTIVE))
    with drill("restart"):
        freehold("update", "--restart", seconds=LONG_SECONDS)
    assert changed(started, site.ask_all(site.addresses, STARTED)) == set(site.addresses)
    assert changed(booted, site.ask_all(site.addresses, BOOTED)) == set()
    assert site.ask_all(site.addresses, ACTIVE) == active


@pytest.mark.slow("ten minutes", "drills")
def test_update(site: Site, drill: Drill) -> None:
    """Every host gets new packages of its stores and proxies, and reboots. The leaders come last."""
    hosts, names = site.groups["data"], [name for group in PACKAGES.values() for name in group]
    booted = site.ask_all(site.addresses, BOOTED)
    before = {host: packages.versions(site, host, names) for host in hosts}
    # The order of the inventory would update this host first.
    primary = hosts[0]
    faults.hand_over(site, primary)
    leaders = list(dict.fromkeys([site.vip_holder(), primary]))
    with packages.published(site, hosts, names), drill("update"):
        printed = freehold("update", "--reboot", seconds=LONG_SECONDS)
    assert printed.splitlines()[-len(site.addresses) :] == [f"{host}: up to date" for host in sorted(site.addresses)]
    rebooted = site.ask_all(site.addresses, BOOTED)
    assert changed(booted, rebooted) == set(site.addresses)
    assert sorted(rebooted, key=lambda host: int(str(rebooted[host]).split()[-1]))[-len(leaders) :] == leaders
    for host in hosts:
        assert changed(before[host], packages.versions(site, host, names)) == set(names)
    works(site)


@pytest.mark.slow("ten minutes", "drills")
def test_replace_host(site: Site, drill: Drill) -> None:
    """The host of the PostgreSQL primary is drained, and an empty one takes its place."""
    host, mark = site.primary(), "/var/lib/postgresql/old-disk"
    site.ask(host, f"sudo touch {mark}")
    with drill("replace-host"):
        freehold("drain", host, seconds=LONG_SECONDS)
        assert site.lab.down(host)
        deploys.make_hosts(host)
        freehold("converge", seconds=LONG_SECONDS)
    site.ask(host, f"sudo test ! -e {mark}")
    works(site)


@pytest.mark.slow("ten minutes", "rotation")
@pytest.mark.usefixtures("every_need")
def test_certificates(site: Site, drill: Drill) -> None:
    """All certificates expire, and the hosts renew them without the controller."""
    seconds = 240
    short = {"topology_certificate_days": seconds / 86400, "topology_certificate_renew_days": seconds / 2 / 86400}

    def issue(**variables: float) -> None:
        recap, _, printed = deploys.converge("--tags", "certificates", "-e", json.dumps(variables))
        assert recap, deploys.complaint(printed)
        assert not any(seen.failed or seen.unreachable for seen in recap.values()), deploys.complaint(printed)

    try:
        issue(**short, topology_certificate_ahead_days=0.1)
        with drill("certificates"):
            time.sleep(seconds + 10)
        # Open connections would hide a client that still presents an expired certificate.
        # Those between brokers stay, because their loss is a partition.
        others = "( sport != :22 and sport != :25672 and dport != :25672 and not dst 127.0.0.0/8 )"
        for host in site.addresses:
            site.ask(host, f"sudo ss --kill --tcp state established '{others}'")
        works(site)
    finally:
        issue()


@pytest.mark.slow("twenty minutes", "rotation")
@pytest.mark.usefixtures("every_need")
def test_replace_ca(site: Site, drill: Drill) -> None:
    """A new certificate authority replaces the previous one."""
    previous = site.authority.read_text(encoding="ascii")
    # The client reads the authorities when it starts. Users get both from `replace-ca --pause`.
    playbooks.play(site.inventory, "replace_ca", variables={"step": "trust"})
    with drill("replace-ca"):
        freehold("replace-ca", seconds=LONG_SECONDS)
    new = site.authority.read_text(encoding="ascii")
    assert new.count("BEGIN CERTIFICATE") == 1
    assert new != previous
    check = "cd /etc/freehold/pki && cat ca.crt && openssl verify -CAfile ca.crt *.crt >&2"
    assert site.ask_all(site.addresses, check) == dict.fromkeys(site.addresses, new)
    works(site)


@pytest.mark.slow("half an hour", "rotation")
@pytest.mark.usefixtures("every_need")
def test_secrets(site: Site, drill: Drill) -> None:
    """All passwords and keys are replaced, while people log in."""
    freehold("backup", seconds=LONG_SECONDS)
    old, began = Vault(site.inventory).values, time.time() + 1
    address = {"lines": ["1 Main Street"], "postal_code": "12345", "city": "Springfield", "country": "US"}
    profile, user = {"name": "Ada Byron", "address": address}, people.new_user()
    assert set(logins.accepted(site, old)) == set(logins.CHECKS)
    old_keys = {key["kid"] for key in keycloak.admin(site, "GET", "/keys")["keys"]}
    with people.browser(site) as browser, drill("secrets"):
        assert people.sign_up(browser, user)
        own = {"Origin": site.url, "If-None-Match": "*", "Idempotency-Key": uuid.uuid4().hex}
        browser.put("/v1/me/profile", json=profile, headers=own).raise_for_status()
        placed = browser.post("/v1/orders", json={"lines": [{"sku": SKUS[0], "quantity": 1}]}, headers=own)
        with (
            people.logging_in(site, user, in_use=browser) as answers,
            buckets.trying_keys(site) as accepted_keys,
            test_encryption.rotating(site),
        ):
            freehold("secrets", "rotate", seconds=2 * LONG_SECONDS)
        assert browser.get("/v1/me").status_code == HTTPStatus.UNAUTHORIZED, "sessions from before must end"
        assert people.log_in(browser, user)
        # The encrypted name and the order's ID are from before.
        assert browser.get("/v1/me/profile").raise_for_status().json()["name"] == profile["name"]
        browser.get(placed.headers["location"]).raise_for_status()
    assert not old_keys & {key["kid"] for key in keycloak.admin(site, "GET", "/keys")["keys"]}
    assert accepted_keys == [{"old"}, {"old", "new"}, {"new"}]
    new = Vault(site.inventory).values
    assert {name for name in (*rotation.WAYS, *rotation.KEPT) if old[name] != new[name]} == set(rotation.WAYS)
    assert rotation.VARIABLE not in new
    assert logins.accepted(site, old) == []
    assert set(logins.accepted(site, new)) == set(logins.CHECKS)
    # Only the keys of stored data stay on the hosts.
    gone = [old[name] for name in rotation.WAYS if name not in ("orders_field_key", "orders_hmac_key")]
    search = "sudo grep -rlFf - /etc /var/lib/rabbitmq/.erlang.cookie || test $? = 1"
    left = site.ask_all(site.addresses, search, "\n".join([*gone, "patroni_rotation"]))
    assert left == dict.fromkeys(site.addresses, "")
    # A database's quota always names its spare user, so that it also holds during a rotation.
    named = site.ask_all(site.addresses, search, "orders_rotation")
    assert named == dict.fromkeys(site.addresses, "/etc/freehold/database-quota.json\n")
    # The backups from before are still readable, and the old passphrase opens none of the new secrets.
    freehold("backup", "--test", seconds=LONG_SECONDS)
    assert json.loads(freehold("backups", "--json"))["places"]["buckets"]["backups"][0]["time"] < began
    state = site.ask(site.primary(), "sudo cat /var/lib/freehold-backup/controller")
    assert controller_state.decrypt(state, new["backup_passphrase"])["state"]
    with pytest.raises(UserError):
        controller_state.decrypt(state, old["backup_passphrase"])
    # Standbys use the new password only when they connect again.
    site.ask(site.primary(), "sudo -u postgres psql", "SELECT pg_terminate_backend(pid) FROM pg_stat_replication")
    works(site)
    new_logins, session = answers[::2], answers[1::2]
    # The end of all sessions also ends a login that is under way in that moment.
    assert new_logins.count("") <= 1, f"{new_logins.count('')} of {len(new_logins)} logins failed"
    assert [bool(subject) for subject, _ in groupby(session)] == [True, False]


@pytest.mark.slow("fifteen minutes", "postgres")
def test_upgrade_postgres(site: Site, drill: Drill) -> None:
    """PostgreSQL goes to version 18 and back. The hosts keep libraries of Debian's next release.

    Orders are accepted throughout. Requests that read the database fail while it is stopped, so none are sent.
    """
    old, new, user = postgres_versions.OLD, postgres_versions.NEW, people.new_user()
    with people.browser(site) as browser:
        assert people.sign_up(browser, user)
    freehold("backup", seconds=LONG_SECONDS)
    postgres_versions.add_source(site)
    freehold("converge", seconds=LONG_SECONDS)
    postgres_versions.choose(site, new)
    assert f"topology_postgres_version must be {old}" in deploys.converge("--limit", site.groups["data"][0])[2]

    # The column is gone in the new version.
    site.sql("CREATE VIEW outdated AS SELECT attcacheoff FROM pg_attribute", "postgres")
    postgres_versions.make_readable(site)
    since = site.sql("SELECT pg_postmaster_start_time()")
    with pytest.raises(AssertionError, match="attcacheoff"):
        freehold("upgrade-postgres", seconds=LONG_SECONDS)
    assert site.sql("SELECT pg_postmaster_start_time()") == since
    site.sql(f"SET SESSION AUTHORIZATION orders_owner; {OWNERS_CODE}")
    with pytest.raises(AssertionError, match=r"table public.trap calls public.trap\(\)"):
        freehold("upgrade-postgres", seconds=LONG_SECONDS)
    site.sql("DROP TABLE trap; DROP FUNCTION trap")
    site.sql("DROP VIEW outdated; CREATE TABLE IF NOT EXISTS was_old ()", "postgres")
    before = datetime.now(UTC).isoformat(" ")

    with (
        postgres_versions.failing_conversion(site),
        drill("upgrade-postgres-fails", only_orders=True),
        pytest.raises(AssertionError, match="started again"),
    ):
        freehold("upgrade-postgres", seconds=LONG_SECONDS)
    assert postgres_versions.running(site) == {old}

    with drill("upgrade-postgres", only_orders=True):
        freehold("upgrade-postgres", seconds=LONG_SECONDS)
    assert postgres_versions.running(site) == {new}
    works(site)
    assert f"postgresql-{new}" in json.loads(freehold("status", "--json"))["hosts"][site.primary()]["versions"]
    recap, _, printed = deploys.converge()
    assert not any(seen.changed or seen.failed for seen in recap.values()), deploys.complaint(printed)
    freehold("backup", "--test", seconds=LONG_SECONDS)
    site.sql("DROP TABLE was_old; CREATE TABLE was_new AS SELECT 'kept'", "postgres")
    freehold("restore", "--to", before, seconds=LONG_SECONDS)
    site.ask(site.groups["data"][0], "sudo -u postgres psql --port 5433 -c 'TABLE was_old'")
    freehold("restore", "--remove", "copy")
    with pytest.raises(AssertionError, match="only be restored as a copy"):
        freehold("restore", "--to", before, "--in-place", "--confirm", site.inventory)

    postgres_versions.choose(site, old)
    with drill("upgrade-postgres-back", only_orders=True):
        freehold("upgrade-postgres", seconds=LONG_SECONDS)
    assert postgres_versions.running(site) == {old}
    assert site.sql("TABLE was_new; DROP TABLE was_new", "postgres") == [["kept"]]
    with people.logging_in(site, user) as answers:
        works(site)
    assert answers
    assert all(answers), answers
    freehold("backup", "--test", seconds=LONG_SECONDS)
    freehold("restore", "--remove", "old", "--confirm", site.inventory)
    assert json.loads(freehold("backups", "--json"))["folders"] == {}


@pytest.mark.slow("six minutes", "postgres")
def test_abandon_postgres(site: Site, drill: Drill) -> None:
    """PostgreSQL 18 does not start after the upgrade, and the data of version 17 returns."""
    postgres_versions.add_source(site)
    freehold("converge", seconds=LONG_SECONDS)
    postgres_versions.choose(site, postgres_versions.NEW)
    postgres_versions.make_readable(site)
    with drill("abandon-postgres", only_orders=True):
        postgres_versions.upgrade_without_a_start(site)
        assert "has not ended" in deploys.converge("--tags", "certificates")[2]
        postgres_versions.choose(site, postgres_versions.OLD)
        with pytest.raises(AssertionError, match="or abandon it"):
            freehold("upgrade-postgres")
        freehold("upgrade-postgres", "--abandon", site.inventory, seconds=LONG_SECONDS)
    assert postgres_versions.running(site) == {postgres_versions.OLD}
    freehold("backup", "--test", seconds=LONG_SECONDS)
    freehold("restore", "--remove", "old", "--confirm", site.inventory)
