"""The optional parts stop when the inventory no longer uses them. This file must come last."""

from __future__ import annotations

import httpx
import pytest

from tests.edge.conftest import ANNOUNCED
from tests.edge.test_cost import PARTS
from tests.support.needs import asked, converge, variables_file
from tests.support.site import Site

pytestmark = pytest.mark.slow("five minutes", "edge-network")

INSPECTED = "/v1/products?q=no+such+thing"


def test_a_second_run_changes_nothing_and_no_request_fails_when_the_parts_stop(
    site: Site, client: httpx.Client
) -> None:
    assert converge() == set()
    variables_file(site).write_text("{}", "utf-8")
    with asked(site, "GET", INSPECTED, client.get(INSPECTED).raise_for_status().text) as answers:
        converge()
    assert [answer for answer in answers if not answer.is_right] == []
    for host in site.groups["edge"]:
        states = site.ask(host, f"systemctl show --property=ActiveState --value {' '.join(PARTS)}").split()
        assert (set(states), site.ask(host, f"ip address show to {ANNOUNCED}")) == ({"inactive"}, "")
