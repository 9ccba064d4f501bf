"""A queue's copy can crash while its broker runs on. RabbitMQ's list of queues then still calls it online."""

import re

import pytest

from tests import ROOT
from tests.support import health, watch
from tests.support.site import PATIENCE_SECONDS, Site

END_COPY = """sudo rabbitmqctl eval "ok = ra:stop_server(quorum_queues, {'orders_intake-1', node()})." """
ALERT = 'ALERTS{alertname="RabbitmqCopyMissing", queue="intake-1"}'
LEADERLESS = 'ALERTS{alertname="RabbitmqNoLeader"}'
EVAL = 'sudo rabbitmqctl eval "$(cat)"'
# Of a new queue's copies, only one follower runs on. The pause lets the leader leave metrics behind.
END_MOST_COPIES = """
Type = [{<<"x-queue-type">>, longstr, <<"quorum">>}],
{new, Queue} = rabbit_amqqueue:declare(rabbit_misc:r(<<"orders">>, queue, <<"unled">>), true, false, Type, none, <<>>),
{ok, Members, Leader} = ra:members(amqqueue:get_pid(Queue), 60000),
timer:sleep(11000),
[ok = ra:stop_server(quorum_queues, Copy) || Copy <- tl(Members -- [Leader]) ++ [Leader]].
"""
START_COPIES = "[ra:restart_server(quorum_queues, {orders_unled, Node}) || Node <- [node() | nodes()]]."


@pytest.mark.slow("two minutes", "crashes")
def test_a_crashed_copy_is_noticed_and_the_manual_replaces_it(site: Site) -> None:
    """Its host must not ask for the lead meanwhile: the queue would hang."""
    health.wait_until_whole(site)
    host = min(site.groups["data"])
    manual = (ROOT / "docs/reference/stores.md").read_text(encoding="utf-8")
    section = manual.partition("## Replace a damaged copy\n")[2].partition("\n#")[0]
    repair = "\n".join(re.findall(r"(?m)^    (.+)$", section))
    assert "VHOST QUEUE rabbit@HOST" in repair
    repair = repair.replace("VHOST QUEUE rabbit@HOST", f"orders intake-1 rabbit@{host}")
    site.ask(host, END_COPY)
    try:
        assert "leadership" not in site.ask(host, "sudo -u rabbitmq /usr/local/lib/freehold/rabbitmq-spread")
        assert "rabbitmq: intake-1 has 2 members online" in health.complaints(site)
        watch.wait_for(lambda: [] if watch.query(site, ALERT) else ["no alert"])
    finally:
        site.ask(host, 'sudo sh -ec "$(cat)"', repair, PATIENCE_SECONDS)
    health.wait_until_whole(site)
    watch.wait_for(lambda: [str(alert) for alert in watch.query(site, ALERT)])


@pytest.mark.slow("two minutes", "crashes")
def test_a_queue_without_a_leader_raises_an_alert(site: Site) -> None:
    """The other queues are idle meanwhile, and raise none. tests/static/alerts shows when a pending one fires."""
    host = min(site.groups["data"])

    def unexpected(*wanted: str) -> list[str]:
        found = {one["metric"]["queue"] for one in watch.query(site, LEADERLESS)}
        return sorted(found ^ set(wanted))

    try:
        site.ask(host, EVAL, END_MOST_COPIES, PATIENCE_SECONDS)
        watch.wait_for(lambda: unexpected("unled"))
        site.ask(host, EVAL, START_COPIES, PATIENCE_SECONDS)
        watch.wait_for(unexpected)
    finally:
        site.ask(host, "sudo rabbitmqctl delete_queue --vhost orders unled", seconds=PATIENCE_SECONDS)
