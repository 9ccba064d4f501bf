"""Real keepalived, PowerDNS and BIRD on hosts that lose each other. These tests need no lab."""

import itertools
import math
import secrets
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from freehold.lab import images
from freehold.lab.podman import podman
from tests import ROOT
from tests.integration.containers.edge_network import PACKAGES, ZONE, EdgeNetwork
from tests.support import agent, watch

pytestmark = pytest.mark.slow("seven minutes", "programs")

THREE = ["node1", "node2", "node3"]
Network = Callable[[list[str], list[str]], EdgeNetwork]


@pytest.fixture
def network(tmp_path: Path) -> Iterator[Network]:
    """Return a function that describes the edge hosts and data hosts of a new container."""
    image = images.derive("edge", images.install_script(*PACKAGES))
    name = f"freehold-edge-{secrets.token_hex(3)}"
    options = ["--network=none", "--cap-add=NET_ADMIN,NET_RAW,SYS_ADMIN,SYS_NICE", "--security-opt=apparmor=unconfined"]
    volumes = [
        f"--volume={tmp_path}:/hosts",
        f"--volume={ROOT}/roles:/roles:ro",
        f"--volume={agent.installed('edge.majority')}:/majority.py:ro",
    ]
    podman("run", "--detach", f"--name={name}", *options, *volumes, image, "sleep", "infinity")
    yield lambda edge, data: EdgeNetwork(name, tmp_path, edge, data)
    podman("rm", "--force", "--time=0", name)


def test_a_standby_that_is_cut_off_never_takes_the_virtual_ip(network: Network) -> None:
    """At whichever moment between two advertisements that happens, and not when it returns either."""
    hosts = network(THREE, THREE)
    hosts.boot()
    (holder,) = hosts.holders()
    began = time.time()
    for host in sorted(set(THREE) - {holder}) * 2:
        for fault in (hosts.cut, hosts.unplug):
            fault(host)
            time.sleep(3)
            hosts.repair(host)
    assert {event[1:] for event in hosts.events(began)} <= {(holder, "claims")}


def test_a_holder_that_is_cut_off_gives_way_to_the_majority(network: Network) -> None:
    """The majority is as fast as after a power cut, and makes the last call to the provider."""
    hosts = network(THREE, THREE)
    hosts.boot()
    for fault in (hosts.cut, hosts.unplug) * 2:
        (old,) = hosts.holders()
        began = fault(old)
        # Each change of an address makes a holder call the provider.
        hosts.run("ip address replace 127.0.0.2/8 dev lo; ip address delete 127.0.0.2/8 dev lo", old)
        time.sleep(3)
        (new,) = hosts.holders()
        hosts.repair(old)
        seconds = {event[1:]: event.seconds for event in reversed(hosts.events(began))}
        print({key: round(value, 2) for key, value in seconds.items()})
        assert set(seconds) == {(new, "takes"), (new, "claims"), (old, "drops")}
        assert seconds[new, "takes"] < 1.2
        assert seconds[old, "drops"] < 1.8


def test_two_hosts_have_no_vote(network: Network) -> None:
    """The survivor takes over, although it sees nobody."""
    hosts = network(THREE[:2], THREE[:1])
    hosts.boot()
    hosts.unplug(*hosts.holders())
    time.sleep(3)
    assert hosts.holders() == THREE[:2]


def test_edge_hosts_of_their_own_keep_serving_without_the_data_hosts(network: Network) -> None:
    """But one that loses all other hosts gives way."""
    hosts = network(["edge1", "edge2"], THREE)
    hosts.boot()
    (holder,) = hosts.holders()
    hosts.cut(holder)
    time.sleep(3)
    (other,) = hosts.holders()
    assert other != holder
    hosts.repair(holder)
    began = min(hosts.unplug(host) for host in THREE)
    time.sleep(3)
    assert {event[1:] for event in hosts.events(began)} <= {(other, "claims")}


def test_a_busy_holder_keeps_the_virtual_ip(network: Network) -> None:
    """Also when the checks pause or restart, and keepalived reloads. Prints what the checks cost."""
    hosts = network(THREE, THREE)
    watchers = hosts.boot()
    (holder,) = hosts.holders()
    began, ids = time.time(), " ".join(map(str, watchers.values()))
    used = f"cut -d ' ' -f 1 /proc/{watchers[holder]}/schedstat"
    before, after = hosts.run(f"{used}; sleep 20; {used}").split()
    print(f"edge-majority uses {(int(after) - int(before)) / 20e9:.4f} cores")
    hosts.run("for _ in $(seq $((4 * $(nproc)))); do timeout 15 sh -c 'while :; do :; done' & done; wait")
    hosts.run(f"for _ in 1 2 3; do kill -STOP {ids}; sleep 2; kill -CONT {ids}; sleep 0.3; done; kill {ids}")
    for host in THREE:
        hosts.start_unit(host, "edge-majority")
        hosts.run(f"kill -HUP $(cat /hosts/{host}/keepalived.pid)")
    time.sleep(3)
    assert hosts.holders() == [holder]
    assert [event for event in hosts.events(began) if event.what == "drops" or event.host != holder] == []


def test_dns_and_bgp_send_no_users_to_a_host_that_is_cut_off(network: Network) -> None:
    """Its own name server answers with the other hosts."""
    hosts = network(THREE, THREE)
    hosts.boot()
    for host in THREE:
        hosts.run(f"cd /hosts/{host}; mkdir -p .well-known/freehold; touch serving .well-known/freehold/serving")
        # They answer the health checks as HAProxy does.
        hosts.start(host, "python3 -m http.server --bind 127.0.0.1 8404")
        hosts.start(host, f"python3 -m http.server --bind {hosts.addresses[host]} 80")
        hosts.start_dns(host)
        hosts.start(host, "bird -f -c bird.conf -s $PWD/bird")
        hosts.start_unit(host, "announce-address")

    def seen() -> dict[str, tuple[list[str], bool]]:
        found = {}
        for host, address in hosts.addresses.items():
            answer = hosts.run(f"dig +short @{address} {ZONE} || true", host).split()
            route = hosts.run(f"birdc -s /hosts/{host}/bird show route || true", host)
            found[host] = [one for one in THREE if hosts.addresses[one] in answer], "192.0.2.200/32" in route
        return found

    def becomes(wanted: dict[str, tuple[list[str], bool]]) -> None:
        watch.wait_for(lambda: [] if (found := seen()) == wanted else [str(found)], pause=1)

    becomes(dict.fromkeys(THREE, (THREE, True)))
    hosts.cut("node1")
    becomes({"node1": (THREE[1:], False), "node2": (THREE[1:], True), "node3": (THREE[1:], True)})
    hosts.repair("node1")
    becomes(dict.fromkeys(THREE, (THREE, True)))


def test_a_name_server_answers_at_its_public_address(network: Network) -> None:
    """It starts without that address, as where the provider translates it, or DHCP has not given it yet."""
    hosts, public = network(THREE[:1], THREE[:1]), "198.51.100.1"
    hosts.variables["edge_dns_addresses"] = {"node1": public}
    hosts.boot()
    hosts.start_dns("node1")
    ask = f"dig +short +tries=1 ns1.{ZONE}"
    hosts.run(f"for _ in $(seq 30); do {ask} @{hosts.addresses['node1']} && exit; sleep 1; done; false", "node1")
    hosts.run(f"ip address add {public}/32 dev lo", "node1")
    assert hosts.run(f"{ask} @{public}; {ask} +tcp @{public}", "node1").split() == [public] * 2


def test_a_provider_that_refuses_is_asked_less_often_and_reported_by_all_hosts(network: Network) -> None:
    """Hosts without the virtual IP find it by their check."""
    hosts = network(THREE, THREE)
    (hosts.folder / "refuses").touch()
    hosts.boot()

    def metrics() -> dict[str, str]:
        return {host: (hosts.folder / host / "floating-ip.prom").read_text() for host in THREE}

    time.sleep(8)
    (holder,) = hosts.holders()
    assert metrics() == dict.fromkeys(THREE, "floating_ip_movable 0\n")
    (hosts.folder / "refuses").unlink()
    time.sleep(17)
    claims = [event.seconds for event in hosts.events(0) if event.what == "claims"]
    pauses = [later - earlier for earlier, later in itertools.pairwise(claims)]
    assert [round(math.log2(pause)) for pause in pauses[1:4]] == [1, 2, 3]
    assert metrics()[holder] == "floating_ip_movable 1\n"
