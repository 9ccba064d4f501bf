"""Images reach real registries once, spread between them, and are removed when they are old."""

import gzip
import io
import json
import os
import random
import shutil
import subprocess
import tarfile
import time
from collections.abc import Iterator, Sequence
from contextlib import closing
from pathlib import Path

import pytest

from freehold.connect import playbooks
from freehold.errors import NoAnswerError, UserError
from freehold.images import image_files, image_names
from freehold.images.image_files import digest_of
from freehold.running import registries
from freehold_agent.backup import files as backup
from freehold_agent.etcd import Etcd, key_range
from freehold_agent.images import upkeep
from freehold_agent.images.storage import Image, blobs_of
from freehold_agent.services.record import PREFIX
from tests.integration.containers import registry_hosts
from tests.integration.containers.registry_hosts import Host, opened
from tests.support import archives
from tests.unit.host_programs.test_etcd_client import Connection, connection, free_endpoints

__all__ = ["connection"]

Hosts = dict[str, Host]
BASE = random.Random(1).randbytes(6_000_000) + bytes(3_000_000)  # noqa: S311
LITTLE = 20_000


@pytest.fixture
def hosts(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Hosts]:
    monkeypatch.setattr(image_files, "scratch", lambda: tmp_path)
    with registry_hosts.running(tmp_path) as found:
        yield found


@pytest.fixture
def etcd(hosts: Hosts, connection: Connection) -> Iterator[Etcd]:
    for host in hosts.values():
        host.configure(record=json.loads(json.dumps(connection, default=str)))
    with closing(Etcd(connection, 30)) as client:
        client.call("/v3/kv/deleterange", key_range(PREFIX))
        yield client


def saved(layers: Sequence[bytes], form: str = "docker", claimed: Sequence[bytes] = ()) -> image_files.Archive:
    """Return what Docker saves: in its old format, or with containerd's store. `claimed` falsifies the diff IDs."""
    diff_ids = [digest_of(one) for one in claimed or layers]
    config = json.dumps({"architecture": "amd64", "os": "linux", "rootfs": {"diff_ids": diff_ids}}).encode()
    members: dict[str, bytes] = {}

    def blob(data: bytes) -> dict[str, object]:
        members[f"blobs/{digest_of(data).replace(':', '/')}"] = data
        return {"digest": digest_of(data), "size": len(data)}

    if form == "docker":
        members = {f"{number}/layer.tar": one for number, one in enumerate(layers)}
        listed = json.dumps([{"Config": "config.json", "Layers": list(members)}])
        members |= {"config.json": config, "manifest.json": listed.encode()}
    else:
        manifest = {"config": blob(config), "layers": [blob(gzip.compress(one, 1, mtime=0)) for one in layers]}
        variants = [{"digest": digest_of(b"not pulled")}, blob(json.dumps(manifest).encode())]
        members["index.json"] = json.dumps({"manifests": [blob(json.dumps({"manifests": variants}).encode())]}).encode()
    with tarfile.open(fileobj=(file := io.BytesIO()), mode="w") as tar:
        for name, data in members.items():
            (member := tarfile.TarInfo(name)).size = len(data)
            tar.addfile(member, io.BytesIO(data))
    file.seek(0)
    return image_files.Archive(form, tarfile.open(fileobj=file))


def push(found: registries.Registries, archive: image_files.Archive, repository: str = "shop") -> str:
    return found.push_saved(repository, archive, *image_names.saved_variant(repository, archive, ["x86_64"]))


def layers_of(host: Host, image: str) -> list[bytes]:
    assert host.holds(image)
    digests = [one["digest"] for one in blobs_of(host.storage.document(Image.of(image).digest))[1:]]
    return [gzip.decompress(host.storage._blob(one).read_bytes()) for one in digests]


def age(hosts: Hosts) -> None:
    then = time.time() - upkeep.RECENT_SECONDS - 60
    for host in hosts.values():
        for path in host.storage.files():
            os.utime(host.storage.folder / path, (then, then))


@pytest.mark.parametrize("form", ["docker", "containerd"])
def test_only_new_layers_are_sent_and_only_to_one_host(hosts: Hosts, form: str) -> None:
    a, b = hosts.values()
    with opened(hosts) as found:
        first = push(found, saved([BASE, b"one"], form))
        assert 6_000_000 < a.received() < 6_100_000
        second = push(found, saved([BASE, b"two"], form))
        other = push(found, saved([BASE, b"three"]), "other/project")
        assert push(found, saved([BASE, b"one"])) == first
        assert a.received() + b.received() < LITTLE
        assert found.warnings == []
    for host in (a, b):
        assert layers_of(host, second) == [BASE, b"two"]
        assert layers_of(host, other) == [BASE, b"three"]


def test_an_emptied_platform_gets_the_same_digest(hosts: Hosts, monkeypatch: pytest.MonkeyPatch) -> None:
    with opened({"a": hosts["a"]}) as one, opened({"b": hosts["b"]}) as other:
        first = push(one, saved([BASE, b"", b""]))
        monkeypatch.setattr(os, "cpu_count", lambda: 1)
        assert push(other, saved([BASE, b"", b""])) == first


def test_a_wrong_diff_id_in_another_repository_is_not_believed(hosts: Hosts) -> None:
    with opened(hosts) as found:
        push(found, saved([b"wrong"], claimed=[b"base"]), "other")
        assert layers_of(hosts["a"], push(found, saved([b"base"]))) == [b"base"]


@pytest.mark.parametrize("trouble", ["down", "silent", "old"])
def test_one_registry_is_enough_and_the_other_catches_up(hosts: Hosts, etcd: Etcd, trouble: str) -> None:
    (hosts["a"].folder / trouble).touch()
    with opened(hosts, patience=0) as found:
        image = push(found, saved([b"one"]))
    assert [one.partition(" (a: ")[0] for one in found.warnings] == ["Only b got the image"]
    etcd.put({f"{PREFIX}web/image": image, f"{PREFIX}lost/image": f"lost@{digest_of(b'')}"})
    assert f"Copied {image} from b." in hosts["a"].run("fill")
    assert layers_of(hosts["a"], image) == [b"one"]
    assert "Copied" not in hosts["a"].run("fill")


def test_a_host_without_the_program_does_not_end_the_wait_for_one_that_has_it(hosts: Hosts) -> None:
    (hosts["a"].folder / "old").touch()
    (hosts["b"].folder / "late").touch()
    with opened(hosts, patience=0) as found:
        assert hosts["b"].holds(push(found, saved([b"one"])))


def test_without_a_registry_the_message_has_the_remedy(hosts: Hosts) -> None:
    (hosts["a"].folder / "down").touch()
    (hosts["b"].folder / "old").touch()
    with opened(hosts) as found, pytest.raises(registries.NotInstalledError, match="freehold converge"):
        found.check()
    (hosts["b"].folder / "down").touch()
    with opened(hosts) as found, pytest.raises(NoAnswerError, match=r"a: ssh: No route to host.*freehold status"):
        found.check()


def test_a_registry_that_cannot_reach_the_other_gets_an_upload(hosts: Hosts) -> None:
    with opened({"a": hosts["a"]}) as found:
        first = push(found, saved([b"base", b"one"]))
    hosts["b"].configure(peers={"a": free_endpoints(1)[0]})
    with opened(hosts) as found:
        assert not found.spread(first)
        assert layers_of(hosts["b"], push(found, saved([b"base", b"two"]))) == [b"base", b"two"]


def test_an_archive_keeps_its_digest_and_is_sent_once(hosts: Hosts, tmp_path: Path) -> None:
    both = archives.write(tmp_path / "both.tar", "arm64", "amd64", prefix="./")
    partial = archives.write(tmp_path / "partial.tar", "arm64", "amd64", lacking="arm64")
    with opened(hosts) as found:
        for file, machines in ((both, ["x86_64", "aarch64"]), (partial, ["x86_64"])):
            image = image_names.resolve("shop", file, machines, found.holds).image
            found.push(image, file)
            assert found.holds(image, everywhere=True)
        with pytest.raises(UserError, match="which lacks blobs/sha256/"):
            found.push(f"shop@{digest_of(b'another')}", both)
        with pytest.raises(UserError, match="podman save"):
            image_names.resolve("shop", __file__, [], found.holds)
    assert b'"do": "blob"' not in (hosts["b"].folder / "sent").read_bytes()


def test_a_playbook_pushes_an_archive_unless_it_only_checks(hosts: Hosts, tmp_path: Path) -> None:
    (ssh := tmp_path / "ssh").write_text(f'#!/bin/bash\nexec "{tmp_path}/${{@: -2:1}}/ssh" "$@"\n', "utf-8")
    ssh.chmod(0o755)
    file = archives.write(tmp_path / "shop.tar", "amd64")
    image = image_names.resolve("shop", file, [], lambda _: False).image
    arguments = {"hosts": "{{ ansible_play_hosts }}", "images": {image: file}}
    tasks = [
        {"freehold.platform.registry_images": arguments, "run_once": True, "check_mode": is_check, "register": name}
        for name, is_check in (("checked", True), ("first", False), ("second", False))
    ]
    tasks += [{"ansible.builtin.assert": {"that": "checked is changed and first is changed and second is not changed"}}]
    (play := tmp_path / "play.yml").write_text(json.dumps([{"hosts": "all", "gather_facts": False, "tasks": tasks}]))
    env = playbooks.environment(PATH=f"{tmp_path}{os.pathsep}{os.environ['PATH']}")
    subprocess.run(["ansible-playbook", "-i", "a,b", play], env=env, stdin=subprocess.DEVNULL, check=True)
    assert all(host.holds(image) for host in hosts.values())


@pytest.mark.parametrize("machines", [[], ["aarch64"]], ids=["all variants", "one variant"])
def test_an_image_of_another_registry(hosts: Hosts, tmp_path: Path, machines: list[str]) -> None:
    vendor, file = hosts["b"], archives.write(tmp_path / "both.tar", "arm64", "amd64")
    with opened({"b": vendor}) as source, opened({"a": hosts["a"]}) as found:
        source.push(image := image_names.resolve("shop", file, [], source.holds).image, file)
        resolved = image_names.resolve(f"{vendor.address}/{image}", "", machines, lambda _: False)
        found.push(resolved.image, resolved.source)
        image_names.resolve(resolved.source.removeprefix("docker://"), "", machines, lambda _: False)
    assert hosts["a"].holds(resolved.image)
    assert resolved.image.endswith(image.partition("@")[2]) != bool(machines)


def test_an_interrupted_upload_leaves_no_image_and_no_lock(hosts: Hosts) -> None:
    def disconnect(sent: int, _total: int) -> None:
        if sent > 1_000_000:
            raise KeyboardInterrupt

    with opened(hosts) as found:
        found.progress = disconnect
        with pytest.raises(KeyboardInterrupt):
            push(found, saved([BASE]))
    assert hosts["a"].storage.pushed() == {}
    with opened(hosts) as found:
        assert layers_of(hosts["b"], push(found, saved([BASE]))) == [BASE]
    give_up = time.monotonic() + 30
    while True:
        try:
            with hosts["a"].storage.locked(alone=True):
                break
        except BlockingIOError:
            assert time.monotonic() < give_up
            time.sleep(0.1)


def test_only_old_images_that_the_record_does_not_name_are_removed(hosts: Hosts, etcd: Etcd, tmp_path: Path) -> None:
    a, b = hosts.values()
    both = archives.write(tmp_path / "both.tar", "arm64", "amd64")
    with opened(hosts) as found:
        releases = [push(found, saved([b"base", b"%d" % number])) for number in range(14)]
        found.push(index := image_names.resolve("multi", both, [], found.holds).image, both)
        age(hosts)
        recent = push(found, saved([b"base", b"recent"]))
        assert found.spread(releases[1])  # a deploy of an old image has begun
    assert "Nothing is removed" in a.run("tend")

    etcd.put({f"{PREFIX}web/image": releases[-1], f"{PREFIX}web/declared": releases[0], f"{PREFIX}arm/image": index})
    for number, (before, image) in enumerate(zip(["", *releases], [*releases, releases[-2]], strict=True)):
        etcd.put({f"{PREFIX}web/history/{number:02}": json.dumps({"image": image, "before": before})})
    with opened({"b": b}) as found:
        found.check()
        assert "An upload or a backup uses the registry" in b.run("tend")
    before_removal = a.storage.files()
    assert a.run("tend").count("Removed") == 2
    assert [one for one in (*releases, recent, index) if not a.holds(one)] == releases[2:4]
    assert layers_of(a, releases[4]) == [b"base", b"4"]
    (listed,) = (a.folder / "removed").iterdir()
    assert set(listed.read_text("utf-8").split()) == before_removal - a.storage.files()
    assert sum(path.endswith("/data") for path in listed.read_text("utf-8").split()) == 2 * 3

    assert b.holds(releases[2])
    assert a.run("tend") == ""  # it does not copy them back
    with opened({"a": a}) as found:
        assert push(found, saved([b"base", b"2"])) == releases[2]
    assert layers_of(a, releases[2]) == [b"base", b"2"]

    shutil.rmtree(b.storage.folder / "docker")
    assert b.run("tend").count("Copied") == 12
    assert all(b.holds(one) for one in (releases[0], *releases[4:], index))

    age(hosts)
    a.configure(record=json.loads((a.folder / "images.json").read_bytes())["record"] | {"endpoints": free_endpoints(1)})
    assert "Removed" not in a.run("tend")


def test_backups_lose_removed_files_only_after_the_oldest_backup(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    calls: list[tuple[object, str]] = []
    monkeypatch.setattr(backup, "rclone", lambda verb, *_, stdin="": calls.append((verb, stdin)))
    monkeypatch.setattr(backup, "settings", lambda: {"host": "a", "keep_days": 14})
    for name in ("REGISTRY", "REMOVED"):
        monkeypatch.setattr(backup, name, tmp_path)
    (tmp_path / "pushed-again").touch()
    (old := tmp_path / f"{backup.stamp(15)}.txt").write_text("old\npushed-again\nremoved-again\n", "utf-8")
    (new := tmp_path / f"{backup.stamp(13)}.txt").write_text("removed-again\nnew\n", "utf-8")
    backup.back_up_images("offsite")
    assert calls == [("copy", ""), ("delete", "old")]
    assert (old.exists(), new.exists()) == (False, True)
