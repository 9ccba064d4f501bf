"""Run a task for each message of its queue. A message leaves the queue only when it is done, or safe in another one."""

from __future__ import annotations

import ssl
import threading
import uuid
from collections.abc import Mapping
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path
from typing import Any

import pika
from pika.adapters.blocking_connection import BlockingChannel
from pika.adapters.utils.connection_workflow import AMQPConnectorException
from pika.exceptions import AMQPError
from prometheus_client import Gauge

from .pool import LOGGER, BusyError, Pool
from .run import FAILED, MAX_BODY_BYTES, NOT_STARTED, WORKED, Outcome, body_fields

ATTEMPT, REASON = "x-freehold-attempt", "x-freehold-reason"
# With these headers, RabbitMQ would drop a retry as a cycle, or copy it to other queues again.
NOT_COPIED = ("x-death", "x-first-death-", "x-last-death-", "x-delivery-count", "x-freehold-")
RECONNECT_SECONDS, HOLD_SECONDS = 2, 30
CONNECTED = Gauge("freehold_task_consuming", "Whether the runner takes the messages of its queue.", ["queue"])


class Message:
    """A delivered message."""

    def __init__(self, tag: int, properties: pika.BasicProperties, body: bytes) -> None:
        self._tag, self._properties, self._body = tag, properties, body
        headers = properties.headers or {}
        attempt = headers.get(ATTEMPT)
        self._attempt = max(attempt, 1) if isinstance(attempt, int) else 1
        self._headers = {k: v for k, v in headers.items() if k != "CC" and not str(k).startswith(NOT_COPIED)}
        properties.message_id = properties.message_id or str(uuid.uuid4())

    def run(self, pool: Pool) -> Outcome:
        """Return how its run ended, or raise BusyError."""
        if len(self._body) > MAX_BODY_BYTES:
            return Outcome(FAILED, f"has more than {MAX_BODY_BYTES} bytes")
        event = {"source": "queue", "id": self._properties.message_id, "attempt": self._attempt}
        try:
            return pool.run(lambda: {**event, "headers": self._headers, **body_fields(self._body)}, None)
        except (TypeError, RecursionError) as error:
            return Outcome(FAILED, f"has headers that JSON cannot hold: {error}")

    def settle(self, channel: BlockingChannel, task: Mapping[str, Any], outcome: Outcome) -> None:
        """Acknowledge it. After a failure, first put a copy into the queue for its retry, or into the dead letters."""
        if outcome.result == NOT_STARTED:
            channel.basic_reject(self._tag, requeue=True)
            return
        if outcome.result != WORKED:
            copy = self._properties
            if self._attempt <= len(task["waits"]) and len(self._body) <= MAX_BODY_BYTES:
                queue, copy.headers = task["waits"][self._attempt - 1][0], self._headers | {ATTEMPT: self._attempt + 1}
            else:
                queue, copy.headers = f"{task['queue']}-dead", self._headers | {REASON: outcome.text}
            copy.expiration = copy.user_id = None
            channel.basic_publish("", queue, self._body, copy, mandatory=True)
            LOGGER.warning("message %r %s, and moved to %s", copy.message_id, outcome.text, queue)
        channel.basic_ack(self._tag)


class Consumer:
    """The connection to RabbitMQ. `secrets` is the folder that the task's containers get."""

    def __init__(self, task: Mapping[str, Any], secrets: Path, pool: Pool, stop: threading.Event) -> None:
        self._task, self._secrets, self._pool, self._stop = task, secrets, pool, stop
        self._connected = CONNECTED.labels(task["queue"])
        self.problem = "it has not connected to RabbitMQ yet"

    def run(self) -> None:
        """Take messages until the runner stops, and connect again after each failure."""
        with ThreadPoolExecutor(self._task["concurrency"]) as threads:
            while not self._stop.is_set():
                try:
                    if not self._pool.problem:
                        with pika.BlockingConnection(self._parameters()) as connection:
                            self._consume(connection, threads)
                except (AMQPError, AMQPConnectorException, OSError) as error:
                    if (problem := f"it cannot read the queue {self._task['queue']}: {error!r}") != self.problem:
                        LOGGER.warning("%s", problem)
                    self.problem = problem
                self._connected.set(0)
                self._stop.wait(RECONNECT_SECONDS)

    def _parameters(self) -> pika.URLParameters:
        found = pika.URLParameters((self._secrets / "AMQP_URL").read_text(encoding="utf-8"))
        found.ssl_options = pika.SSLOptions(ssl.create_default_context(cafile=self._secrets / "ca.crt"), found.host)
        found.host, found.blocked_connection_timeout = "127.0.0.1", 300
        return found

    def _run(self, message: Message) -> Outcome:
        outcome = message.run(self._pool)
        if outcome.result == NOT_STARTED:
            # A broken host fails fastest, and would otherwise get most messages.
            self._stop.wait(HOLD_SECONDS)
        if outcome.result != WORKED and self._stop.is_set():  # perhaps the host shuts down
            raise BusyError
        return outcome

    def _consume(self, connection: pika.BlockingConnection, threads: ThreadPoolExecutor) -> None:
        running: dict[Future[Outcome], Message] = {}

        def wake(_: object) -> None:
            with suppress(AMQPError):
                connection.add_callback_threadsafe(lambda: None)

        def take(_: object, how: pika.spec.Basic.Deliver, properties: pika.BasicProperties, body: bytes) -> None:
            message = Message(how.delivery_tag, properties, body)
            run = threads.submit(self._run, message)
            running[run] = message
            run.add_done_callback(wake)

        channel = connection.channel()
        channel.confirm_delivery()
        # A long queue must leave a place for requests.
        channel.basic_qos(prefetch_count=max(self._task["concurrency"] - self._task["has_routes"], 1))
        tag = channel.basic_consume(self._task["queue"], take)
        self.problem = ""
        self._connected.set(1)
        try:
            while running or (channel.is_open and channel.consumer_tags):
                connection.process_data_events(1)
                if self._stop.is_set() and channel.consumer_tags:
                    channel.basic_cancel(tag)
                for run in [one for one in running if one.done()]:
                    with suppress(BusyError):  # the runner stops, and RabbitMQ delivers the message to another one
                        running.pop(run).settle(channel, self._task, run.result())
        finally:
            for run in running:
                run.cancel()
