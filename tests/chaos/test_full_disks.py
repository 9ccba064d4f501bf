"""The disks of the stores are full for a while. Afterwards, making room must be all that an operator has to do."""

from __future__ import annotations

import time
from contextlib import ExitStack

import pytest

from tests.chaos.conftest import SKUS
from tests.support import faults, health, ledger
from tests.support.orders import Load
from tests.support.site import Site

RATE, CALM_SECONDS, FULL_SECONDS = 5, 10, 90


@pytest.mark.slow("three minutes", "crashes")
@pytest.mark.usefixtures("shelves")
@pytest.mark.parametrize("where", ["primary", "all"])
def test_no_accepted_order_is_lost(site: Site, where: str) -> None:
    """Meanwhile orders fail, because one broker without space stops all of them."""
    health.wait_until_whole(site)
    hosts = [site.primary()] if where == "primary" else site.groups["data"]
    load = Load(site, SKUS, rate=RATE, name="full-disk")
    with load.running():
        time.sleep(CALM_SECONDS)
        with ExitStack() as full:
            for host in hosts:
                full.enter_context(faults.filled(site, host, "/var/lib/postgresql", 0))
            time.sleep(FULL_SECONDS)
        time.sleep(CALM_SECONDS)
    print(f"{len(load.failed)} of {len(load.attempts)} orders failed")
    health.wait_until_whole(site)
    assert ledger.check(site, load.accepted).faults == []
    later = Load(site, SKUS, rate=RATE, name="after-full-disk")
    with later.running():
        time.sleep(CALM_SECONDS)
    assert not later.failed, later.complaint()
    assert ledger.check(site, later.accepted).faults == []
