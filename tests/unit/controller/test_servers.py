"""`freehold init --hosts`: how the servers reach each other."""

from __future__ import annotations

import pytest

from freehold.controller.servers import check_free_address, choose, controller_networks
from freehold.errors import UserError

HOSTS = ["203.0.113.17", "198.51.100.18", "192.0.2.19"]
# A bridge of containers has the same address everywhere.
BRIDGE = "172.17.0.1/16"


@pytest.mark.parametrize(
    ("networks", "expected"),
    [
        pytest.param(
            [[f"{host}/24", BRIDGE, f"10.1.0.{number}/24"] for number, host in enumerate(HOSTS, 2)],
            ["10.1.0.2", "10.1.0.3", "10.1.0.4"],
            id="a private network",
        ),
        pytest.param(
            [[f"{host}/32", f"10.1.0.{number}/32"] for number, host in enumerate(HOSTS, 2)],
            ["10.1.0.2", "10.1.0.3", "10.1.0.4"],
            id="a private network that the provider routes",
        ),
        pytest.param([[f"{host}/24", BRIDGE] for host in HOSTS], HOSTS, id="public addresses alone"),
    ],
)
def test_servers_reach_each_other_by_the_nearest_way(networks: list[list[str]], expected: list[str]) -> None:
    assert choose(HOSTS, networks) == expected


def test_servers_behind_a_translated_address_are_refused() -> None:
    """They cannot reach each other by the addresses that the controller uses."""
    with pytest.raises(UserError, match=r"198\.51\.100\.18 has only the addresses 10\.9\.8\.7"):
        choose(HOSTS, [[f"{HOSTS[0]}/24"], ["10.9.8.7/24"], [f"{HOSTS[2]}/24"]])


def test_a_free_address_must_be_in_the_network_of_all_servers() -> None:
    """Any other would stay with a dead server, because nothing moves it at the provider."""
    private = ["10.1.0.2", "10.1.0.3", "10.1.0.4"]
    networks = [[f"{host}/24", f"{address}/24"] for host, address in zip(HOSTS, private, strict=True)]
    check_free_address("10.1.0.30", private, networks)
    for addresses in (private, HOSTS):
        with pytest.raises(UserError, match=r"it is 203\.0\.113\.20.*--claim"):
            check_free_address("203.0.113.20", addresses, networks)
    with pytest.raises(UserError, match="that no server has"):
        check_free_address(private[1], private, networks)


def test_a_login_over_ipv6_is_refused() -> None:
    """The firewall allows the controller by its IPv4 address."""
    logins = [{"address": "192.0.2.7"}, {"address": "192.0.2.7"}, {}]
    assert controller_networks(logins) == ["192.0.2.7/32"]
    with pytest.raises(UserError, match=r"over IPv4 .* 2001:db8::7"):
        controller_networks([*logins, {"address": "2001:db8::7"}])
