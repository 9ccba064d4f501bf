"""A replica that no longer answers is restarted."""

from __future__ import annotations

import time

import pytest

from tests.support import hangs, watch
from tests.support.site import Site

UNIT, HANG_SECONDS = "svc-orders-worker@1", 60
FILE = "/etc/containers/systemd/freehold/svc-orders-worker@.container"


@pytest.mark.slow("two minutes", "hangs")
def test_only_a_replica_that_hangs_and_is_up_to_date_is_restarted(site: Site) -> None:
    """An outdated one would return as a release that no deploy has checked."""
    hung, outdated, healthy = site.groups["app"][:3]

    def run(host: str) -> str:
        return site.ask(host, f"systemctl show --value --property=InvocationID {UNIT}")

    before = {host: run(host) for host in (hung, outdated, healthy)}
    written = site.ask(outdated, f"sudo stat --format=%y {FILE} && sudo touch {FILE}").strip()
    began = time.monotonic()
    try:
        with hangs.program(site, outdated, UNIT), hangs.program(site, hung, UNIT):
            watch.wait_for(lambda: ["it still hangs"] if run(hung) == before[hung] else [])
            seconds = time.monotonic() - began
            time.sleep(20)  # each host checks at its own times
    finally:
        site.ask(outdated, f"sudo touch --date='{written}' {FILE}")
    print(f"restarted after {seconds:.0f} s")
    assert seconds >= HANG_SECONDS
    assert [host for host in before if run(host) != before[host]] == [hung]
    watch.wait_for(lambda: [str(one["metric"]) for one in watch.query(site, 'up{service="orders-worker"} == 0')])
