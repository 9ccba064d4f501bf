"""Edge hosts share one public certificate. The scenarios run in a container that has no network but loopback."""

from __future__ import annotations

import pytest

from freehold.lab import Lab, images, lab_name
from freehold.lab.podman import podman
from tests import ROOT

PACKAGES = (
    *("acme.sh", "ca-certificates", "curl", "dehydrated", "haproxy", "openssl", "pdns-backend-sqlite3", "pebble"),
    *("python3-cryptography", "python3-pytest"),
)
# Where the role installs its programs.
MOUNTS = {
    "": "/freehold",
    "roles/haproxy/files/public_certificate": "/usr/local/lib/freehold/edge/public_certificate",
    "roles/haproxy/files/public-certificate": "/usr/local/lib/freehold/public-certificate",
    "roles/haproxy/files/hetzner-dns": "/usr/local/lib/freehold/hetzner-dns",
}


@pytest.mark.slow("ten minutes", "servers-dns")
def test_edge_hosts_order_once_and_share() -> None:
    Lab(lab_name()).prepare()
    image = images.derive("authority", images.install_script(*PACKAGES))
    mounts = [f"--volume={ROOT / source}:{target}:ro" for source, target in MOUNTS.items()]
    run = ["python3", "-B", "-m", "pytest", "--noconftest", "--config-file=/dev/null", "-p", "no:cacheprovider"]
    run.append("tests/integration/servers/shared_certificate/scenarios.py")
    # An error shows only what a command wrote to stderr.
    script = f"{' '.join(run)} >&2"
    podman("run", "--rm", "--network=none", "--workdir=/freehold", *mounts, image, "sh", "-c", script)
