"""A replica that no longer answers is restarted."""

import time
from contextlib import ExitStack

import pytest

from tests.support import hangs, watch
from tests.support.site import Site

HANG_SECONDS = 60


@pytest.mark.slow("two minutes", "hangs")
def test_only_a_replica_that_hangs_and_is_up_to_date_is_restarted(site: Site) -> None:
    """An outdated one would return as a release that no deploy has checked."""
    first, second, _ = site.groups["app"]
    hung, outdated = [(first, "orders-worker"), (second, "orders-api")], (first, "orders-api")
    file = "/etc/containers/systemd/freehold/svc-orders-api@.container"

    def runs() -> dict[tuple[str, str], str]:
        return {
            (host, name): site.ask(host, f"systemctl show --value --property=InvocationID svc-{name}@1")
            for host in site.groups["app"]
            for name in ("orders-api", "orders-worker")
        }

    def restarted() -> list[tuple[str, str]]:
        return [one for one, run in runs().items() if run != before[one]]

    before, written = runs(), site.ask(first, f"sudo stat --format=%y {file} && sudo touch {file}").strip()
    began = time.monotonic()
    with ExitStack() as stack:
        stack.callback(site.ask, first, f"sudo touch --date='{written}' {file}")
        for host, name in (*hung, outdated):
            stack.enter_context(hangs.program(site, host, f"svc-{name}@1"))
        watch.wait_for(lambda: [] if restarted() else ["they still hang"])
        assert time.monotonic() - began >= HANG_SECONDS
        watch.wait_for(lambda: [str(one) for one in set(hung) - set(restarted())])
        time.sleep(20)  # each host checks at its own times
    assert restarted() == hung
    watch.wait_for(lambda: [str(one["metric"]) for one in watch.query(site, 'up{service=~"orders.*"} == 0')])
