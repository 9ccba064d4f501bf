#!/usr/bin/python3
"""Start a container of a task for each request and each message (docs/deploy/jobs.md#run-a-task-for-each-event).

The arguments are the name of the service, and the address of the registry.
"""

from __future__ import annotations

import json
import logging
import os
import signal
import sys
import threading
from collections.abc import Callable
from pathlib import Path

import waitress

from ..jobs.container import Container
from ..services.host import HOME
from .messages import Consumer
from .pool import LOGGER, MAX_WAITING, Pool
from .run import MAX_BODY_BYTES, Run
from .web import Application

STOP_SIGNALS = (signal.SIGTERM, signal.SIGINT)


def _started(work: Callable[[], None], stop: threading.Event) -> threading.Thread:
    """Return a thread whose end stops the runner, so that systemd starts a whole one again."""

    def run() -> None:
        try:
            work()
        finally:
            stop.set()

    thread = threading.Thread(target=run, daemon=True)
    thread.start()
    return thread


def main(service: str, registry: str) -> None:
    """Take events until a signal arrives, then let the runs end."""
    logging.basicConfig(level=logging.WARNING, format="%(message)s")
    logging.getLogger("pika").setLevel(logging.CRITICAL)
    LOGGER.setLevel(logging.INFO)
    os.umask(0o022)
    stop = threading.Event()
    for number in STOP_SIGNALS:
        signal.signal(number, lambda *_: stop.set())
    task = json.loads(Path(HOME, service, "task.json").read_bytes())
    container = Container.of(service, "user", registry).frozen(Path(os.environ["RUNTIME_DIRECTORY"]))
    pool = Pool(task, lambda: Run(container, task["command"]))
    consumers = [Consumer(task, Path(container.secrets), pool, stop)] if task["queue"] else []

    def problem() -> str:
        # Requests do not need RabbitMQ.
        return pool.problem or "".join(one.problem for one in consumers if not task["has_routes"])

    # Health checks must find a free thread while requests wait.
    threads = 2 + (task["concurrency"] + MAX_WAITING) * task["has_routes"]
    server = waitress.create_server(
        Application(pool, problem, task["has_routes"]),
        listen=task["listen"],
        threads=threads,
        # Above the limit of an event: a client that is refused in the middle of its upload loses its connection.
        max_request_body_size=10 * MAX_BODY_BYTES + 1,
        clear_untrusted_proxy_headers=False,
    )
    _started(server.run, stop)
    workers = [_started(work, stop) for work in (pool.keep_warm, *(one.run for one in consumers))]
    stop.wait()
    pool.close()
    for worker in workers:
        worker.join()
    server.task_dispatcher.shutdown(cancel_pending=False)


if __name__ == "__main__":
    main(*sys.argv[1:])
