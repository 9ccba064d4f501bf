"""What `make up` says about the site's name if its last test fails."""

import pytest

from freehold.operations.platform import site_name

ELSEWHERE = "localhost leads to 127.0.0.1, but the edge is at "


@pytest.mark.parametrize(
    ("variables", "doubt"),
    [
        pytest.param({"topology_vip": "127.0.0.1"}, "", id="the virtual IP"),
        pytest.param({"topology_bgp_address": "127.0.0.1"}, "", id="the address of BGP"),
        pytest.param({"address": "127.0.0.1"}, "", id="a host"),
        pytest.param({"ansible_host": "localhost"}, "", id="the public name of a host"),
        pytest.param({"topology_url": "https://192.0.2.9:8443", "topology_vip": "192.0.2.9"}, "", id="no name"),
        pytest.param({"fleet_provider": "aws"}, "", id="an Elastic IP"),
        pytest.param({"ansible_host": "2001:db8::1", "address": "10.0.0.1"}, "", id="no public IPv4 address is known"),
        pytest.param({"ansible_host": "2001:db8::1"}, f"{ELSEWHERE}192.0.2.1.", id="logins over IPv6"),
        pytest.param({"topology_vip": "192.0.2.9"}, f"{ELSEWHERE}192.0.2.9.", id="not the virtual IP"),
        pytest.param({"ansible_host": "192.0.2.2"}, f"{ELSEWHERE}192.0.2.2.", id="no host"),
        pytest.param({"topology_url": "https://a..b"}, "This machine finds no IPv4 address for a..b.", id="unknown"),
    ],
)
def test_only_a_name_that_leads_elsewhere_is_doubted(variables: dict[str, str], doubt: str) -> None:
    host = dict.fromkeys(site_name.VARIABLES, "") | {"topology_url": "https://localhost", "address": "192.0.2.1"}
    assert site_name.doubt({"node1": host | variables}) == doubt
