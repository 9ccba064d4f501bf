"""Move a rented server from its container into QEMU, where it has a kernel of its own that enforces limits.

The CPUs are emulated, because KVM does not work on every machine that offers it. So the installation, which would take
an hour there, happens before the move.
"""

import os
import shlex
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from freehold.lab import Lab, hosts, ssh, volumes
from freehold.lab.hosts import HostSpec
from freehold.lab.machine import LabError, run
from freehold.lab.podman import podman
from tests.support import watch

DISK = "40G"
BOOT_SECONDS, LOGIN_SECONDS = 1200, 120
# The kernel keeps some memory. With less than the inventory says, a converge would resize the stores.
KERNEL_MB = 256
# QEMU is slow at newer instructions and at the kernel's defences, and translates a library again at each new address.
CPU, FASTER = "Westmere", "mitigations=off init_on_alloc=0 norandmaps"
# At their real pace, checks and timers alone would take all CPU time. A kernel that expects 16 GHz from the CPU's
# counter has a clock that is four to eight times slower.
SLOW_CLOCK = "tsc=reliable tsc_early_khz=16000000"
# With several CPUs, QEMU 7 now and then runs code that the kernel has just patched. The kernel then panics as it boots.
BOOT_AGAIN = "panic=1"
# What a container leaves to the machine that runs it, and what the lab has changed for that reason.
AS_A_MACHINE = """
    set -e
    DEBIAN_FRONTEND=noninteractive apt-get install -yq apparmor initramfs-tools linux-image-cloud-amd64 udev
    cd /etc/systemd
    find system -lname /dev/null '(' -name 'systemd-udev*' -o -name 'systemd-modules-*' ')' -delete
    rm -f /etc/containers/containers.conf.d/90-lab.conf
    echo '/dev/vda / ext4 defaults 0 1' > /etc/fstab
    printf '%s\\n' [Match] Name=eth0 [Network] Address={address}/24 Gateway={gateway} > network/eth0.network
    sed -n 's/^nameserver /DNS=/p' /etc/resolv.conf >> network/eth0.network
    systemctl enable systemd-networkd
    mkdir -p system/chrony.service.d
    printf '%s\\n' [Unit] 'ConditionKernelCommandLine=!tsc_early_khz' > system/chrony.service.d/slow-clock.conf
"""
# The container keeps the address only in Podman's rules, which give it the way out.
SOCKET = """
    ip address flush dev eth0
    ip tuntap add tap mode tap
    ip link add switch up type bridge
    for port in eth0 tap; do ip link set $port up master switch; done
"""


def _make_disk(lab: Lab, server: HostSpec, folder: Path) -> None:
    """Shut the server down, and copy its files to a disk. The kernel goes next to that."""
    script = AS_A_MACHINE.format(address=server.address, gateway=f"{lab.prefix}.1")
    lab.ssh(server.address, f"sudo sh -c {shlex.quote(script)}")
    container, root = hosts.container_of(lab, server.name), folder / "root"
    lab.ssh(server.address, "sudo systemd-run --on-active=1 systemctl poweroff")
    podman("wait", container)
    ssh.hang_up(lab, server.address)
    root.mkdir()
    run("mkfs.ext4", "-q", str(folder / "disk"), DISK, root=False)
    run("mount", "-o", "loop", str(folder / "disk"), str(root))
    try:
        run("cp", "--archive", f"{podman('mount', container).strip()}/.", str(root))
        for volume in server.volumes:
            for path in volume.paths:
                run("cp", "--archive", f"{volumes.source(lab, server.name, volume, path)}/.", f"{root}{path}")
        run("tee", str(root / "etc/hostname"), data=f"{server.name}\n")
        for name in ("vmlinuz", "initrd.img"):
            (found,) = (root / "boot").glob(f"{name}-*")
            run("install", f"--owner={os.getuid()}", str(found), str(folder / name))
    finally:
        run("umount", str(root))


def boot_id(lab: Lab, server: HostSpec) -> str:
    """Return what identifies the server's boot, or an empty text if it does not answer."""
    try:
        return ssh.run_on(lab, server.address, "cat /proc/sys/kernel/random/boot_id", login_seconds=LOGIN_SECONDS)
    except LabError:
        return ""


def wait_for_boot(lab: Lab, server: HostSpec, former: str = "") -> None:
    watch.wait_for(lambda: [f"{server.name} has not booted"] * (boot_id(lab, server) in ("", former)), BOOT_SECONDS)


@contextmanager
def moved(lab: Lab, server: HostSpec, folder: Path) -> Iterator[None]:
    """Run a server that has only a public address in QEMU during the block. `folder/console` has its messages."""
    _make_disk(lab, server, folder)
    with ExitStack() as stack:
        stack.callback((folder / "disk").unlink)
        place = (f"--network={lab.network}", f"--ip={server.address}", lab.description()["images"]["base"])
        socket = podman("run", "--detach", *place, "sleep", "infinity").strip()
        stack.callback(podman, "rm", "--force", "--time=0", socket)
        inside = ("nsenter", "--net", f"--target={podman('inspect', '--format={{.State.Pid}}', socket).strip()}")
        run(*inside, "sh", "-ec", SOCKET)
        command = [
            *(["sudo"] if os.geteuid() else []),
            # It ends with the tests, also where these are killed.
            *(*inside, "setpriv", "--pdeathsig", "TERM"),
            *("qemu-system-x86_64", "-machine", "q35,accel=tcg", "-cpu", CPU, "-smp", f"{server.cpus:g}"),
            *("-m", str(server.memory_mb + KERNEL_MB), "-display", "none", "-nodefaults"),
            *("-serial", f"file:{folder / 'console'}"),
            *("-kernel", str(folder / "vmlinuz"), "-initrd", str(folder / "initrd.img")),
            *("-append", f"root=/dev/vda rw console=ttyS0 net.ifnames=0 {FASTER} {SLOW_CLOCK} {BOOT_AGAIN}"),
            *("-device", "virtio-rng-pci"),
            *("-drive", f"file={folder / 'disk'},format=raw,if=virtio,cache=unsafe"),
            *("-netdev", "tap,id=net,ifname=tap,script=no,downscript=no", "-device", "virtio-net-pci,netdev=net"),
        ]
        qemu = stack.enter_context(subprocess.Popen(command))
        stack.callback(qemu.terminate)
        with suppress(subprocess.TimeoutExpired):
            raise LabError(f"QEMU has ended with status {qemu.wait(3)}.")
        wait_for_boot(lab, server)
        yield
