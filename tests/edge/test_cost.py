"""What the optional parts of the edge cost (docs/reference/measurements.md), and that the dashboard shows them."""

from __future__ import annotations

import json
import statistics
import time

import httpx
import pytest

from tests.support import panels, watch
from tests.support.site import Site

pytestmark = [pytest.mark.slow("three minutes", "edge"), pytest.mark.usefixtures("variables")]

PARTS = ("waf", "edge-cache", "edge-dns", "edge-bgp", "announce-address")
ORDER = json.dumps({"lines": [{"sku": "TEA-1", "quantity": 1}]}).encode()
ORDERING = {"Authorization": "Bearer a.b.c", "Content-Type": "application/json", "Idempotency-Key": "cost-1"}
REQUESTS = {
    "product read": ("/v1/products/TEA-1", {}, b""),
    "order": ("/v1/orders", ORDERING, ORDER),
    "search": ("/v1/products?q=green+tea", {}, b""),
}
ROUNDS, COUNT, REST_SECONDS = 5, 200, 30


def cpu_seconds(site: Site, host: str, units: tuple[str, ...]) -> float:
    shown = site.ask(host, f"systemctl show --property=ControlGroup --value {' '.join(units)}").split()
    files = " ".join(
        f"$(findmnt --noheadings --types cgroup2 --output TARGET | head -1){one}/cpu.stat" for one in shown
    )
    return sum(int(line.split()[1]) for line in site.ask(host, f"grep -h usage_usec {files}").splitlines()) / 1e6


def test_the_parts_are_small_at_rest(site: Site) -> None:
    host = site.vip_holder()
    before, started = cpu_seconds(site, host, PARTS), time.monotonic()
    time.sleep(REST_SECONDS)
    cores = (cpu_seconds(site, host, PARTS) - before) / (time.monotonic() - started)
    members = f"grep -lE '/({'|'.join(PARTS)})[.]service' /proc/[0-9]*/cgroup | sed s/cgroup/smaps_rollup/"
    lines = site.ask(host, f"sudo grep -hs ^Pss: $({members}) || true").splitlines()
    megabytes = sum(int(line.split()[1]) for line in lines) / 1024
    print(f"at rest: {cores:.3f} cores, {megabytes:.0f} MB")
    assert (0 < cores < 0.03, 0 < megabytes < 200) == (True, True)


def test_the_first_stage_of_the_waf_costs_little(site: Site, client: httpx.Client) -> None:
    """Two services with the same program get the same requests in turns. One has the WAF, with the shop's document."""
    host = site.vip_holder()

    def milliseconds(name: str, kind: str) -> float:
        path, headers, body = REQUESTS[kind]
        headers = {"Host": f"{name}.example", **headers}
        before = cpu_seconds(site, host, ("haproxy", "waf"))
        for _ in range(COUNT):
            client.request("POST" if body else "GET", path, headers=headers, content=body).raise_for_status()
        return (cpu_seconds(site, host, ("haproxy", "waf")) - before) * 1000 / COUNT

    added = {}
    for kind in REQUESTS:
        pairs = [(milliseconds("bare", kind), milliseconds("filtered", kind)) for _ in range(ROUNDS)]
        bare, filtered = map(statistics.median, zip(*pairs, strict=True))
        print(f"{kind}: {bare:.2f} ms without the WAF, {filtered:.2f} ms with it")
        added[kind] = filtered - bare
    # On a machine where the rule engine takes 2 ms, this is 0.1 ms.
    assert max(added["product read"], added["order"]) < max(0.1, added["search"] / 20)


def test_the_optional_panels_show_something(site: Site) -> None:
    asked = [one for one in panels.queries(panels.load()["edge"]) if one.is_optional]
    assert len({one.panel for one in asked}) == 6
    expressions = [panels.filled(one.expr, {"zone": ".*", "host": ".*"}) for one in asked]
    watch.wait_for(lambda: [one for one in expressions if not watch.has_figure(watch.query(site, one))], pause=10)
