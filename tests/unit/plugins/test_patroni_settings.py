"""Which changes of Patroni's dynamic configuration a converge makes."""

import pytest
from ansible_collections.freehold.platform.plugins.modules.patroni_member import differences, keep_connections


def settings(**parameters):
    return {"postgresql": {"parameters": parameters}}


@pytest.mark.parametrize(
    ("wanted", "kept", "left"),
    [
        (settings(max_connections="100"), 500, {}),
        (settings(max_connections=100, work_mem="4MB"), 500, settings(work_mem="4MB")),
        (settings(max_connections=600), 0, settings(max_connections=600)),
        (settings(max_connections=500) | {"ttl": 30}, 0, {"ttl": 30}),
    ],
)
def test_max_connections_only_grows(wanted, kept, left):
    """Its default falls when the last trusted database leaves the inventory."""
    now = settings(max_connections=500)
    patch = differences(now, wanted)
    assert (keep_connections(now, patch), patch) == (kept, left)
