"""The hosts of a lab, which are podman's containers: describe, create, start and remove them."""

import json
import shlex
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from freehold.lab import cgroups, images, network, volumes
from freehold.lab.cgroups import hybrid_cgroups
from freehold.lab.debian import USER
from freehold.lab.machine import URGENT, LabError, run
from freehold.lab.podman import podman
from freehold.lab.state import LabState
from freehold.lab.volumes import Volume

# The CPU weight of a host in the first minutes after its start. Afterwards it is 1024. A host that runs everything
# needs as long until its parts have caught up with the others.
STARTING_CPU_SHARES = 128
STARTING_SECONDS = 150
EXIT_CODES = Path("/run/libpod/exits")
# A host gets nodes for this many loop devices, which it shares with this machine. Containers have their disks on them.
LOOP_DEVICES = 256
PRIVILEGES = (
    *("--systemd=always", "--cgroupns=private", "--cap-add=all", "--cap-drop=SYS_TIME"),
    *("--security-opt", "unmask=ALL", "--security-opt", "seccomp=unconfined"),
    *("--device=/dev/loop-control", "--device-cgroup-rule=b 7:* rwm"),
)


@dataclass(frozen=True)
class HostSpec:
    """The settings of a host."""

    name: str
    address: str
    tier: str = ""
    zone: str = ""
    memory_mb: int = 1024
    cpus: float = 1.0
    image: str = ""
    """`base` for the base image. By default, the host starts from the golden image if there is one."""
    volumes: tuple[Volume, ...] = ()


@dataclass(frozen=True)
class Host:
    """A host as podman reports it, except `running`: whether its first process exists, which podman may not know."""

    name: str
    container: str
    running: bool
    pid: int
    address: str
    tier: str
    zone: str
    image: str
    memory_mb: int
    cpus: float
    labels: Mapping[str, str] = field(default_factory=dict)


def existing(lab: LabState) -> list[Host]:
    """Return the lab's hosts, dead ones too, by name."""
    listed = json.loads(podman("ps", "--all", "--filter", f"label=freehold.lab={lab.name}", "--format=json"))
    # Each container of a golden image has the labels of the lab that built it.
    listed = [entry for entry in listed if entry["Names"][0].startswith(container_of(lab, ""))]
    if not listed:
        return []
    inspected = json.loads(podman("container", "inspect", *(entry["Id"] for entry in listed)))
    return sorted((_host(entry) for entry in inspected), key=lambda host: host.name)


def find(lab: LabState, name: str) -> Host | None:
    """Return one host, or nothing where the lab has none of that name."""
    container = container_of(lab, name)
    try:
        podman("container", "exists", container)
    except LabError:
        return None
    return _host(json.loads(podman("container", "inspect", container))[0])


def named(lab: LabState, names: Sequence[str]) -> list[Host]:
    """Return these hosts with one call of podman, which runs before other work of this machine."""
    try:
        inspected = podman("container", "inspect", *(container_of(lab, name) for name in names), wrapper=URGENT)
    except LabError:
        if missing := [name for name in names if not find(lab, name)]:
            raise LabError(f"The lab {lab.name} has no host {', '.join(missing)}.") from None
        raise
    return [_host(one) for one in json.loads(inspected)]


def container_of(lab: LabState, name: str) -> str:
    """Return the name of a host's container."""
    return f"{lab.network}-{name}"


def _host(inspected: Mapping[str, Any]) -> Host:
    labels = inspected["Config"]["Labels"]
    pid = int(inspected["State"]["Pid"])
    limits = inspected["HostConfig"]
    return Host(
        name=labels["freehold.host"],
        container=inspected["Name"],
        running=inspected["State"]["Status"] == "running" and _lives(pid, inspected["Id"]),
        pid=pid,
        address=labels["freehold.address"],
        tier=labels["freehold.tier"],
        zone=labels["freehold.zone"],
        image=labels["freehold.image"],
        memory_mb=int(limits["Memory"]) >> 20,
        cpus=int(limits["NanoCpus"]) / 1e9,
        labels=labels,
    )


def differences(spec: HostSpec, host: Host) -> str:
    """Return how a host differs from its settings, or an empty text."""
    pairs = {
        "address": (host.address, spec.address),
        "memory_mb": (host.memory_mb, spec.memory_mb),
        "cpus": (host.cpus, spec.cpus),
        "zone": (host.zone, spec.zone),
    }
    return ", ".join(f"{key} {old} instead of {new}" for key, (old, new) in pairs.items() if old != new)


def create(lab: LabState, spec: HostSpec) -> None:
    """Create a host's container, with what the host needs before its first start."""
    image = images.newest(lab, images.BASE if spec.image == images.BASE else images.GOLDEN)
    labels = {
        "lab": lab.name,
        "host": spec.name,
        "address": spec.address,
        "tier": spec.tier,
        "zone": spec.zone,
        "image": image,
    }
    binds = [
        f"{volumes.source(lab, spec.name, volume, path)}:{path}" for volume in spec.volumes for path in volume.paths
    ]
    container = container_of(lab, spec.name)
    volumes.fill(lab, spec.name, spec.volumes, image)
    try:
        podman(
            *("create", "--name", container, "--hostname", spec.name, "--network", lab.network),
            *("--ip", spec.address, "--mac-address", _mac(spec.address), "--no-hosts"),
            *("--memory", f"{spec.memory_mb}m", "--memory-swap", f"{spec.memory_mb}m", "--cpus", f"{spec.cpus:g}"),
            *("--shm-size", f"{spec.memory_mb // 2}m", "--stop-timeout", "30"),
            # A reboot ends the container with a signal's status. `podman kill` and `podman stop` are not followed by a
            # restart.
            "--restart=on-failure",
            *PRIVILEGES,
            *cgroups.placing(lab),
            *(argument for key, value in labels.items() for argument in ("--label", f"freehold.{key}={value}")),
            *(argument for bind in binds for argument in ("--volume", bind)),
            *(image, "/bin/sh", "-c", boot_command(spec.address)),
        )
        root = Path(podman("mount", container).strip())
        _personalize(lab, root, spec)
    except LabError:
        # The next run would take a partly created host for a complete one.
        remove(lab, spec.name)
        raise


def _personalize(lab: LabState, root: Path, spec: HostSpec) -> None:
    """Write what a cloud would at the first boot: the SSH key, the host's name, and the limits of the lab."""
    authorized = root / "home" / USER / ".ssh" / "authorized_keys"
    run("tee", str(authorized), data=lab.key.with_suffix(".pub").read_text(encoding="utf-8"))
    run("chown", "--reference", str(authorized.parent), str(authorized))
    run("chmod", "0600", str(authorized))
    hosts = f"127.0.0.1 localhost\n::1 localhost ip6-localhost ip6-loopback\n{spec.address} {spec.name}\n"
    run("tee", str(root / "etc" / "hosts"), data=hosts)
    # A test must not meet packages that change under it, whichever of apt's timers an inventory starts.
    run("tee", str(root / "etc/apt/apt.conf.d/99lab"), data='APT::Periodic::Enable "0";\n')
    # With the status 0, podman does not start a host again that was powered off.
    for unit in ("poweroff", "halt"):
        folder = root / f"etc/systemd/system/systemd-{unit}.service.d"
        run("install", "-d", str(folder))
        run("tee", str(folder / "lab.conf"), data="[Unit]\nSuccessAction=exit-force\n[Service]\nType=oneshot\n")
    if hybrid_cgroups():
        # The hosts see no pids controller, and podman inside them would insist on one.
        run("install", "-d", str(root / "etc/containers/containers.conf.d"))
        settings = "[containers]\npids_limit = 0\n"
        run("tee", str(root / "etc/containers/containers.conf.d/90-lab.conf"), data=settings)


def start(lab: LabState, container: str) -> bool:
    """Start the container, and return whether it runs."""
    try:
        _notice_exit(container)
        cgroups.placing(lab)
        podman("start", container)
        inspected = json.loads(podman("container", "inspect", container))[0]
    except LabError:
        return False
    return _host(inspected).running


def _notice_exit(container: str) -> None:
    """Make Podman notice a dead container, whose monitor process was killed with it.

    That process would have left the exit code in a file, without which podman neither starts nor stops the container.
    """
    inspected = json.loads(podman("container", "inspect", container))[0]
    identity, state = inspected["Id"], inspected["State"]
    if state["Status"] == "running" and not _lives(int(state["Pid"]), identity):
        run("tee", str(EXIT_CODES / identity), data="137")
        podman("ps", "--all", "--sync", "--filter", f"id={identity}")


def commit(container: str, image: str) -> None:
    """Create an image from a host, without the files that the lab added. The host cannot be used afterwards."""
    podman("kill", container)
    podman("wait", container)
    root = Path(podman("mount", container).strip())
    # The record of the last session is written as it ends, after all cleaning.
    given = (
        "var/log/wtmp.db",
        f"home/{USER}/.ssh/authorized_keys",
        "etc/hosts",
        "etc/containers/containers.conf.d/90-lab.conf",
    )
    run("rm", "-f", *(str(root / path) for path in given))
    podman("umount", container)
    podman("commit", "--quiet", "--change", "CMD /sbin/init", container, image)


def remove(lab: LabState, name: str) -> None:
    """Remove a host's container, if there is one."""
    podman("rm", "--force", "--ignore", "--time", "0", container_of(lab, name))


def boot_command(address: str = "") -> str:
    """Return the command that prepares a container and then starts systemd in it.

    - podman mounts a tmpfs over the journal, which must outlive a power cut. So it is unmounted.
    - If this machine has cgroups of both versions, the host gets only version 2, which podman needs there. It can read
      its memory and limits of version 1 in /run/cgroup1.
    - A host with an `address` gets the IPv6 address that belongs to it, unless IPv6 is disabled.
    - In the first minutes, the host has a low CPU weight, so that running hosts still answer in time.
    """
    loops = f"for n in $(seq 0 {LOOP_DEVICES - 1}); do mknod -m 0600 /dev/loop$n b 7 $n; done"
    steps = ["umount /var/log/journal", loops]
    if address:
        steps.append(f"{{ {shlex.join(network.add_ipv6(address, 'eth0'))} || true; }}")
    if hybrid_cgroups():
        steps += [
            "mount -o remount,bind,rw /sys/fs/cgroup/cpu",
            # Held open, since the host does not see the file later.
            "exec 9> /sys/fs/cgroup/cpu/cpu.shares",
            f"echo {STARTING_CPU_SHARES} >&9",
            f"{{ (sleep {STARTING_SECONDS}; echo 1024 >&9) & }}",
            "exec 9>&-",
            # If the CPU controller were mounted, RabbitMQ would run on as many schedulers as the limit allows.
            "mkdir -p /run/cgroup1/cpu /run/cgroup1/memory",
            "cp /sys/fs/cgroup/cpu/cpu.cfs_*_us /run/cgroup1/cpu",
            "mount --bind /sys/fs/cgroup/memory /run/cgroup1/memory",
            "mount -o remount,bind,ro /run/cgroup1/memory",
            "umount -R --lazy /sys/fs/cgroup",
            "mount -t cgroup2 cgroup2 /sys/fs/cgroup",
        ]
    return " && ".join([*steps, "exec /sbin/init"])


def _mac(address: str) -> str:
    """Return a MAC address that stays the same when the host is created again."""
    return ":".join(["02", "46", *(f"{int(number):02x}" for number in address.split("."))])


def _lives(pid: int, container: str) -> bool:
    """Return whether the process exists, is no zombie, and belongs to that container."""
    try:
        state = Path(f"/proc/{pid}/stat").read_text(encoding="utf-8").rpartition(") ")[2][:1]
        return pid > 0 and state not in "ZX" and container in Path(f"/proc/{pid}/cgroup").read_text(encoding="utf-8")
    except OSError:
        return False
