"""The order service reaches each of its stores, from each host that may run it."""

import shlex
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from freehold.connect import playbooks
from freehold.sample.shop import ORDER_SERVICES
from tests.support.site import Site

STORES = ("postgres", "rabbitmq", "valkey")
# Replicas of a service begin at .11, and .2 is for what runs before a deploy.
ADDRESS_IN_NETWORK = 3
SECONDS = 120  # a host that runs no replica may have to pull the image first
# Arguments: ADDRESS:PORT. Prints those that do not answer, each with the reason.
CONNECT = """
import socket, sys
from concurrent.futures import ThreadPoolExecutor

def connect(target):
    address, _, port = target.partition(":")
    try:
        socket.create_connection((address, int(port)), 10).close()
    except OSError as error:
        return f"{target} {error}"

with ThreadPoolExecutor(32) as pool:
    print(*filter(None, pool.map(connect, sys.argv[1:])), sep="\\n")
"""


def targets(site: Site, service: dict[str, Any], found: dict[str, Any]) -> dict[str, str]:
    """Return the store behind each ADDRESS:PORT that the service's `egress` lets it reach."""
    named: dict[str, str] = {}
    for store in set(service["egress"]).intersection(STORES):
        endpoint = found["topology_endpoints"][store]
        gateway = f"{found['topology_service_network_prefix']}.{service['number']}.1"
        addresses = [gateway] if endpoint.get("gateway") else [site.addresses[host] for host in site.groups[store]]
        named |= {f"{address}:{port}": store for address in addresses for port in endpoint["ports"]}
    return named


def unreachable(site: Site, host: str, service: dict[str, Any], found: dict[str, Any]) -> list[str]:
    """Return a complaint for each address of a store that does not answer a container of the service on a host."""
    name, stores = service["name"], targets(site, service, found)
    network = f"{found['topology_service_network_prefix']}.{service['number']}"
    # The host may run no replica at the moment, so the container is one more, with the service's image and network.
    command = f"""
        set -e
        image=$(sudo sed -n 's/^Image=//p' /etc/containers/systemd/freehold/svc-{name}@.container)
        sudo systemctl start svc-{name}-network.service
        sudo podman run --rm --interactive --quiet --network=svc-{name} --ip={network}.{ADDRESS_IN_NETWORK} \
          --read-only --cap-drop=all --user=65534:65534 --entrypoint=python3 "$image" - {shlex.join(stores)}
    """
    printed = site.ask(host, command, stdin=CONNECT, seconds=SECONDS)
    failed = [line.partition(" ") for line in printed.splitlines() if line]
    return [f"{host}: {name} does not reach {stores[target]} at {target}: {error}" for target, _, error in failed]


def test_the_order_service_reaches_every_store_from_every_app_host(site: Site) -> None:
    """Also the stores of the host itself, where app and data hosts are the same."""
    names = ("topology_services", "topology_endpoints", "topology_service_network_prefix")
    found = next(iter(playbooks.variables(site.inventory, "app", *names).values()))
    services = [service for service in found["topology_services"] if service["name"] in ORDER_SERVICES]
    pairs = [(host, service) for service in services for host in site.groups[service["hosts"]]]
    assert pairs
    with ThreadPoolExecutor(len(pairs)) as pool:
        complaints = list(pool.map(lambda pair: unreachable(site, pair[0], pair[1], found), pairs))
    assert [complaint for each in complaints for complaint in each] == []
