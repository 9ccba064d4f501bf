"""Runs on a broker's host. Arguments: `fill` or `empty`. Standard input has the broker's URL."""

from __future__ import annotations

import json
import sys

import pika
from pika.adapters.blocking_connection import BlockingChannel

# The first is enough for the broker to rewrite its log and to take checkpoints.
MESSAGES = {"blackout-long": 20_000, "blackout-new": 1}
BYTES, BATCH = 4000, 500
# A broker saves the name of a new queue only after a while: see the limits in docs/reference/stores.md.
NEW_SECONDS = 2


def fill(channel: BlockingChannel) -> None:
    """Create the queues, and print how many messages the broker has confirmed."""
    channel.tx_select()
    for queue, count in MESSAGES.items():
        channel.queue_declare(queue, durable=True, arguments={"x-queue-type": "quorum"})
        channel.connection.sleep(NEW_SECONDS)
        for first in range(0, count, BATCH):
            for number in range(first, min(count, first + BATCH)):
                channel.basic_publish("", queue, str(number).ljust(BYTES), pika.BasicProperties(delivery_mode=2))
            channel.tx_commit()
    print(json.dumps(MESSAGES))


def empty(channel: BlockingChannel) -> None:
    """Print how many different messages each queue has, and delete it."""
    counts = {}
    for queue in MESSAGES:
        numbers = set()
        for _, _, body in channel.consume(queue, auto_ack=True, inactivity_timeout=10):
            if body is None:
                break
            numbers.add(int(body))
        channel.cancel()
        channel.queue_delete(queue)
        counts[queue] = len(numbers)
    print(json.dumps(counts))


if __name__ == "__main__":
    with pika.BlockingConnection(pika.URLParameters(input())) as connection:
        {"fill": fill, "empty": empty}[sys.argv[1]](connection.channel())
