"""The role valkey waits for an instance that stalls."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.support import health, watch
from tests.support.site import PATIENCE_SECONDS, Site

SIGNAL = "sudo systemctl kill --signal"
FIRST, SECOND = "valkey-server@cache-1", "valkey-server@cache-2"
FIRST_PORT = 7100
STALL_SECONDS = 8


@pytest.mark.slow("two minutes", "stores")
def test_an_instance_that_stalls_does_not_end_the_run(site: Site) -> None:
    """On a busy host, this happens while keys move to a new shard.

    The role waits for the second instance until the first, to which it has connected by then, is stopped.
    """
    host = site.groups["valkey"][0]
    connected = f"sudo ss -Htnp state established dst {site.addresses[host]}:{FIRST_PORT} | grep -q python"
    stall = f"""
        timeout {PATIENCE_SECONDS} sh -c 'until {connected} && sleep 3 && {connected}; do sleep 0.5; done'
        {SIGNAL} STOP {FIRST}
        {SIGNAL} CONT {SECOND}
        sleep {STALL_SECONDS}
    """
    with ThreadPoolExecutor(1) as pool:
        try:
            site.ask(host, f"{SIGNAL} STOP {SECOND}")
            configuring = pool.submit(watch.configure, "valkey", host)
            site.ask(host, "sh -e", stall, seconds=2 * PATIENCE_SECONDS)
        finally:
            site.ask(host, f"{SIGNAL} CONT {FIRST} {SECOND}")
        configuring.result()
    health.wait_until_whole(site)
