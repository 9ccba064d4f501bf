"""What `bucket` takes from an inventory."""

import pytest

from freehold.operations.services.buckets import BUCKETS


@pytest.mark.parametrize(
    ("acme", "authority"),
    [*((one, "") for one in (True, "on", "Yes", 1)), *((one, "/state/pki/ca.crt") for one in (False, "off", ""))],
)
def test_clients_get_the_internal_ca_only_without_a_public_certificate(acme: object, authority: str) -> None:
    edge = dict.fromkeys(BUCKETS.variables, "") | {"resolved_buckets": {"all": []}, "topology_state_dir": "/state"}
    assert BUCKETS.reduce({"node1": edge | {"haproxy_acme": acme}})["authority"] == authority
