"""Backups give the data back: as a copy, in place, and from each place."""

import base64
import json
import time
import uuid
from collections.abc import Iterator
from contextlib import closing
from datetime import UTC, datetime, timedelta

import pytest

from freehold.connect import playbooks
from tests.support import buckets, health, ledger, people, watch
from tests.support.commands import freehold
from tests.support.orders import Load
from tests.support.site import HostError, Site

COPY = "sudo -u postgres psql -XAtq -v ON_ERROR_STOP=1 --port 5433 postgres"
RCLONE = "sudo freehold-backup rclone"
NOTES = "SELECT string_agg(text, ' ' ORDER BY text) FROM notes"
# The goal for a database of 1 GB.
RESTORE_SECONDS = 300
FIND_TEST = "find /var/lib/postgresql -maxdepth 2 -name test"
UNTIL_TEST_BEGINS = f"timeout 200 sh -c 'until {FIND_TEST} | grep -q .; do sleep 0.1; done'"


def note(site: Site, text: str) -> str:
    """Commit a row, and return a time right after that."""
    site.sql(f"INSERT INTO notes VALUES ('{text}')", "postgres")  # noqa: S608  (our own text)
    return datetime.now(UTC).isoformat(" ")


def on_primary(site: Site, command: str) -> dict[str, str]:
    results: dict[str, str] = json.loads(site.ask(site.primary(), f"sudo freehold-backup {command}", seconds=600))
    return results


def archived(site: Site, repository: int) -> str:
    """Return the newest WAL segment at a place."""
    said = site.ask(site.groups["data"][0], f"sudo -u postgres pgbackrest info --output=json --repo={repository}")
    return str(json.loads(said)[0]["archive"][-1]["max"])


@pytest.fixture(autouse=True)
def notes(site: Site) -> Iterator[None]:
    """Wait for the first backup, which a timer makes, and create a table."""
    done = 'freehold_backup_done_timestamp_seconds{part="platform"}'
    watch.wait_for(lambda: [] if watch.query(site, done) else ["no backup yet"])
    site.sql("DROP TABLE IF EXISTS notes; CREATE TABLE notes (text text)", "postgres")
    yield
    site.sql("DROP TABLE IF EXISTS notes, large", "postgres")


def test_a_copy_has_a_table_as_it_was_before_it_was_dropped(site: Site) -> None:
    host, moment = site.groups["data"][0], note(site, "early")
    note(site, "late")
    site.sql("DROP TABLE notes", "postgres")
    try:
        assert "--port 5433" in freehold("restore", "--to", moment)
        assert site.ask(host, COPY, NOTES) == "early\n"
        with pytest.raises(HostError, match="read-only"):
            site.ask(host, COPY, "DELETE FROM notes")
    finally:
        site.ask(host, "sudo freehold-backup remove-copy")


def test_an_operator_s_rclone_passes_every_byte_through(site: Site) -> None:
    name = f"buckets:replaced/{uuid.uuid4().hex}"
    script = f"printf ' \\377\\000\\r\\n' | {RCLONE} rcat {name} && {RCLONE} cat {name} | od -An -tx1"
    assert site.ask(site.primary(), f"{script} && {RCLONE} deletefile {name}").split() == ["20", "ff", "00", "0d", "0a"]


@pytest.mark.slow("a minute", "storage")
def test_a_restore_that_cannot_work_leaves_the_database_running(site: Site) -> None:
    started = site.sql("SELECT pg_postmaster_start_time()")
    with pytest.raises(AssertionError, match="must be the name of the environment"):
        freehold("restore", "--to", note(site, "a"), "--in-place")
    with pytest.raises(AssertionError, match="the earliest time is"):
        freehold("restore", "--to", "2020-01-01 00:00", "--in-place", "--confirm", site.inventory)
    with pytest.raises(HostError, match="A recovery needs empty servers"):
        on_primary(site, "recover-begin")
    assert site.sql("SELECT pg_postmaster_start_time()") == started


@pytest.mark.slow("two minutes", "storage")
def test_the_nightly_test_notices_missing_wal_until_the_next_backup(site: Site) -> None:
    host = site.primary()
    assert "freehold-restore-test.timer" in site.ask(host, "systemctl list-timers")
    on_primary(site, "flush")
    lost = archived(site, 1)
    on_primary(site, "flush")
    site.ask(host, f"{RCLONE} delete buckets-plain:postgresql/archive --include '{lost}-*'")
    assert "WAL is missing" in on_primary(site, "test")["test buckets"]
    before = int(time.time())
    assert "test (buckets) is done" in freehold("backup", "--test")
    assert json.loads(freehold("backups", "--json"))["places"]["buckets"]["tested"] >= before
    # Another host finds that the test of this night is done.
    other = site.groups["data"][-1]
    site.ask(other, "sudo systemctl start freehold-restore-test")
    recorded = f'freehold_backup_done_timestamp_seconds{{part="test", instance="{other}"}} >= {before}'
    watch.wait_for(lambda: [] if watch.query(site, recorded) else [recorded])


@pytest.mark.slow("a minute", "storage")
def test_the_next_night_removes_an_interrupted_test(site: Site) -> None:
    """Another host has done that night's test."""
    host, other = site.groups["data"][-1], site.groups["data"][0]
    script = f"""
        systemd-run --collect --unit=interrupted freehold-backup test
        {UNTIL_TEST_BEGINS}
        systemctl stop interrupted
    """
    site.ask(host, "sudo sh -e", script, RESTORE_SECONDS)
    site.ask(other, "sudo freehold-backup test", seconds=600)
    site.ask(host, "sudo systemctl start freehold-restore-test", seconds=600)
    assert site.ask(host, f"sudo {FIND_TEST}") == ""


@pytest.mark.slow("a minute", "storage")
def test_a_restore_stops_before_the_disk_is_full(site: Site) -> None:
    """A file takes the room, as WAL does that has been written since the backup."""
    host = site.groups["data"][0]
    script = f"""
        cd /var/lib/postgresql; trap 'rm -f filler' EXIT
        freehold-backup test &
        {UNTIL_TEST_BEGINS}
        fallocate --length $(($(df --output=avail --block-size=1M . | tail -1) - 750))M filler
        wait
    """
    assert "MB were left" in json.loads(site.ask(host, "sudo sh -e", script, 600))["test buckets"]
    assert site.ask(host, f"sudo {FIND_TEST}") == ""


@pytest.mark.slow("two minutes", "storage")
def test_backups_are_encrypted_and_incremental_until_a_full_one_is_due_and_expire(site: Site) -> None:
    host, pgbackrest = site.primary(), "sudo -u postgres pgbackrest --stanza=main --repo=1"
    expired, kept = (f"{datetime.now(UTC) - timedelta(days):%Y%m%dT%H%M%SZ}.tar.gz" for days in (14.1, 13.9))
    for name in (expired, kept):
        site.ask(host, f"{RCLONE} touch buckets:platform/{name}")
    on_primary(site, "back-up")
    site.ask(host, "sudo sed -i -E 's/(\"full_days\": )[^,}]+/\\10/' /etc/freehold/backup/settings.json")
    try:
        on_primary(site, "back-up")
    finally:
        watch.configure("backup", "data")
    *_, incremental, full = json.loads(site.ask(host, f"{pgbackrest} info --output=json"))[0]["backup"]
    assert (incremental["type"], full["type"]) == ("incr", "full")
    manifest = f"buckets-plain:postgresql/backup/main/{full['label']}/backup.manifest"
    assert site.ask(host, f"{RCLONE} cat --head 8 {manifest}") == "Salted__"
    # pgBackRest takes the age of a backup from the database's clock, so no test can make an old one.
    options = site.ask(host, f"{pgbackrest} expire --dry-run --log-level-console=info").split()
    assert {"--repo1-retention-full=14", "--repo1-retention-full-type=time"} <= set(options)
    names = sorted(site.ask(host, f"{RCLONE} lsf buckets:platform").split())
    assert {expired, kept} & set(names) == {kept}
    site.ask(host, f"{RCLONE} deletefile buckets:platform/{kept}")
    snapshot = f"""
        set -e; cd "$(mktemp -d)"; {RCLONE} copyto buckets:platform/{names[-1]} "$PWD/archive" >&2
        sudo cat archive | tar -xz ./etcd.db
        etcdctl snapshot status etcd.db >&2; grep -ac /service/freehold/leader etcd.db; rm -f archive etcd.db
    """
    assert int(site.ask(host, snapshot))


@pytest.mark.slow("five minutes", "storage")
def test_an_s3_address_as_the_second_place_gets_everything_and_may_fail(site: Site) -> None:
    """The address is that of one host's gateway, so that the place can fail alone."""
    keys = next(iter(playbooks.variables(site.inventory, "data", "topology_bucket_keys").values()))
    server, name = next(host for host in site.groups["data"] if host != site.primary()), uuid.uuid4().hex
    place = {
        "url": f"https://{server}:9443/backups/{name}",
        "access_key": "backups:freehold",
        "secret_key": keys["topology_bucket_keys"]["backups"],
        "ca": site.authority.read_text(),
    }
    try:
        watch.configure("backup", "data", backup_offsite=place)
        on_primary(site, "create")
        assert on_primary(site, "protection") == {"state": "unprotected", "reason": "the bucket keeps no versions"}
        with closing(buckets.client(buckets.access(buckets.PUBLIC))) as s3:
            s3.put_object(Bucket=buckets.PUBLIC, Key=name, Body=b"private words")
            assert set(on_primary(site, "back-up").values()) == {""}
            assert site.ask(server, f"{RCLONE} cat offsite:objects/pictures/{name}") == "private words"
            stored = base64.b64decode(
                site.ask(server, f"{RCLONE} cat offsite-plain:objects/pictures/{name}.bin | base64")
            )
            assert stored.startswith(b"RCLONE")
            assert b"private" not in stored
            s3.delete_object(Bucket=buckets.PUBLIC, Key=name)
        # A bucket that fails stops neither the others nor the deletion of what has expired.
        site.ask(server, f"{RCLONE} rcat offsite:replaced/20200101T000000Z/pictures/{name}", "expired")
        site.ask(site.primary(), """sudo sed -i 's/"pictures"/"gone",&/' /etc/freehold/backup/settings.json""")
        assert [error[:5] for error in on_primary(site, "back-up").values() if error] == ["gone:"]
        site.ask(site.primary(), """sudo sed -i 's/"gone",//' /etc/freehold/backup/settings.json""")
        assert site.ask(server, f"{RCLONE} cat offsite:replaced --include {name}") == "private words"
        assert on_primary(site, "test") == {"test buckets": "", "test offsite": ""}
        moment = datetime.fromisoformat(note(site, "early")).timestamp()
        note(site, "late")
        on_primary(site, "flush")
        try:
            # What `restore --from offsite` runs. That command needs the place in the inventory.
            site.ask(server, f"sudo freehold-backup copy --to={moment} --place=offsite", seconds=600)
            assert site.ask(server, COPY, NOTES) == "early\n"
            assert "/offsite.conf" in site.ask(server, COPY, "SHOW restore_command")
        finally:
            site.ask(server, "sudo freehold-backup remove-copy")

        site.ask(server, "sudo systemctl stop swift-gateway")
        for text in ("a", "b", "c"):
            note(site, text)
            segment = site.sql("SELECT pg_walfile_name(pg_switch_wal() - 1)")[0][0]
        primary = site.primary()
        own = f"{RCLONE} lsf -R --files-only buckets-plain:postgresql/archive --include '{segment}-*'"
        watch.wait_for(lambda: [] if site.ask(primary, own).strip() else ["the buckets lack the WAL"])
        results = on_primary(site, "back-up")
        assert (results["database buckets"], results["platform buckets"]) == ("", "")
        assert results["database offsite"]
        site.ask(server, "sudo systemctl start swift-gateway")
        watch.wait_for(lambda: [] if archived(site, 2) >= segment else ["the off-site storage lacks the WAL"])
    finally:
        site.ask(server, "sudo systemctl start swift-gateway")
        watch.configure("backup", "data")


@pytest.mark.slow("five minutes", "storage")
def test_a_restore_in_place_brings_a_gigabyte_back_in_five_minutes_and_can_be_undone(site: Site) -> None:
    # Half of each row is random, so that it compresses about as well as real data.
    row = "encode(sha512(random()::text::bytea), 'hex') || repeat('x', 128)"
    site.sql("CREATE TABLE large (number int, text text)", "postgres")
    for _ in range(10):
        site.sql(f"INSERT INTO large SELECT n, {row} FROM generate_series(1, 370000) n", "postgres")  # noqa: S608  (our own text)
    assert int(site.sql("SELECT pg_table_size('large')", "postgres")[0][0]) >= 1 << 30
    question = "SELECT count(*), sum(hashtext(text)) FROM large"
    rows = site.sql(question, "postgres")
    freehold("backup")
    user, early = people.new_user(), note(site, "early")
    site.sql("DROP TABLE large", "postgres")
    with people.browser(site) as client:
        assert people.sign_up(client, user)
    late = note(site, "late")
    for moment, wanted in ((early, "early"), (late, "early late")):
        started = time.monotonic()
        freehold("restore", "--to", moment, "--in-place", "--confirm", site.inventory, seconds=RESTORE_SECONDS)
        print(f"restored in {time.monotonic() - started:.0f} s")
        health.wait_until_whole(site)
        assert moment == late or site.sql(question, "postgres") == rows
        assert site.sql(NOTES, "postgres") == [[wanted]]
        note(site, "after")
        with people.browser(site) as client:
            assert bool(people.log_in(client, user)) == (moment == late)
    ledger.stock_up(site, ("RESTORED-1",))
    load = Load(site, ("RESTORED-1",), rate=10, most_seconds=3, name="restored")
    load.whole(60)
    assert not load.failed, load.complaint()
    assert not ledger.check(site, load.accepted).faults
    kept = json.loads(freehold("backups", "--json"))["folders"]
    assert {host: len(folders) for host, folders in kept.items()} == dict.fromkeys(site.groups["data"], 2)
    freehold("restore", "--remove", "old", "--confirm", site.inventory)
    assert json.loads(freehold("backups", "--json"))["folders"] == {}
