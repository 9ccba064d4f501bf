"""The backup program, with Debian's rclone and pgBackRest, at S3 storage that has versions and permissions."""

import time
from collections.abc import Iterator

import pytest

from freehold.lab.machine import LabError
from freehold.operations.backup import recovery
from freehold.operations.backup.recovery_sheet import Sheet
from tests.integration import s3_storage
from tests.integration.containers import backup_host
from tests.integration.containers.backup_host import DATA, PROGRAMS, Host
from tests.integration.s3_storage import BUCKET, FOLDER, Storage, aws_policy

pytestmark = pytest.mark.slow("ten minutes", "programs")
RCLONE = "freehold-backup rclone"
ADD = "files.add('/etc/hostname', 'offsite:platform', '.tar.gz')"
NOTES = "SELECT string_agg(text, ' ' ORDER BY text) FROM notes"
STOP = f"cd /; runuser -u postgres -- {PROGRAMS}/pg_ctl stop --mode=immediate --pgdata={DATA}; rm -r {DATA}"
ODD = " a folder/Größe 1+1 %41?.txt"


@pytest.fixture
def storage(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Storage]:
    with s3_storage.serving(tmp_path_factory.mktemp("s3")) as served:
        for name in (BUCKET, *backup_host.OWN_BUCKETS):
            served.owner.create_bucket(Bucket=name)
        served.set_versioning("Enabled")
        yield served


@pytest.fixture
def host(storage: Storage) -> Iterator[Host]:
    with backup_host.started(storage) as started:
        yield started


def test_uploads_work_with_the_policy_for_aws_and_never_ask_for_a_version(storage: Storage, host: Host) -> None:
    """Cloudflare R2 returns the ID of a version, but answers 501 to a request that has one."""
    storage.failing["GetObjectVersion"] = (501, "NotImplemented")
    host.call(f"{ADD}; files.add('/etc/hostname', 'offsite-plain:controller', '')")
    for folder in ("offsite:platform", "offsite-plain:controller"):
        assert host.run(f"{RCLONE} cat {folder}") == host.run("cat /etc/hostname")
    host.run("head -c 6M /dev/urandom >/tmp/large")
    host.run(f"{RCLONE} copyto --retries=1 --s3-upload-cutoff=5M /tmp/large offsite:large")
    host.run(f"{RCLONE} cat offsite:large | cmp - /tmp/large")
    assert "GetObjectVersion" not in storage.asked


@pytest.mark.parametrize("more", [{"GetBucketVersioning"}, {"GetBucketVersioning", "DeleteObjectVersion"}])
def test_expiry_leaves_the_versions_alone(storage: Storage, host: Host, more: set[str]) -> None:
    storage.allowed |= more
    expired = f"{FOLDER}/replaced/20200101T000000Z/pictures/a/b.bin"
    storage.owner.put_object(Bucket=BUCKET, Key=expired, Body=b"expired")
    versions = storage.versions()
    host.call("files.back_up_objects('offsite')")
    assert (storage.objects(), storage.versions()) == ({}, versions)


def test_expiry_leaves_no_folders_where_storage_has_them(host: Host) -> None:
    """A local folder is such a place, as is SFTP."""
    host.run("printf '[disk]\\ntype = alias\\nremote = /tmp/disk\\n' >>/etc/freehold/backup/rclone.conf")
    host.run("mkdir -p /tmp/disk/replaced; cd /tmp/disk/replaced; mkdir -p 2020/a/b 2999/a; touch 2020/a/b/c 2999/a/c")
    host.call("files.back_up_objects('disk')")
    assert host.run("ls /tmp/disk/replaced") == "2999"


def now() -> int:
    """Return a time after all that has happened, and before all that follows. S3 counts whole seconds."""
    moment = int(time.time()) + 1
    time.sleep(moment + 1 - time.time())
    return moment


def verdict(host: Host) -> str:
    return "{state}: {reason}".format_map(host.ask("protection"))


def test_the_probe_finds_each_way_to_lose_versions_and_changes_nothing_else(storage: Storage, host: Host) -> None:
    storage.owner.put_object(Bucket=BUCKET, Key=f"{FOLDER}/backup", Body=b"backup")
    objects, versions = storage.objects(), storage.versions()
    for allowed, wanted in (
        (aws_policy(), "protected: "),
        (aws_policy() | {"DeleteObjectVersion"}, "unprotected: the hosts' key can delete versions"),
        (aws_policy() | {"PutBucketVersioning"}, "unprotected: the hosts' key can switch versions off"),
        (aws_policy() | {"PutBucketVersioning", "GetBucketVersioning"}, "unprotected: the hosts' key can switch"),
        (aws_policy() - {"GetObjectVersion"}, "unknown: the hosts' key cannot read versions"),
        (aws_policy() - {"ListBucketVersions"}, "unknown: the hosts' key cannot list versions"),
        (set(), "unknown: the hosts' key cannot write an object (403 AccessDenied)"),
    ):
        storage.allowed = allowed
        assert verdict(host).startswith(wanted)
        assert storage.owner.get_bucket_versioning(Bucket=BUCKET)["Status"] == "Enabled"
        assert storage.objects() == objects
        assert storage.versions() >= versions


def test_a_failure_of_the_storage_is_not_taken_for_protection(storage: Storage, host: Host) -> None:
    for action, error, wanted in (
        ("DeleteObjectVersion", (503, "SlowDown"), "unknown: "),
        ("DeleteObjectVersion", (400, "RequestTimeout"), "unknown: "),
        ("PutBucketVersioning", (500, "InternalError"), "unknown: "),
        ("GetObjectVersion", (501, "NotImplemented"), "unprotected: the bucket keeps no versions"),
    ):
        storage.failing = {action: error}
        assert verdict(host).startswith(wanted)
    host.configure(storage, storage.place() | {"url": "https://127.0.0.1:1/bucket"})
    said = verdict(host)
    assert said.startswith("unknown: curl")
    assert "secret" not in said


def test_the_probe_never_switches_versions_on(storage: Storage, host: Host) -> None:
    storage.allowed |= {"PutBucketVersioning"}
    storage.set_versioning("Suspended")
    storage.owner.create_bucket(Bucket="plain")
    for bucket in (BUCKET, "plain"):
        host.configure(storage, storage.place() | {"url": f"{storage.url}/{bucket}"})
        assert verdict(host) == "unprotected: the bucket keeps no versions"
    assert "PutBucketVersioning" not in storage.asked


def test_object_lock_protects_unless_the_key_can_bypass_it(storage: Storage, host: Host) -> None:
    storage.owner.create_bucket(Bucket="locked", ObjectLockEnabledForBucket=True)
    lock = {"ObjectLockEnabled": "Enabled", "Rule": {"DefaultRetention": {"Mode": "GOVERNANCE", "Days": 30}}}
    storage.owner.put_object_lock_configuration(Bucket="locked", ObjectLockConfiguration=lock)
    host.configure(storage, storage.place() | {"url": f"{storage.url}/locked/{FOLDER}"})
    storage.allowed |= {"DeleteObjectVersion", "PutBucketVersioning", "GetBucketObjectLockConfiguration"}
    assert verdict(host).startswith("protected: ")
    storage.allowed |= {"BypassGovernanceRetention"}
    assert verdict(host) == "unprotected: the hosts' key can bypass Object Lock"


def test_sftp_is_unknown_and_cannot_be_put_back(storage: Storage, host: Host) -> None:
    key = host.run("ssh-keygen -q -t ed25519 -N '' -f /tmp/key; cat /tmp/key")
    place = {"url": "sftp://keeper@127.0.0.1/shop", "private_key": key, "host_key": host.run("cat /tmp/key.pub")}
    host.configure(storage, place)
    assert verdict(host).startswith("unknown: the hosts can delete files")
    host.ask("recover-begin")
    with pytest.raises(LabError, match="SFTP has no versions"):
        host.ask("recover-rewind --to=1")


def back_up_files(host: Host, text: str) -> None:
    """Back up a text as the controller's state, the platform, a Valkey, an object and an image."""
    host.run(f"cd /tmp; printf {text} >text; cp text /var/lib/docker-registry/{text}")
    host.run(f"{RCLONE} copyto /tmp/text 'bucket-pictures:pictures/{ODD}'")
    folders = ("offsite-plain:controller", "offsite:platform", "offsite:valkey/shop/snapshots")
    added = [f"files.add('/tmp/text', '{folder}', '')" for folder in folders]
    host.call("; ".join([*added, "files.back_up_objects('offsite')", "files.back_up_images('offsite')"]))


def note(host: Host, text: str) -> None:
    """Commit a row, and wait until it is archived."""
    host.sql(f"CREATE TABLE IF NOT EXISTS notes (text text); INSERT INTO notes VALUES ('{text}')")  # noqa: S608  (our own text)
    host.ask("flush")


def test_ruined_backups_come_back_as_of_a_time_and_then_go_on(storage: Storage, host: Host) -> None:
    host.start_database()
    host.ask("create")
    host.call("repository.back_up('offsite')")
    note(host, "early")
    back_up_files(host, "early")
    good, moment = storage.objects(), now()
    note(host, "late")
    back_up_files(host, "late")
    storage.ruin()
    host.run(f"{STOP}; rm /var/lib/docker-registry/*; {RCLONE} delete bucket-pictures:pictures")
    versions = storage.versions()

    host.ask("recover-begin")
    with pytest.raises(LabError):
        host.ask("recover-database")
    assert host.ask(f"recover-rewind --to={moment}") > 0
    assert storage.objects() == good
    assert storage.versions() > versions
    for part in ("database", "objects", "images"):
        host.ask(f"recover-{part}")
    host.start_database()
    assert host.sql(NOTES) == "early"
    assert host.run(f"{RCLONE} cat 'bucket-pictures:pictures/{ODD}'; cat /var/lib/docker-registry/*") == "earlyearly"
    assert host.run(f"{RCLONE} cat offsite:platform; {RCLONE} cat offsite:valkey") == "earlyearly"

    # A second run of an interrupted recovery must keep the WAL of the recovered database.
    host.ask("create")
    note(host, "recovered")
    assert host.ask(f"recover-rewind --to={moment}") == 0
    with pytest.raises(LabError, match="already recovered"):
        host.ask(f"recover-rewind --to={moment + 1}")
    host.ask("recover-end")

    host.call("repository.back_up('offsite')")
    note(host, "then")
    host.run(STOP)
    host.ask("recover-begin")
    host.ask("recover-database")
    host.start_database()
    assert host.sql(NOTES) == "early recovered then"


def test_a_copied_history_does_not_hide_the_time_after_an_earlier_restore(storage: Storage, host: Host) -> None:
    """A restore takes the time of a timeline from its history file, which is new once it has been put back."""
    host.start_database()
    host.ask("create")
    host.call("repository.back_up('offsite')")
    note(host, "first")
    before = now()
    note(host, "mistake")
    host.ask(f"restore-fetch --to={before}")
    host.run(STOP)
    host.call(
        "from freehold_agent.backup.instance import *; it = Instance('restored'); it.finish(); it.folder.rename(live())"
    )
    host.start_database()
    host.call("repository.back_up('offsite')")
    note(host, "second")
    between = now()
    note(host, "third")
    (history,) = [{"Bucket": BUCKET, "Key": key} for key in storage.objects() if key.endswith(".history")]
    storage.owner.put_object(**history, Body=storage.owner.get_object(**history)["Body"].read())
    assert host.sql(NOTES, host.ask(f"copy --to={between}")) == "first second"


def test_nothing_is_put_back_without_a_recovery_a_backup_or_versions(storage: Storage, host: Host) -> None:
    too_early = now()
    back_up_files(host, "early")
    storage.owner.put_object(Bucket=BUCKET, Key=f"{FOLDER}/postgresql/backup/main/backup.info", Body=b"info")
    moment = now()
    back_up_files(host, "late")
    objects = storage.objects()
    with pytest.raises(LabError, match="Only a disaster recovery"):
        host.ask(f"recover-rewind --to={moment}")
    host.ask("recover-begin")
    with pytest.raises(LabError, match="no complete backup as of"):
        host.ask(f"recover-rewind --to={too_early}")
    storage.set_versioning("Suspended")
    with pytest.raises(LabError, match="keeps no versions"):
        host.ask(f"recover-rewind --to={moment}")
    assert storage.objects() == objects


def test_a_new_server_reads_the_controller_s_state_as_of_a_time(
    storage: Storage, host: Host, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("ANSIBLE_TRANSPORT", "containers.podman.podman")
    monkeypatch.setenv("ANSIBLE_STRATEGY", "linear")
    sheet = Sheet("production", "", storage.place())
    back_up_files(host, "early")
    moment = now()
    back_up_files(host, "late")
    assert recovery._fetch(sheet, host.name, "root", 0) == "late"
    storage.ruin()
    assert recovery._fetch(sheet, host.name, "root", moment) == "early"
