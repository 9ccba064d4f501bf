"""Servers as a cloud rents them out."""

from __future__ import annotations

from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import pytest

from freehold.lab import Lab, lab_name
from freehold.lab.hosts import HostSpec
from freehold.lab.volumes import Volume
from tests.servers.controller import MEMORY_MB

# What the images of clouds have, and the lab's hosts do not: programs that configure the host, its names, its clock and
# its updates by themselves.
PACKAGES = "cloud-init locales needrestart rsyslog systemd-resolved systemd-timesyncd tzdata unattended-upgrades"
DISK_MB = 12288


@pytest.fixture
def addresses(request: pytest.FixtureRequest) -> Iterator[list[str]]:
    """Return the addresses of servers that Freehold has never seen."""
    lab = Lab(lab_name())
    lab.prepare()
    specs = [
        HostSpec(
            name=f"server{number}",
            address=f"{lab.prefix}.{16 + number}",
            memory_mb=MEMORY_MB,
            cpus=2,
            image="base",
            # Podman needs a file system of its own here, as the lab's hosts are containers themselves.
            volumes=(Volume("images", DISK_MB, ("/var/lib/containers",)),),
        )
        for number in range(1, request.param + 1)
    ]

    def create(spec: HostSpec) -> None:
        lab.up(spec)
        install = f"apt-get update -q && DEBIAN_FRONTEND=noninteractive apt-get install -yq {PACKAGES}"
        lab.ssh(spec.address, f"sudo sh -c '{install} && ln -sf /usr/share/zoneinfo/Europe/Berlin /etc/localtime'")

    try:
        with ThreadPoolExecutor(len(specs)) as pool:
            list(pool.map(create, specs))
        yield [spec.address for spec in specs]
    finally:
        lab.destroy()
