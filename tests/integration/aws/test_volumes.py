"""How a host on AWS mounts its volumes, tested with a disk of this machine's kernel in a mount namespace of its own."""

import json
import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest

from freehold.connect import playbooks
from freehold.lab import LabError
from freehold.lab.machine import run
from freehold.lab.podman import may_raise_limits
from tests import ROOT
from tests.integration.aws.amazon import Amazon
from tests.integration.aws.conftest import IMAGE

# A boot: what the host has on its own disk, its volume as udev names it, and then what its fstab says.
BOOT = """
mount --bind "$1/etc" /etc
mount --bind "$1/srv" /srv
mount --bind "$1/lib" /var/lib
mkdir -p /dev/disk
mount -t tmpfs none /dev/disk
mkdir /dev/disk/by-id
ln -s "$2" "/dev/disk/by-id/nvme-Amazon_Elastic_Block_Store_$3"
mount --all
shift 3
exec "$@"
"""
USERS = {"passwd": "root:x:0:0:root:/root:/bin/sh\n", "group": "root:x:0:\n", "shadow": "", "gshadow": "", "fstab": ""}


class Disk:
    """A volume that Amazon has attached to data1."""

    def __init__(self, amazon: Amazon, folder: Path) -> None:
        self.amazon = amazon
        ec2 = amazon.client("ec2")
        (instance,) = ec2.run_instances(ImageId=IMAGE, MinCount=1, MaxCount=1)["Instances"]
        named = {"freehold": "freehold-aws", "host": "data1", "Name": "freehold-aws/data1/data"}
        self.identifier = ec2.create_volume(
            AvailabilityZone=instance["Placement"]["AvailabilityZone"],
            Size=1,
            TagSpecifications=[
                {"ResourceType": "volume", "Tags": [{"Key": key, "Value": value} for key, value in named.items()]}
            ],
        )["VolumeId"]
        ec2.attach_volume(VolumeId=self.identifier, InstanceId=instance["InstanceId"], Device="/dev/sdf")
        self.file = folder / "disk"
        self.resize(64)
        self.device = run("losetup", "--find", "--show", str(self.file)).strip()

    def resize(self, size_mb: int) -> None:
        """Make it larger."""
        with self.file.open("ab") as file:
            file.truncate(size_mb << 20)


class Host:
    """A host whose own disk has nothing of the platform. Each command runs as the first one after a boot."""

    def __init__(self, folder: Path, disk: Disk) -> None:
        self.folder, self.disk = folder, disk
        folder.mkdir()
        run("cp", "--archive", "/etc", str(folder))
        for name, content in USERS.items():
            run("tee", str(folder / "etc" / name), data=content)
        run("mkdir", str(folder / "srv"), str(folder / "lib"))

    def run(self, *command: str, **env: str) -> str:
        """Return what a command prints."""
        boot = ("unshare", "--mount", "sh", "-ec", BOOT, "boot", str(self.folder), self.disk.device)
        return run(*boot, self.disk.identifier.replace("-", ""), *command, env=env)

    def play(self) -> set[str]:
        """Have the volume at its paths; return the tasks that changed something."""
        env = playbooks.environment(
            ANSIBLE_STDOUT_CALLBACK="ansible.posix.json",
            ANSIBLE_LOAD_CALLBACK_PLUGINS="1",
            ANSIBLE_STRATEGY="linear",
            **self.disk.amazon.environment,
        )
        program = shutil.which("ansible-playbook") or ""
        command = (program, "-i", str(ROOT / "inventories/aws"), "-e", "ansible_connection=local")
        said = self.run(*command, str(ROOT / "tests/integration/aws/volumes.yml"), **env)
        tasks = [task for play in json.loads(said[said.index("{\n") :])["plays"] for task in play["tasks"]]
        return {task["task"]["name"] for task in tasks if task["hosts"]["data1"].get("changed")}


@pytest.fixture
def disk(tmp_path: Path) -> Iterator[Disk]:
    """Have a blank volume."""
    amazon = Amazon()
    disk = Disk(amazon, tmp_path)
    yield disk
    run("losetup", "--detach", disk.device)
    amazon.close()


@pytest.mark.slow("a minute", "aws-nine")
def test_what_is_on_a_volume_outlives_boots_and_hosts(disk: Disk, tmp_path: Path) -> None:
    """It is formatted once, and belongs to the same user on each host."""
    first = Host(tmp_path / "first", disk)
    assert "fleet : Create a file system on each blank volume" in first.play()
    first.run("touch", "/var/lib/postgresql/mark")
    assert first.play() == set()
    second = Host(tmp_path / "second", disk)
    assert "fleet : Create a file system on each blank volume" not in second.play()
    assert second.run("stat", "--format=%U", "/var/lib/postgresql", "/var/lib/etcd").split() == ["postgres", "etcd"]
    assert second.run("ls", "/var/lib/postgresql").split() == ["mark"]


@pytest.mark.skipif(not may_raise_limits(), reason="without CAP_SYS_RESOURCE no file system grows while it is mounted")
def test_a_volume_that_has_grown_is_used_to_its_end(disk: Disk, tmp_path: Path) -> None:
    """While it is in use."""
    host = Host(tmp_path / "host", disk)
    host.play()
    disk.resize(128)
    run("losetup", "--set-capacity", disk.device)
    assert host.play() == {"fleet : Grow the file systems to the size of the volumes"}
    size = host.run("findmnt", "--noheadings", "--bytes", "--output=SIZE", "--mountpoint=/var/lib/postgresql")
    assert int(size) > 100 << 20


def test_nothing_is_written_over_and_nothing_is_covered(disk: Disk, tmp_path: Path) -> None:
    """Neither what somebody else has on the volume, nor what the host has at its paths."""
    run("mkswap", disk.device)
    host = Host(tmp_path / "host", disk)
    run("install", "-D", "/dev/null", str(host.folder / "lib/etcd/default/member"))
    with pytest.raises(LabError) as refusal:
        host.play()
    assert "have: swap. Nothing was overwritten" in str(refusal.value)
    assert "data that a volume would hide: /var/lib/etcd/default" in str(refusal.value)
    assert run("wipefs", "--noheadings", "--output=TYPE", disk.device).strip() == "swap"
