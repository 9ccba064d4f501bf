"""Other programs take the CPU time of all hosts. Orders become slow, but none may fail."""

from __future__ import annotations

import time

import pytest

from tests.chaos.conftest import SKUS
from tests.support import ledger
from tests.support.orders import Load
from tests.support.site import Site

RATE, CALM_SECONDS, BUSY_SECONDS = 50, 10, 60
SHORT_ATTEMPT_MS = 300
# On each host. The CPU weight is that of as many services.
BUSY_PROGRAMS = 4
BUSY = (
    f"sudo systemd-run --quiet --collect --property=RuntimeMaxSec={BUSY_SECONDS} "
    f"--property=CPUWeight={100 * BUSY_PROGRAMS} "
    f"sh -c 'for _ in $(seq {BUSY_PROGRAMS}); do sha256sum /dev/zero & done; wait'"
)


@pytest.mark.slow("two minutes", "overload")
@pytest.mark.usefixtures("shelves")
def test_slow_hosts_fail_no_order(site: Site) -> None:
    load = Load(site, SKUS, rate=RATE, name="overload")
    with load.running():
        time.sleep(CALM_SECONDS)
        assert set(site.ask_all(site.addresses, BUSY).values()) == {""}
        time.sleep(BUSY_SECONDS + CALM_SECONDS)
    print(f"{len(load.attempts)} orders, median {load.quantile_ms(0.5)} ms, p99 {load.quantile_ms(0.99)} ms")
    assert not load.failed, load.complaint()
    assert ledger.check(site, load.accepted).faults == []
    if load.quantile_ms(0.9) < SHORT_ATTEMPT_MS:
        pytest.skip("this machine is too fast: the busy programs did not make orders slow")
