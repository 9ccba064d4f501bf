"""Each replica keeps what it imports in memory."""

import os
import subprocess
import sys


def test_the_worker_loads_httpx_without_its_command_line() -> None:
    # It imports everything, and then ends because it finds no secrets.
    settings = {"ORDERS_DATABASE_URL": "host=nowhere", "ORDERS_RABBITMQ_NODES": "10.0.0.1:5671"}
    environment = {**os.environ, **settings, "ORDERS_SECRETS_DIR": "/nowhere"}
    command = [sys.executable, "-X", "importtime", "-m", "orders", "worker"]
    ended = subprocess.run(command, env=environment, capture_output=True, text=True, check=False, timeout=120)
    loaded = {line.rpartition("|")[2].strip() for line in ended.stderr.splitlines()}
    assert loaded & {"httpx", "rich", "pygments", "click"} == {"httpx"}, ended.stderr[-500:]
