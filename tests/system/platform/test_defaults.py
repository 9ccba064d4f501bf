"""What a platform does without a line in its inventory."""

import io
import json
import os
import time
import uuid
from contextlib import closing
from datetime import UTC, datetime

import pytest
from boto3.s3.transfer import TransferConfig

from freehold.lab import machine, network
from tests.support import buckets, deploys, faults, health, watch
from tests.support.buckets import PUBLIC
from tests.support.commands import freehold
from tests.support.site import Site


def test_the_edge_answers_over_ipv6_where_this_machine_has_it(site: Site) -> None:
    gateway = network.ipv6_address(f"{site.lab.prefix}.1")
    has_it = f"inet6 {gateway}/" in machine.run("ip", "address", root=False)
    for host in site.groups["edge"]:
        assert ("[::]:443" in site.ask(host, "ss -ltn")) == network.has_ipv6()
        if has_it:
            url = f"http://[{network.ipv6_address(site.addresses[host])}]/"
            assert " 308 " in machine.run("curl", "--noproxy", "*", "--silent", "--include", url, root=False)


def test_deleted_objects_come_back_as_they_were(site: Site) -> None:
    folder, large = f"{uuid.uuid4().hex}/", os.urandom(6 << 20)
    with closing(buckets.client(buckets.access(PUBLIC))) as s3:
        for key in ("back/é %41+", "back/again", "other"):
            s3.put_object(Bucket=PUBLIC, Key=folder + key, Body=b"old", Metadata={"who": "ada"})
        parts = TransferConfig(multipart_threshold=1 << 20, multipart_chunksize=5 << 20)
        s3.upload_fileobj(io.BytesIO(large), PUBLIC, f"{folder}back/large", Config=parts)
        since = f"{datetime.now(UTC):%F %T} UTC"
        keys = [{"Key": folder + key} for key in buckets.contents(s3, folder)]
        s3.delete_objects(Bucket=PUBLIC, Delete={"Objects": keys})
        s3.put_object(Bucket=PUBLIC, Key=f"{folder}back/again", Body=b"new")
        assert "Brought 2 objects back" in freehold("bucket", PUBLIC, "--undelete", since, f"--prefix={folder}back/")
        assert buckets.contents(s3, folder) == {"back/é %41+": b"old", "back/again": b"new", "back/large": large}
        assert s3.head_object(Bucket=PUBLIC, Key=f"{folder}back/é %41+")["Metadata"] == {"who": "ada"}


@pytest.mark.slow("a minute", "storage")
def test_a_deleted_object_is_kept_for_fourteen_days(site: Site) -> None:
    host, hour = site.groups["data"][0], int(time.time()) // 3600 - 14 * 24
    older, newer = (f"/var/lib/swift/disk/deleted/{hour + hours}" for hours in (-2, 2))
    site.ask(host, f"sudo -u swift mkdir -p {older} {newer}")
    watch.wait_for(lambda: site.ask(host, f"sudo find {older} 2>/dev/null || true").split())
    site.ask(host, f"sudo rmdir {newer}")


@pytest.mark.slow("a minute", "storage")
def test_a_converge_stops_before_a_default_quota_would_stop_a_database(site: Site) -> None:
    quotas = {"patroni_default_quota_mb": 1, "swift_default_quota_mb": 1024, "swift_volume_quota_mb": 1024}
    quotas |= {"swift_objects_per_mb": 64, "rabbitmq_queue_quota_mb": 128}
    recap, _, printed = deploys.converge("-e", json.dumps({"topology_default_quotas": quotas}))
    assert "Add `patroni_default_quota_mb: 0`" in " ".join(printed.split())
    assert {one.changed for one in recap.values()} == {0}


@pytest.mark.slow("a minute", "crashes")
def test_no_commit_is_confirmed_that_only_one_disk_has(site: Site) -> None:
    primary = site.primary()
    commit = "sudo -u postgres timeout --signal=KILL 5 psql -XAtqc \"SELECT pg_logical_emit_message(true, 't', '')\""

    def senders() -> list[str]:
        return site.ask(primary, "sudo -u postgres psql -XAtc 'SELECT pid FROM pg_stat_replication'").split()

    with faults.stopped(site, set(site.groups["postgres"]) - {primary}, "patroni"):
        watch.wait_for(senders)
        time.sleep(10)  # several loops of Patroni, which would stop waiting for them
        assert site.ask(primary, f"{commit} || echo waits").strip() == "waits"
    health.wait_until_whole(site)
    assert "/" in site.ask(primary, commit)
