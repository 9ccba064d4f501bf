"""Edge hosts share one public certificate. The scenarios run in a container that has no network but loopback."""

import pytest

from freehold.lab import Lab, images, lab_name
from freehold.lab.podman import podman
from tests import ROOT
from tests.support import agent

PACKAGES = (
    *("acme.sh", "ca-certificates", "curl", "dehydrated", "haproxy", "openssl", "pdns-backend-sqlite3", "pebble"),
    *("python3-cryptography", "python3-pytest"),
)
# The names under which the role installs its programs.
PROGRAMS = {"public_certificate.program": "public-certificate", "hetzner.dns": "hetzner-dns"}


@pytest.mark.slow("ten minutes", "programs")
def test_edge_hosts_order_once_and_share() -> None:
    Lab(lab_name()).prepare()
    image = images.derive("authority", images.install_script(*PACKAGES))
    mounts = [f"--volume={agent.installed(one)}:/usr/local/lib/freehold/{name}:ro" for one, name in PROGRAMS.items()]
    mounts.append(f"--volume={ROOT}:/freehold:ro")
    run = ["python3", "-B", "-m", "pytest", "--noconftest", "--config-file=/dev/null", "-p", "no:cacheprovider"]
    run.append("tests/integration/containers/shared_certificate/scenarios.py")
    # An error shows only what a command wrote to stderr.
    script = f"{' '.join(run)} >&2"
    podman("run", "--rm", "--network=none", "--workdir=/freehold", *mounts, image, "sh", "-c", script)
