"""How services run on the app hosts, and what a deploy that goes wrong leaves."""

import json
import shlex
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager

import pytest

from tests.support.commands import freehold
from tests.support.site import PATIENCE_SECONDS, Site

LAYERS = "/var/lib/containers/storage/overlay-layers/layers.json"
UNIT = "svc-orders-api@1.service"
# An address on the Internet and that of a cloud's metadata service. During the test, a host of the lab has both, so no
# packet leaves the lab.
PUBLIC, METADATA = "1.2.3.4", "169.254.169.254"


def running(site: Site) -> dict[str, str]:
    """Return the image of the API on each app host that answers as ready."""
    shown = {}
    for host in site.groups["app"]:
        image = site.ask(host, "sudo podman ps --filter name=orders-api-1 --format '{{.Image}}'").strip()
        ready = site.ask(host, "curl -s -o /dev/null -w '%{http_code}' http://10.89.1.11:8000/readyz || true").strip()
        shown[host] = image if ready == "200" else f"not ready: {ready}"
    return shown


def test_no_container_has_a_copy_of_its_image(site: Site) -> None:
    """User namespaces map file owners at mount time; a copy would take the image's size again for each replica."""
    for host in site.groups["app"]:
        layers = json.loads(site.ask(host, f"sudo cat {LAYERS}"))
        assert layers
        assert [layer["id"] for layer in layers if layer.get("uidmap")] == []


def test_an_operator_reaches_the_dead_letters_by_a_replica(site: Site) -> None:
    """The command uses the replica's settings, secrets and RabbitMQ permissions: see docs/reference/stores.md."""
    for service in ("orders-api", "orders-worker"):
        command = f"sudo podman exec {service}-1 orders dead-letters"
        for host in site.groups["app"]:
            shown = site.ask(host, f"{command} list && {command} show no-such-id 2>&1; echo status $?")
            assert "no dead letter has the ID no-such-id\nstatus 1\n" in shown


def another(site: Site, group: str, host: str) -> str:
    """Return a host of a group other than this one."""
    return next(other for other in site.groups[group] if other != host)


@contextmanager
def foreign_addresses(site: Site, host: str) -> Iterator[None]:
    """Give another edge host two addresses from outside of the lab, and lead a host's packets for them there."""
    edge = another(site, "edge", host)
    with ExitStack() as undo:
        for address in (PUBLIC, METADATA):
            for place, command in (
                (edge, f"sudo ip address {{}} {address}/32 dev lo"),
                (host, f"sudo ip route {{}} {address}/32 via {site.addresses[edge]}"),
            ):
                site.ask(place, command.format("add"))
                undo.callback(site.ask, place, command.format("delete"))
        yield


def test_a_worker_s_webhooks_leave_for_public_addresses_only(site: Site) -> None:
    """Whatever the code allows, the container reaches no private addresses except those that its egress lists."""
    host = site.groups["app"][0]
    edge, data, ops = (site.addresses[another(site, tier, host)] for tier in ("edge", "data", "ops"))
    closed = [
        f"{PUBLIC}:80",
        f"{edge}:443",
        f"{site.vip}:443",
        f"{data}:22",
        f"{data}:6432",
        f"{ops}:443",
        f"{METADATA}:80",
    ]
    # On this host, too, nothing else is open, whatever the host opens to others.
    closed += [f"{site.addresses[host]}:{port}" for port in (22, 80, 443, 8443, 9100)]
    closed += ["10.89.2.1:22", "10.89.2.1:15480", "10.89.1.11:8000"]
    inside = "sudo nsenter --target $(sudo podman inspect --format '{{.State.Pid}}' orders-worker-1) --net"
    reach = "timeout 2 bash -c 'exec 3<>/dev/tcp/${0%:*}/${0#*:}'"
    script = f"for each in {PUBLIC}:443 {' '.join(closed)}; do ({reach} $each 2> /dev/null && echo $each) & done; wait"
    with foreign_addresses(site, host):
        assert site.ask(host, f"{inside} bash -c {shlex.quote(script)}").split() == [f"{PUBLIC}:443"]


def test_a_replica_that_is_killed_comes_back(site: Site) -> None:
    """Without a hand's help, and ready."""
    host = site.groups["app"][0]
    before = site.ask(host, f"systemctl show -P MainPID {UNIT}")
    image = running(site)[host]
    site.ask(host, "sudo podman kill --signal KILL orders-api-1")
    until = time.monotonic() + PATIENCE_SECONDS
    while running(site)[host] != image or site.ask(host, f"systemctl show -P MainPID {UNIT}") == before:
        assert time.monotonic() < until, site.ask(host, f"systemctl status {UNIT} || true")
        time.sleep(0.5)


def test_status_names_a_replica_that_keeps_crashing(site: Site) -> None:
    host, unit = site.groups["app"][0], "svc-crashes@1"
    site.ask(
        host, f"sudo systemd-run --collect -u {unit} -pRestart=always -pRestartSec=1 -pStartLimitIntervalSec=0 false"
    )
    try:
        site.ask(host, f"until [ $(systemctl show -P NRestarts {unit}) -ge 3 ]; do sleep 1; done")
        with pytest.raises(AssertionError, match=f"{host}: {unit} is crashing"):
            freehold("status")
    finally:
        site.ask(host, f"sudo systemctl stop {unit}")


def test_an_app_host_reads_images_and_pushes_none(site: Site) -> None:
    """Its certificate is one of the readers'."""
    host, registry = site.groups["app"][0], site.addresses[site.groups["registry"][0]]
    pki = "/etc/freehold/pki"
    files = f"--cacert {pki}/ca.crt --cert {pki}/podman.crt --key {pki}/podman.key"
    ask = f"sudo curl -s -o /dev/null -w '%{{http_code}}' {files}"
    name = "registry.freehold.internal"
    base = f"--resolve {name}:5443:{registry} https://{name}:5443/v2"
    assert site.ask(host, f"{ask} {base}/orders/tags/list").strip() == "200"
    assert site.ask(host, f"{ask} -X POST {base}/orders/blobs/uploads/").strip() == "403"


def test_keycloak_s_host_finds_the_database_on_loopback(site: Site) -> None:
    """The host proxy passes it on to a pooler, whose certificate names the database."""
    command = "openssl s_client -connect 127.0.0.1:15432 -starttls postgres -CAfile /etc/freehold/pki/ca.crt"
    command += " -verify_hostname postgres.freehold.internal -verify_return_error"
    for host in site.groups["identity"]:
        assert "Verification: OK" in site.ask(host, command)
