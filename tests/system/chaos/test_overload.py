"""Other programs take the CPU time of all hosts. Orders become slow, but none may fail."""

import time

import pytest

from tests.support import ledger
from tests.support.orders import Load
from tests.support.site import Site
from tests.system.chaos.conftest import SKUS

CALM_SECONDS, BUSY_SECONDS = 10, 60
SLOW_MS = 300
# On each host. A fast machine needs more of them before orders become slow.
BUSY_PROGRAMS = (4, 8, 16, 32)


def busy(programs: int) -> str:
    """Return the command that starts busy programs, with the CPU weight of as many services."""
    return (
        f"sudo systemd-run --quiet --collect --property=RuntimeMaxSec={BUSY_SECONDS} "
        f"--property=CPUWeight={100 * programs} "
        f"sh -c 'for _ in $(seq {programs}); do sha256sum /dev/zero & done; wait'"
    )


@pytest.mark.slow("two to six minutes", "hangs")
@pytest.mark.usefixtures("shelves")
def test_slow_hosts_fail_no_order(site: Site, rate: float) -> None:
    for programs in BUSY_PROGRAMS:
        load = Load(site, SKUS, rate=rate, name="overload")
        with load.running():
            time.sleep(CALM_SECONDS)
            assert set(site.ask_all(site.addresses, busy(programs)).values()) == {""}
            time.sleep(BUSY_SECONDS + CALM_SECONDS)
        times = ", ".join(f"p{percent} {load.quantile_ms(percent / 100)} ms" for percent in (50, 90, 99))
        print(f"{programs} busy programs on each host: {len(load.attempts)} orders, {times}")
        assert not load.failed, load.complaint()
        assert ledger.check(site, load.accepted).faults == []
        if load.quantile_ms(0.9) >= SLOW_MS:
            return
    pytest.fail("the busy programs did not make orders slow on this machine: add a larger number to BUSY_PROGRAMS")
