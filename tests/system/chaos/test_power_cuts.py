"""Hosts lose their power while orders come in; none that was accepted may be lost or count twice."""

import http.client
import json
import ssl
import time
import uuid
from contextlib import closing
from urllib.parse import urlencode, urlsplit

import pytest

from tests.support import edge, ledger, logs, panels, speed, traces, watch
from tests.support.commands import freehold
from tests.support.site import Site
from tests.system.chaos.conftest import SKUS, report
from tests.system.chaos.power_cuts import DOWN_SECONDS, TIMED_SECONDS, VIP_SECONDS, count, cut_power, first_failures


@pytest.mark.slow("two minutes, in a lab with a host for each job", "tiers")
@pytest.mark.usefixtures("shelves")
def test_host_of_the_database_primary(site: Site, rate: float) -> None:
    """Orders are taken as if nothing had happened; they settle when the database writes again."""
    run = cut_power(site, site.primary(), rate, name="postgres-primary", dark_seconds=30)
    verdict = count(site, run)
    run.facts["postgres_gap_s"] = round(ledger.outcome(site, run.load.name).longest_gap_seconds, 1)
    report(run)
    assert not run.load.failed, first_failures(run.load.failed, run.cut)
    assert verdict.faults == []


@pytest.mark.slow("two minutes, in a lab with a host for each job", "tiers")
@pytest.mark.usefixtures("shelves")
def test_app_host(site: Site, rate: float) -> None:
    """The other app host takes every order, as quickly as both did. The edge sends no more requests to the dead one."""
    host = site.groups["app"][0]
    sent: list[int] = []

    def alone() -> None:
        watch.wait_for(lambda: edge.in_use(site, host), DOWN_SECONDS, pause=0.5)
        sent.append(edge.requests_sent(site, host))
        time.sleep(TIMED_SECONDS)
        sent.append(edge.requests_sent(site, host))

    run = cut_power(site, host, rate, name="app", before_seconds=TIMED_SECONDS, meanwhile=alone)
    verdict = count(site, run)
    both = [attempt.seconds for attempt in run.load.attempts if attempt.ended < run.cut]
    one = [attempt.seconds for attempt in run.load.attempts if run.cut <= attempt.intended < run.on]
    run.facts["added_ms"] = round(speed.added_seconds(both, one) * 1000, 1)
    report(run)
    assert not run.load.failed, first_failures(run.load.failed, run.cut)
    assert verdict.faults == []
    assert sent[0] == sent[1], f"the edge sent {sent[1] - sent[0]} requests to {host} after it had marked it as down"
    assert speed.added_seconds(both, one) < edge.connect_seconds() / 2


@pytest.mark.slow("two minutes, in a lab with a host for each job", "tiers")
@pytest.mark.usefixtures("shelves")
def test_holder_of_the_virtual_address(site: Site, rate: float) -> None:
    """The other edge host has the address within 1.5 s; only orders that were on their way then may fail.

    Each order has a connection of its own: one from before ended with the host, which its client is told at once.
    """
    context = ssl.create_default_context(cafile=str(site.authority))
    with closing(http.client.HTTPSConnection(urlsplit(site.url).netloc, timeout=10, context=context)) as old:
        old.request("GET", "/v1/products")
        assert old.getresponse().read()
        run = cut_power(site, site.vip_holder(), rate, name="edge", dark_seconds=10, keep_alive=False)
        verdict = count(site, run)
        # From the cut until an order that was sent in the dark: a stall at another time is none of the address.
        until = min(attempt.ended for attempt in run.load.attempts if attempt.accepted and attempt.intended > run.dark)
        gone, back = run.load.gap_between(run.cut, until)
        run.facts["vip_gap_s"] = round(back - gone, 3)
        report(run)
        # The gap ends with an answer, and an order takes some time without a fault, too.
        slowest = max(attempt.seconds for attempt in run.load.attempts if attempt.ended < run.cut)
        assert run.facts["vip_gap_s"] <= VIP_SECONDS + slowest
        late = [attempt for attempt in run.load.failed if attempt.ended < gone or attempt.intended > back]
        assert not late, first_failures(late, run.cut)
        assert verdict.faults == []
        old.request("GET", "/v1/products")
        # Without an answer to its packets the client would see a TimeoutError instead.
        with pytest.raises(ConnectionError):
            old.getresponse()


def unlit(site: Site, host: str, token: str) -> list[str]:
    """Return the overview's panels that are empty at a host's Prometheus, and whether its VictoriaLogs lacks a line."""
    asked = panels.queries(panels.load()["overview"])
    answers = watch.queries(site, [panels.filled(one.expr, {}) for one in asked], host)
    said = [
        f"{one.panel}: {one.expr}" for one, series in zip(asked, answers, strict=True) if not watch.has_figure(series)
    ]
    found = logs.lines(site, f'tier:data "{token}"', host, asker=host)
    return said + ([] if len(found) == 1 else [f"VictoriaLogs: {len(found)} lines with {token}"])


def uninhibited(site: Site, dead: str, host: str) -> list[str]:
    """Return the alerts about a dead host that are not inhibited, and whether an inhibited TargetDown is missing."""
    query = urlencode({"filter": f'instance="{dead}"'})
    address = f"https://{site.addresses[host]}:9093/api/v2/alerts?{query}"
    alerts = json.loads(site.ask(host, watch.curl("prometheus", address)))
    held = {(alert["labels"]["alertname"], bool(alert["status"]["inhibitedBy"])) for alert in alerts}
    free = [f"{name} is not held back" for name, inhibited in held if name != "HostDown" and not inhibited]
    return free + ([] if ("TargetDown", True) in held else ["no TargetDown is held back yet"])


@pytest.mark.slow("two minutes, in a lab with a host for each job", "tiers")
@pytest.mark.usefixtures("shelves")
def test_ops_host(site: Site, rate: float, told: list[watch.Message]) -> None:
    """No order fails. The other ops host has metrics, logs, traces and logins, and alerts only about the dead host."""
    host, other = site.groups["ops"]

    def heard() -> set[str]:
        alerts = [alert for message in told for alert in message["alerts"] if alert["status"] == "firing"]
        return {alert["labels"]["alertname"] for alert in alerts if alert["labels"].get("instance") == host}

    def unheard() -> list[str]:
        return uninhibited(site, host, other) if "HostDown" in heard() else [f"of {host} only {heard()}"]

    def meanwhile() -> None:
        token = f"token-{uuid.uuid4().hex}"
        site.ask(site.groups["data"][-1], f"logger {token}")
        trace = traces.place_order(site, SKUS[0])
        assert {found["metric"]["instance"] for found in watch.query(site, "up{job='etcd'}", other)} == set(
            site.groups["etcd"]
        )
        watch.wait_for(lambda: unlit(site, other, token))
        watch.wait_for(lambda: traces.unseen(site, trace, [other]))
        assert f": {token}\n" in freehold("logs", "--text", token, "--since", "5m")
        watch.wait_for(unheard, pause=1)
        assert heard() == {"HostDown"}

    run = cut_power(site, host, rate, name="ops", dark_seconds=10, meanwhile=meanwhile)
    verdict = count(site, run)
    report(run)
    assert not run.load.failed, first_failures(run.load.failed, run.cut)
    assert verdict.faults == []
