"""Signs of life: which process ran at which time."""

from __future__ import annotations

import time
import uuid

from django.conf import settings
from django.db import connection

PROCESS = uuid.uuid4().hex


def new(role: str) -> tuple[str, str, str, float]:
    """Return a sign of this process."""
    return role, settings.RELEASE, PROCESS, time.time()


def store(role: str, release: str, process: str, at: float) -> None:
    """Store a sign."""
    with connection.cursor() as cursor:
        cursor.execute("INSERT INTO sign VALUES (%s, %s, %s, to_timestamp(%s))", [role, release, process, at])
