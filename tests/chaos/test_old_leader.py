"""A queue's leader returns from a power cut with messages that were never confirmed. It must drop them."""

from __future__ import annotations

import shlex
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from tests.support import health, watch
from tests.support.site import PATIENCE_SECONDS, Site

SCRIPT = Path(__file__).with_name("old_leader.script").read_text(encoding="utf-8")
CONFIRMED = 120
# The messages and bytes of each copy that differs from the leader.
DIFFERENT = f"""
Size = fun(State) -> maps:with([num_messages, enqueue_message_bytes], rabbit_fifo:overview(State)) end,
Ask = fun(Member) -> {{ok, {{_, Found}}, _}} = ra:local_query(Member, Size, 60000), Found end,
{{ok, Members, Leader}} = ra:members({{'orders_old-leader', node()}}, 60000),
#{{num_messages := {CONFIRMED}}} = Right = Ask(Leader),
[{{Member, Ask(Member), Right}} || Member <- Members, Ask(Member) =/= Right].
"""


def control(site: Site, *arguments: str) -> str:
    """Return what `rabbitmqctl` prints on the first broker."""
    command = shlex.join(["sudo", "-u", "rabbitmq", "/usr/lib/rabbitmq/bin/rabbitmqctl", *arguments])
    return site.ask(min(site.groups["rabbitmq"]), f"cd / && {command}", seconds=PATIENCE_SECONDS).strip()


@contextmanager
def returned(site: Site, *, unconfirmed: int, position: int) -> Iterator[None]:
    """Have a queue whose old leader, on the first broker, has just started."""
    try:
        control(site, "eval", "--", SCRIPT, str(unconfirmed), str(position))
        yield
    finally:
        control(site, "delete_queue", "--vhost", "orders", "old-leader")


def test_its_copy_equals_the_others(site: Site) -> None:
    """A broker saves its position only every 5 s. So the new leader first sends entries that the old one has."""
    with returned(site, unconfirmed=30, position=-50):
        watch.wait_for(lambda: control(site, "eval", DIFFERENT).strip("[]").splitlines())


@pytest.mark.slow("three minutes", "blackouts")
def test_a_stuck_copy_is_noticed_and_can_be_replaced(site: Site) -> None:
    """A copy that has applied such messages, as it does without the fix for Raft, never catches up."""
    host = min(site.groups["rabbitmq"])
    alert = 'ALERTS{alertname="RabbitmqCopyBehind", queue="old-leader"}'
    with returned(site, unconfirmed=30, position=30):
        watch.wait_for(lambda: list({host} ^ {one["metric"]["instance"] for one in watch.query(site, alert)}))
        watch.wait_for(lambda: list({"rabbitmq: old-leader has 2 members online"} - set(health.complaints(site))))
        site.ask(host, f"sudo rabbitmq-queues delete_member --vhost orders old-leader rabbit@{host}")
        site.ask(host, "sudo systemctl start freehold-rabbitmq-spread", seconds=PATIENCE_SECONDS)
        health.wait_until_whole(site)
        watch.wait_for(lambda: control(site, "eval", DIFFERENT).strip("[]").splitlines())
