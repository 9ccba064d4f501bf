"""A queue's copy can crash while its broker runs on. RabbitMQ's list of queues then still calls it online."""

from __future__ import annotations

import re

import pytest

from tests.support import health, watch
from tests.support.site import PATIENCE_SECONDS, ROOT, Site

END_COPY = """sudo rabbitmqctl eval "ok = ra:stop_server(quorum_queues, {'orders_intake-1', node()})." """
ALERT = 'ALERTS{alertname="RabbitmqCopyMissing", queue="intake-1"}'


@pytest.mark.slow("two minutes", "crashes")
def test_a_crashed_copy_is_noticed_and_the_manual_replaces_it(site: Site) -> None:
    """Its host must not ask for the lead meanwhile: the queue would hang."""
    health.wait_until_whole(site)
    host = min(site.groups["data"])
    manual = (ROOT / "docs/reference/rabbitmq.md").read_text(encoding="utf-8")
    section = manual.partition("## Replace a damaged copy\n")[2].partition("\n#")[0]
    repair = "\n".join(re.findall(r"(?m)^    (.+)$", section)).replace("node1", host)
    assert repair
    site.ask(host, END_COPY)
    try:
        assert "leadership" not in site.ask(host, "sudo -u rabbitmq /usr/local/lib/freehold/rabbitmq-spread")
        assert "rabbitmq: intake-1 has 2 members online" in health.complaints(site)
        watch.wait_for(lambda: [] if watch.query(site, ALERT) else ["no alert"])
    finally:
        site.ask(host, 'sudo sh -ec "$(cat)"', repair, PATIENCE_SECONDS)
    health.wait_until_whole(site)
    watch.wait_for(lambda: [str(alert) for alert in watch.query(site, ALERT)])
