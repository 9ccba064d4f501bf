"""Celery's application. The worker and beat leave a sign every second, so two that run at once would show."""

from __future__ import annotations

import logging
import threading
import time
from typing import Any

from celery import Celery, signals
from django.db import Error, connection

from . import signs

app = Celery("board")
app.config_from_object("django.conf:settings", namespace="CELERY")


@app.task(autoretry_for=[Error], max_retries=None, default_retry_delay=1)
def pin(text: str) -> None:
    """Store a note."""
    with connection.cursor() as cursor:
        cursor.execute("INSERT INTO note VALUES (%s)", [text])


@app.task
def tick() -> None:
    """Store the sign of the scheduler that sent this job."""
    signs.store(*tick.request.sign)


@signals.before_task_publish.connect(sender=tick.name)
def sign_job(headers: dict[str, Any], **_: object) -> None:
    """Add the scheduler's sign to its job."""
    headers["sign"] = signs.new("beat")


@signals.worker_ready.connect
def start_signing(**_: object) -> None:
    """Store signs of the worker for as long as it runs."""

    def repeat() -> None:
        while True:
            try:
                signs.store(*signs.new("worker"))
            except Error as error:
                logging.getLogger(__name__).warning("No sign: %s", error)
                connection.close()
            time.sleep(1)

    threading.Thread(target=repeat, daemon=True).start()
