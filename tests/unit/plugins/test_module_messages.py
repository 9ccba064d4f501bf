"""Errors of modules that get secrets inside of a list are readable, and have no secret."""

import json
import socket
import ssl
import subprocess

import pytest

from freehold.connect import playbooks

ANSIBLE = ("ansible", "localhost", "-i", "localhost,", "-c", "local", "-vvv")


@pytest.mark.parametrize("module", ["valkey_settings", "valkey_roll", "rabbitmq_definitions"])
def test_an_error_names_what_does_not_answer(module: str) -> None:
    """Ansible would hide every value of such a list, also in the middle of a word or an address."""
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        port = closed.getsockname()[1]
        settings = {"port": "0", "appendonly": "no", "primaryauth": "hush-1"}
        instances = [{"unit": "cache-1", "address": "127.0.0.1", "port": port, "settings": settings}]
        users = [{"name": "on", "password": "hush-1"}]
        broker = {"name": "a", "addresses": {"a": "127.0.0.1"}, "port": port, "vhosts": [], "users": users}
        cases: dict[str, tuple[dict[str, object], str]] = {
            "valkey_settings": ({"instances": instances}, f"cache-1: 127.0.0.1:{port}"),
            "valkey_roll": ({"instances": instances, "zones": {}, "timeout": 0}, "cache-1: not stopped"),
            "rabbitmq_definitions": ({**broker, "timeout": 0}, "Connection refused"),
        }
        arguments, expected = cases[module]
        arguments |= {"user": "admin", "password": "hush-2", "ca_file": ssl.get_default_verify_paths().cafile}
        done = subprocess.run(
            [*ANSIBLE, "-m", f"freehold.platform.{module}", "-a", json.dumps(arguments)],
            capture_output=True,
            text=True,
            check=False,
            env=playbooks.environment(),
        )
    assert expected in " ".join(done.stdout.split())
    assert "hush" not in done.stdout + done.stderr
