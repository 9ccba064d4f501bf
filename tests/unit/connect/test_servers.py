"""`freehold init --hosts` finds the network between the servers by trying it. Each server is a network namespace."""

import json
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from ipaddress import IPv4Interface

import pytest

from freehold.connect.server_network import Server, check_free_address, choose
from freehold.connect.servers import controller_networks
from freehold.errors import UserError
from tests.support import namespaces
from tests.support.namespaces import Machines

NUMBERS = {"a": 2, "b": 3, "c": 4}
PUBLIC, PRIVATE, VPN = ([f"{prefix}.{n}" for n in NUMBERS.values()] for prefix in ("203.0.113", "10.114.0", "100.64.0"))


@pytest.fixture
def rented() -> Iterator[Machines]:
    """Return three servers with public addresses and Docker's bridge."""
    with namespaces.machines() as made:
        for name, number in NUMBERS.items():
            made.plug(name, "eth0", f"203.0.113.{number}/24", "public")
            made.run(name, "ip link add docker0 up type bridge; ip address add 172.17.0.1/16 dev docker0")
        yield made


def chosen(made: Machines, names: str = "abc") -> list[str]:
    servers = []
    for name in names:
        interfaces = made.call(name, "modules.host_survey.interfaces", json.loads(made.run(name, "ip -json address")))
        survey = {"interfaces": interfaces, "host_keys": []}
        servers.append(Server.of(f"203.0.113.{NUMBERS[name]}", survey, is_alone=len(names) == 1))
    ports = {address: 22 for server in servers for address in server.addresses}
    with ThreadPoolExecutor() as pool:
        reached = pool.map(lambda one: made.call(one, "modules.host_routes.reached", ports, 2379), names)
    return choose(servers, list(reached))


def add_vpn(made: Machines) -> None:
    for name, number in NUMBERS.items():
        made.run(name, f"ip tuntap add tailscale0 mode tun; ip address add 100.64.0.{number}/32 dev tailscale0")
        made.run(name, "ip link set tailscale0 up; ip route add 100.64.0.0/10 dev tailscale0")


def test_networks_that_lead_nowhere_are_left_out(rented: Machines) -> None:
    """One is on the public interface, as DigitalOcean's anchor network is. The other one has its own."""
    for name, number in NUMBERS.items():
        rented.run(name, f"ip address add 10.17.0.{number}/16 dev eth0")
        rented.plug(name, "eth1", f"10.114.0.{number}/20", "private")
        rented.plug(name, "eth2", f"10.0.0.{number}/24")
    assert chosen(rented) == PRIVATE


def test_single_addresses_behind_a_gateway_come_before_a_vpn(rented: Machines) -> None:
    add_vpn(rented)
    rented.run("switch", "ip address add 10.114.0.1/32 dev lo; sysctl -q net.ipv4.ip_forward=1")
    for name, number in NUMBERS.items():
        port = rented.plug(name, "eth1", f"10.114.0.{number}/32")
        rented.run("switch", f"ip route add 10.114.0.{number} dev {port}")
        rented.run(name, "ip route add 10.114.0.1 dev eth1; ip route add 10.114.0.0/16 via 10.114.0.1")
    assert chosen(rented) == PRIVATE


@pytest.mark.parametrize("dropped", ["ip protocol tcp", "ip protocol icmp drop; tcp dport 22"])
def test_a_private_network_that_lacks_a_server_leaves_the_public_one(rented: Machines, dropped: str) -> None:
    """The firewalls drop SSH between the servers, as those of a running platform or of a provider can."""
    for name in "ab":
        rented.plug(name, "eth1", f"10.114.0.{NUMBERS[name]}/20", "private")
    for name in NUMBERS:
        rented.run(name, f"nft 'table ip t {{ chain c {{ type filter hook input priority 0; {dropped} drop; }}; }}'")
    assert chosen(rented) == PUBLIC


def test_a_single_server_gets_no_anchor_address(rented: Machines) -> None:
    rented.run("a", "ip address add 10.17.0.2/16 dev eth0")
    assert chosen(rented, "a") == PUBLIC[:1]
    rented.plug("a", "eth1", "10.114.0.2/20")
    assert chosen(rented, "a") == PRIVATE[:1]


def test_a_server_that_nobody_reaches_is_named(rented: Machines) -> None:
    rented.run("switch", "ip link set c-eth0 nomaster")
    with pytest.raises(UserError, match=r"203\.0\.113\.2 reaches 203\.0\.113\.4 at none of its addresses") as error:
        chosen(rented)
    assert "203.0.113.2 reaches 203.0.113.3" not in str(error.value)


def server(host: str, *addresses: str) -> Server:
    return Server(host, tuple(IPv4Interface(f"{one}/24") for one in addresses), frozenset({f"key of {host}"}))


def test_a_stranger_with_the_address_of_a_server_does_not_count() -> None:
    """Two private networks can have the same numbers."""
    servers = [server(public, private, public) for public, private in zip(PUBLIC[:2], PRIVATE, strict=False)]
    reached = [
        {
            PRIVATE[other]: {"source": PRIVATE[own], "keys": ["key of a stranger"]},
            PUBLIC[other]: {"source": PUBLIC[own], "keys": [f"key of {PUBLIC[other]}"]},
        }
        for own, other in ((0, 1), (1, 0))
    ]
    assert choose(servers, reached) == PUBLIC[:2]


def test_private_networks_come_first_unless_another_has_the_virtual_ip() -> None:
    """Some providers put the private network on the public interface. Only Tailscale comes after the public one."""
    names = {"10.114.0.2": "eth1", "192.168.130.2": "eth0", "10.8.0.2": "wg0", PUBLIC[0]: "eth0", VPN[0]: "tailscale0"}
    interfaces = [{"address": f"{one}/24", "name": name, "is_tunnel": "eth" not in name} for one, name in names.items()]
    survey = {"interfaces": interfaces[::-1], "host_keys": []}
    assert Server.of(VPN[0], survey).addresses == list(names)
    assert Server.of(VPN[0], survey, vip="203.0.113.30").addresses[0] == PUBLIC[0]


def test_a_free_address_must_be_in_the_network_of_all_servers() -> None:
    """Any other would stay with a dead server, because nothing moves it at the provider."""
    servers = [server(public, private, public) for public, private in zip(PUBLIC, PRIVATE, strict=True)]
    check_free_address("10.114.0.30", PRIVATE, servers)
    for addresses in (PRIVATE, PUBLIC):
        with pytest.raises(UserError, match=r"it is 198\.51\.100\.20.*--claim"):
            check_free_address("198.51.100.20", addresses, servers)
    with pytest.raises(UserError, match="that no server has"):
        check_free_address(PRIVATE[1], PRIVATE, servers)


def test_an_inventory_that_restricts_ssh_needs_a_login_over_ipv4() -> None:
    logins = [{"address": "192.0.2.7"}, {"address": "192.0.2.7"}, {}]
    assert controller_networks(logins) == ["192.0.2.7/32"]
    with pytest.raises(UserError, match=r"over IPv4.* 2001:db8::7"):
        controller_networks([*logins, {"address": "2001:db8::7"}])
