"""A project that runs only a service of its own, and none of the stores that this service does not use."""

from __future__ import annotations

import json
import re
import subprocess
from pathlib import Path

import pytest
import yaml

from freehold.new_inventory import STORES, WITHOUT_STORES
from tests.support import images
from tests.system.test_your_own_service import MEMORY_MB, NUMBER, PORT, server

# Reaches both stores at the addresses that the service got.
GREET = """
import os, socket, ssl, urllib.parse
valkey, broker = (urllib.parse.urlsplit(os.environ[name]) for name in ("REDIS_URL", "AMQP_URL"))
with socket.create_connection((valkey.hostname, valkey.port), 30) as one:
    one.sendall(f"AUTH {valkey.username or 'default'} {valkey.password}\\r\\n".encode())
    print(one.recv(100).decode())
with socket.create_connection((broker.hostname, broker.port), 30) as plain:
    one = ssl.create_default_context().wrap_socket(plain, server_hostname=broker.hostname)
    one.sendall(b"AMQP\\0\\0\\x09\\x01")
    print("AMQP" if b"RabbitMQ" in one.recv(4096) else "another")
"""


@pytest.mark.slow("eight minutes", "package")
def test_only_what_it_uses_is_started(tmp_path: Path) -> None:
    """`freehold up` and `status` succeed without the shop, Valkey and RabbitMQ, and users reach the service.

    The stores can be added when it needs them.
    """
    project = tmp_path / "hello"

    def run(*command: str | Path, cwd: Path = project) -> str:
        done = subprocess.run(command, capture_output=True, text=True, check=False, cwd=cwd)
        assert done.returncode == 0, f"{command}\n{done.stdout}{done.stderr}"
        return done.stdout

    run("freehold", "init", project.name, cwd=tmp_path)
    try:
        run("freehold", "prepare")
        (source,) = project.glob(".state/*/artifacts/orders.tar")
        archive = tmp_path / "hello.tar"
        service = {
            "name": "hello",
            "number": NUMBER,
            "image": f"hello@{images.variant(source, archive, 'first', **server('first'))}",
            "archive": str(archive),
            "kind": "web",
            "port": PORT,
            "health": "/health",
            "memory_mb": MEMORY_MB,
            "routes": [{"path": "/hello/"}],
        }
        services = project / "inventories/lab/group_vars/all/services.yml"
        services.write_text(yaml.safe_dump({"sample_shop_enabled": False, "services": [service]}))
        hosts = project / "inventories/lab/hosts.yml"
        with_stores = hosts.read_text()
        hosts.write_text(STORES.sub(WITHOUT_STORES, with_stores))

        (url,) = re.findall(r"Your site: +(\S+)", run("freehold", "up"))
        authority = source.parent.parent / "pki/ca.crt"
        assert run("curl", "--silent", "--noproxy", "*", "--cacert", authority, f"{url}/hello/") == "first\n"
        status = json.loads(run("freehold", "status", "--json"))
        units = {unit for host in status["hosts"].values() for unit in host["units"]}
        assert "patroni" in units
        assert [name for name in (*units, *status["alerts"]) if re.search("(?i)valkey|rabbit|orders", name)] == []

        service["needs"] = {"valkey": {}, "rabbitmq": {"queues": ["mails"]}}
        services.write_text(yaml.safe_dump({"sample_shop_enabled": False, "services": [service]}))
        with pytest.raises(AssertionError, match="groups without a host: valkey, rabbitmq"):
            run("freehold", "converge")
        hosts.write_text(with_stores)
        run("freehold", "converge")
        assert run("freehold", "shell", "hello", "--", "python3", "-c", GREET).split() == ["+OK", "AMQP"]
        run("freehold", "status")
    finally:
        run("freehold", "down")
