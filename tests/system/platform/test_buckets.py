"""Buckets, as programs and browsers use them through the edge."""

import io
import os
import shlex
import time
import uuid
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from urllib.parse import quote

import pytest
from boto3.s3.transfer import TransferConfig
from botocore.client import BaseClient
from botocore.exceptions import ClientError

from tests.support import buckets, faults, health, watch
from tests.support.buckets import PUBLIC
from tests.support.site import HostError, Site

# boto3 uploads this in two parts.
LARGE = 9 << 20
OBJECTS = "sudo find /var/lib/swift/disk/objects -name '*.data' -size -2 -exec grep -l {} {{}} + | wc -l"


@pytest.fixture
def s3() -> Iterator[BaseClient]:
    with closing(buckets.client(buckets.access(PUBLIC))) as client:
        yield client


@pytest.fixture
def folder() -> str:
    return f"{uuid.uuid4().hex}/"


def lacking(site: Site, content: str) -> list[str]:
    """Return the hosts on whose disk no object has this content."""
    found = site.ask_all(site.groups["data"], OBJECTS.format(content))
    return [host for host, count in found.items() if count != "1\n"]


def change(s3: BaseClient, folder: str, sizes: dict[str, int], size: int) -> None:
    """Delete and replace every third object, and add some, also in folders. Note their sizes."""
    known = sorted(sizes)
    for key in known[::3]:
        s3.delete_object(Bucket=PUBLIC, Key=key)
        del sizes[key]
    for key in [*known[1::3], *(f"{folder}{name}{size}" for name in ("a", "a/", "b %41+&", "c", "é", "é/", "日本"))]:
        s3.put_object(Bucket=PUBLIC, Key=key, Body=bytes(size))
        sizes[key] = size


def check_lists(site: Site, s3: BaseClient, folder: str, sizes: dict[str, int]) -> None:
    """List in one page, in small pages and by folders. The edge sends each request to the next host."""
    lister = s3.get_paginator("list_objects_v2")
    for most in [*[1000] * len(site.groups["data"]), 2]:
        pages = lister.paginate(Bucket=PUBLIC, Prefix=folder, MaxKeys=most)
        assert [(one["Key"], one["Size"]) for page in pages for one in page.get("Contents", [])] == sorted(
            sizes.items()
        )
    pages = lister.paginate(Bucket=PUBLIC, Prefix=folder, MaxKeys=1, Delimiter="/")
    top = {folder + "".join(key.removeprefix(folder).partition("/")[:2]) for key in sizes}
    assert list(pages.search("[Contents[].Key, CommonPrefixes[].Prefix][] | [?@]")) == sorted(top)


@pytest.mark.parametrize("name", ["plain.txt", "Größe 1+1 %41?.txt"])
def test_an_object_is_on_every_data_host_until_it_is_deleted(
    site: Site, s3: BaseClient, folder: str, name: str
) -> None:
    s3.put_object(Bucket=PUBLIC, Key=folder + name, Body=folder, ContentType="text/html")
    assert buckets.contents(s3, folder) == {name: folder.encode()}
    watch.wait_for(lambda: lacking(site, folder))
    with buckets.visitor(site) as visitor:
        answer = visitor.get(f"/files/{PUBLIC}/{quote(folder + name)}?v=2")
        assert (answer.text, answer.headers["Content-Security-Policy"]) == (folder, "sandbox")
        s3.delete_object(Bucket=PUBLIC, Key=folder + name)
        assert visitor.get(answer.url).status_code == 404


def test_a_multipart_upload_is_read_back(site: Site, s3: BaseClient, folder: str) -> None:
    content = os.urandom(LARGE)
    s3.upload_fileobj(io.BytesIO(content), PUBLIC, f"{folder}large")
    assert s3.head_object(Bucket=PUBLIC, Key=f"{folder}large")["ETag"].endswith('-2"')
    assert buckets.contents(s3, folder) == {"large": content}
    with buckets.visitor(site) as visitor:
        assert visitor.get(f"/files/{PUBLIC}/{folder}large").content == content
    s3.delete_object(Bucket=PUBLIC, Key=f"{folder}large")


@pytest.mark.parametrize("version", ["s3", "s3v4"])
def test_a_presigned_url_allows_one_action_on_one_object(site: Site, folder: str, version: str) -> None:
    signer = buckets.client(buckets.access(PUBLIC), signature_version=version)
    put, get = (
        signer.generate_presigned_url(action, {"Bucket": PUBLIC, "Key": f"{folder}mine"})
        for action in ("put_object", "get_object")
    )
    with buckets.visitor(site) as visitor:
        assert visitor.put(put, content=b"sent").status_code == 200
        assert visitor.put(get, content=b"other").status_code == 403
        assert visitor.put(put.replace("/mine", "/yours"), content=b"other").status_code == 403
        assert visitor.get(get).content == b"sent"


def test_visitors_can_neither_write_nor_list_nor_read_backups(site: Site) -> None:
    with buckets.visitor(site) as visitor:
        answers = [
            visitor.put(f"/files/{PUBLIC}/new", content=b"x"),
            visitor.put(f"/{PUBLIC}/new", content=b"x"),
            visitor.get(f"/files/{PUBLIC}/"),
            visitor.get(f"/files/{PUBLIC}/?format=json"),
            visitor.get("/files/backups/postgresql/backup/main/backup.info"),
            visitor.get(f"/files/{PUBLIC}/%2e%2e/%2e%2e/AUTH_backups/backups/postgresql/backup/main/backup.info"),
        ]
    assert [answer.status_code for answer in answers] == [404, 404, 403, 403, 404, 400]


def test_a_key_opens_no_other_bucket(s3: BaseClient) -> None:
    with pytest.raises(ClientError, match="NoSuch"):
        s3.copy_object(Bucket=PUBLIC, Key="copy", CopySource="backups/postgresql/backup/main/backup.info")


def test_other_users_of_a_host_do_not_reach_the_inner_servers(site: Site) -> None:
    host, question = site.groups["data"][0], "curl -sS http://127.0.7.2:6201/healthcheck"
    assert site.ask(host, f"sudo -u swift {question}") == "OK"
    with pytest.raises(HostError, match="Failed to connect"):
        site.ask(host, f"sudo -u nobody {question}")


def test_the_servers_share_most_of_their_memory(site: Site) -> None:
    """A fork that visits all inherited objects has its own copy of three quarters of them."""
    script = """
        for pid in $(pgrep --parent "$(systemctl show -P MainPID swift)" --older 5 --full swift-node | head -n 4); do
            awk '/^Anonymous:/ {all = $2} /^Private_Dirty:/ {own = $2} END {print own / all}' /proc/$pid/smaps_rollup
        done
    """
    own = [float(share) for share in site.ask(site.groups["data"][0], "sudo sh", script).split()]
    assert len(own) == 4
    assert min(own) < 0.6, own


@pytest.mark.slow("three minutes", "storage")
def test_a_quota_limits_uploads_and_a_bucket_can_become_private(site: Site, s3: BaseClient, folder: str) -> None:
    s3.put_object(Bucket=PUBLIC, Key=f"{folder}old", Body=bytes(2 << 20))
    try:
        watch.configure("swift", "postgres", topology_buckets=[{"name": PUBLIC, "quota_mb": 1}])
        time.sleep(11)  # each host remembers the settings of a bucket for 10 s
        with buckets.visitor(site) as visitor:
            assert visitor.get(f"/files/{PUBLIC}/{folder}old").status_code == 401
        time.sleep(45)  # until Swift has counted the first object
        with pytest.raises(ClientError, match="EntityTooLarge"):
            s3.put_object(Bucket=PUBLIC, Key=f"{folder}new", Body=b"x")
    finally:
        watch.configure("swift", "postgres")
        time.sleep(11)
    s3.put_object(Bucket=PUBLIC, Key=f"{folder}new", Body=bytes(2 << 20))


@pytest.mark.slow("a minute", "storage")
def test_the_aws_command_copies_and_signs(site: Site, folder: str) -> None:
    variables = buckets.access(PUBLIC) | {"AWS_CA_BUNDLE": "/etc/freehold/pki/ca.crt"}
    script = f"""
        set -e
        sudo apt-get update -q && sudo apt-get install -yq --no-install-recommends awscli </dev/null
        export {shlex.join(f"{name}={value}" for name, value in variables.items())}
        cd "$(mktemp -d)" && mkdir sent && head -c {LARGE} /dev/urandom >sent/large && echo small >sent/small
        aws s3 sync sent s3://{PUBLIC}/{folder} && aws s3 sync s3://{PUBLIC}/{folder} received
        diff -r sent received
        curl -sS --cacert "$AWS_CA_BUNDLE" "$(aws s3 presign s3://{PUBLIC}/{folder}small)"
        aws s3 rm --quiet --recursive s3://{PUBLIC}/{folder}
    """
    assert site.ask(site.groups["data"][0], script, seconds=600).endswith("\nsmall\n")


@contextmanager
def without_room(site: Site, host: str) -> Iterator[None]:
    """Leave a host less than `swift_reserved_mb`."""
    free = int(site.ask(host, "sudo df --output=avail --block-size=1M /var/lib/swift").split()[1])
    site.ask(host, f"sudo fallocate --length {free - 1900}M /var/lib/swift/filler")
    try:
        yield
    finally:
        site.ask(host, "sudo rm /var/lib/swift/filler")


@pytest.mark.slow("a minute", "storage")
def test_lists_are_current_while_a_host_has_no_room(site: Site, s3: BaseClient, folder: str) -> None:
    sizes: dict[str, int] = {}
    change(s3, folder, sizes, 1)
    with without_room(site, site.groups["data"][0]):
        for size in (2, 3, 4):
            change(s3, folder, sizes, size)
            check_lists(site, s3, folder, sizes)


@pytest.mark.slow("a minute", "storage")
def test_a_host_that_has_missed_a_multipart_upload_deletes_its_parts(site: Site, s3: BaseClient, folder: str) -> None:
    """Nobody could find them later, and they would count against the quota."""
    keys = [folder + str(number) for number in range(6)]
    for key in keys:
        s3.put_object(Bucket=PUBLIC, Key=key, Body=b"plain")
    with without_room(site, site.groups["data"][0]):
        for key in keys:
            s3.upload_fileobj(io.BytesIO(f"part-{folder}".encode()), PUBLIC, key, Config=TransferConfig(1))
        assert int(site.ask(site.groups["data"][1], OBJECTS.format(f"part-{folder}"))) == len(keys)
        time.sleep(3)  # Swift avoids a full host for 2 s
        for key in keys:
            s3.delete_objects(Bucket=PUBLIC, Delete={"Objects": [{"Key": key}]})
    assert set(site.ask_all(site.groups["data"], OBJECTS.format(f"part-{folder}")).values()) == {"0\n"}


@pytest.mark.slow("a minute", "storage")
def test_each_of_many_writers_finds_its_change_in_the_next_list(s3: BaseClient, folder: str) -> None:
    def counts(key: str) -> tuple[int, int]:
        s3.put_object(Bucket=PUBLIC, Key=key, Body=b"x")
        stored = s3.list_objects_v2(Bucket=PUBLIC, Prefix=key)["KeyCount"]
        s3.delete_object(Bucket=PUBLIC, Key=key)
        return stored, s3.list_objects_v2(Bucket=PUBLIC, Prefix=key)["KeyCount"]

    with ThreadPoolExecutor(10) as pool:
        assert set(pool.map(counts, (f"{folder}{number:03}" for number in range(150)))) == {(1, 0)}


@pytest.mark.slow("two minutes", "storage")
def test_lists_are_current_after_each_host_has_missed_other_changes(site: Site, folder: str) -> None:
    """A new bucket restarts the hosts like this."""
    sizes: dict[str, int] = {}
    with closing(buckets.client(buckets.access(PUBLIC), attempts=6)) as s3:
        for size, host in enumerate(site.groups["data"], 1):
            site.ask(host, "sudo systemctl stop swift")
            try:
                check_lists(site, s3, folder, sizes)
                change(s3, folder, sizes, size)
            finally:
                site.ask(host, "sudo systemctl start swift")
        check_lists(site, s3, folder, sizes)
    time.sleep(60)  # until the gateways use all hosts again


@pytest.mark.slow("two minutes", "storage")
def test_a_start_that_fails_stops_only_one_host(site: Site) -> None:
    """The role skips localhost, as it skips a read replica."""
    hosts = site.groups["data"]
    try:
        with faults.failing_starts(site, hosts, "swift"):
            for reserved in (2000, 2001):
                with pytest.raises(AssertionError, match="Unable to restart"):
                    watch.configure("swift", "postgres,localhost", swift_reserved_mb=reserved)
                assert faults.not_running(site, hosts, "swift") == hosts[:1]
    finally:
        watch.configure("swift", "postgres")
        time.sleep(60)  # until the gateways use all hosts again


@pytest.mark.slow("four minutes", "storage")
def test_buckets_work_while_a_host_has_no_power_and_the_host_catches_up(
    site: Site, s3: BaseClient, folder: str
) -> None:
    host = next(host for host in site.groups["data"] if host != site.vip_holder())
    for name in ("kept", "changed", "deleted"):
        s3.put_object(Bucket=PUBLIC, Key=folder + name, Body=b"before")
    wanted = {"kept": b"before", "changed": b"after", "new": folder.encode()}
    site.lab.power_cut(host)
    try:
        cut = time.monotonic()
        assert buckets.contents(s3, f"{folder}kept") == {"": b"before"}
        for name in ("changed", "new"):
            s3.put_object(Bucket=PUBLIC, Key=folder + name, Body=wanted[name])
        seconds = time.monotonic() - cut
        print(f"read and wrote within {seconds:.1f} s after the power cut")
        assert seconds < 10
        s3.delete_object(Bucket=PUBLIC, Key=f"{folder}deleted")
        for _ in site.groups["data"]:
            assert buckets.contents(s3, folder) == wanted
        # After ten errors in a row, Swift leaves the dead host out.
        sizes: dict[str, int] = {}
        for size in range(1, 6):
            change(s3, f"many-{folder}", sizes, size)
        check_lists(site, s3, f"many-{folder}", sizes)
    finally:
        site.lab.power_on(host, wait=False)
    returned = time.monotonic()
    while time.monotonic() < returned + 75:
        assert buckets.contents(s3, folder) == wanted
        time.sleep(0.5)
    watch.wait_for(lambda: lacking(site, folder))
    health.wait_until_whole(site)


@pytest.mark.slow("three minutes", "storage")
def test_a_host_with_an_empty_disk_gets_all_objects_and_lists(site: Site, s3: BaseClient, folder: str) -> None:
    host = site.groups["data"][0]
    s3.put_object(Bucket=PUBLIC, Key=f"{folder}kept", Body=folder)
    site.ask(host, "sudo sh -ec 'systemctl stop swift; rm -r /var/lib/swift/disk; systemctl start swift'")
    for _ in site.groups["data"]:
        assert buckets.contents(s3, folder) == {"kept": folder.encode()}
    watch.wait_for(lambda: lacking(site, folder))
    listed = f"sudo grep -rl {folder}kept /var/lib/swift/disk | grep -c /containers/ || true"
    watch.wait_for(lambda: ["no list has the object"] * (site.ask(host, listed) == "0\n"))
