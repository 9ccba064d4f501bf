"""Programs that the controller needs. They are installed on Debian and Ubuntu, and listed on other systems."""

import os
import platform
import shutil
import tempfile
import threading
from pathlib import Path

from freehold import paths
from freehold.errors import UserError
from freehold.terminal.progress import Phase

# Program or file -> Debian's package, for what each part of the work needs.
LINT = {
    "gpg": "gpg",
    "gpg-agent": "gpg-agent",
    "haproxy": "haproxy",  # its service listens on no port
    "shellcheck": "shellcheck",
    "ssh": "openssh-client",
    "vagrant": "vagrant",
    "/usr/share/vagrant-plugins/plugins.d/vagrant-libvirt.json": "vagrant-libvirt",
}
# Programs of packages that would start a service here: they are taken out of the package, which is not installed.
UNPACKED = {
    "etcd": ("etcd-server", "usr/bin/etcd"),
    "promtool": ("prometheus", "usr/bin/promtool"),
    "docker-registry": ("docker-registry", "usr/bin/docker-registry"),
}
SERVERS = {"ssh": "openssh-client"}
# To make the sample shop's image.
IMAGE = {
    **SERVERS,
    "mmdebstrap": "mmdebstrap",
    "newuidmap": "uidmap",
    "xz": "xz-utils",
    "/usr/share/keyrings/debian-archive-keyring.gpg": "debian-archive-keyring",
}
LAB = {
    **IMAGE,
    "podman": "podman",
    "runc": "runc",
    "/usr/lib/podman/netavark": "netavark",
    "/usr/lib/podman/aardvark-dns": "aardvark-dns",
    "iptables": "iptables",
    "nft": "nftables",
    "ip": "iproute2",
    "mkfs.ext4": "e2fsprogs",
}
# A machine with a kernel of its own, for tests.
VM = {**IMAGE, "mkfs.ext4": "e2fsprogs", "qemu-system-x86_64": "qemu-system-x86"}


# The distribution's own upgrades may hold apt's lock, or the tests of another checkout.
PATIENCE = ("-o", "DPkg::Lock::Timeout=300")
# Tiers of tests that run at the same time may both need something, but apt runs only once at a time.
_ALONE = threading.Lock()


def missing(needed: dict[str, str]) -> dict[str, str]:
    """Return the part of `needed` that this machine does not have."""
    path = os.pathsep.join([os.environ.get("PATH", ""), "/usr/sbin", "/sbin"])
    return {
        name: package
        for name, package in needed.items()
        if not (Path(name).exists() if name.startswith("/") else shutil.which(name, path=path))
    }


def ensure(needed: dict[str, str], phase: Phase, log: Path) -> list[str]:
    """Install what is missing and return the packages that were installed.

    Raises UserError where the system is neither Debian nor Ubuntu.
    """
    with _ALONE:
        absent = missing(needed)
        if not absent:
            return []
        packages = sorted(set(absent.values()))
        if not _is_debian():
            listed = "\n".join(f"  {name} (Debian package {package})" for name, package in sorted(absent.items()))
            raise UserError(
                "Programs are missing. Freehold installs them only on Debian and Ubuntu, so install them yourself:\n"
                + listed
            )
        phase.text = f"installing {' '.join(packages)}"
        phase.announce(phase.text)
        sudo = [] if os.geteuid() == 0 else ["sudo", "--preserve-env=DEBIAN_FRONTEND"]
        env = {**os.environ, "DEBIAN_FRONTEND": "noninteractive"}
        phase.run([*sudo, "apt-get", "update", "--quiet"], log, env=env)
        command = [*sudo, "apt-get", *PATIENCE, "install", "--yes", "--quiet", "--no-install-recommends", *packages]
        phase.run(command, log, env=env)
        if still := missing(absent):
            raise UserError(
                f"Installed {', '.join(packages)}, but these programs are still missing: {', '.join(still)}."
            )
        return packages


def unpack(name: str, phase: Phase, log: Path) -> Path:
    """Return the path of a program of UNPACKED, and unpack it from its Debian package if this machine does not have it.

    Raises UserError if the system is neither Debian nor Ubuntu, and CommandError if the package is not found.
    """
    with _ALONE:
        if found := shutil.which(name):
            return Path(found)
        package, inside = UNPACKED[name]
        program = paths.cache_folder() / "tools" / name
        if program.exists():
            return program
        if not _is_debian():
            raise UserError(f"{name} is not installed. Install it (Debian package {package}).")
        phase.text = f"downloading {name}"
        phase.announce(phase.text)
        program.parent.mkdir(parents=True, exist_ok=True)
        sudo = [] if os.geteuid() == 0 else ["sudo"]
        with tempfile.TemporaryDirectory() as folder:
            phase.run([*sudo, "apt-get", "update", "--quiet"], log)
            phase.run(["apt-get", "download", "--quiet", package], log, cwd=Path(folder))
            (archive,) = Path(folder).glob("*.deb")
            phase.run(["dpkg-deb", "--extract", str(archive), folder], log)
            fresh = program.with_suffix(f".{os.getpid()}")
            shutil.copy2(Path(folder) / inside, fresh)
            fresh.replace(program)
        return program


def _is_debian() -> bool:
    if not shutil.which("apt-get"):
        return False
    release = platform.freedesktop_os_release()
    return bool({"debian", "ubuntu"} & {release["ID"], *release.get("ID_LIKE", "").split()})
