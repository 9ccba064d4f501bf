"""Preflight connects from Alertmanager's hosts to the servers that get the alerts. Here, all are on loopback."""

import json
import socket
import subprocess
from collections.abc import Iterator
from typing import Any

import pytest

from freehold.connect import playbooks
from freehold.connect.events import CALLBACK, Events
from freehold.terminal.progress import Phase
from tests import ROOT
from tests.static.inventory.conftest import Inventory, run_playbook
from tests.support import plugins

PLAYBOOK = "ansible/preflight.yml"


@pytest.fixture
def given(inventory: Inventory) -> Iterator[dict[str, Any]]:
    """Return variables with a webhook that accepts connections, and a mail server that does not."""
    with socket.create_server(("127.0.0.1", 0)) as webhook, socket.socket() as mail:
        mail.bind(("127.0.0.1", 0))
        yield {
            "ansible_connection": "local",
            "topology_access": [],
            "topology_ca_file": str(inventory.folder / "ca.crt"),
            "alertmanager_smtp_host": f"127.0.0.1:{mail.getsockname()[1]}",
            "alertmanager_receivers": [
                {"name": "a", "email_to": "ops@example.com"},
                {"name": "b", "webhook_url": f"http://127.0.0.1:{webhook.getsockname()[1]}/token"},
            ],
        }


def problem(given: dict[str, Any]) -> str:
    """Return the start of the message about the mail server alone."""
    server = given["alertmanager_smtp_host"].replace(":", " on port ")
    return f"Alerts from ops1 would not arrive: it cannot connect to {server} (Connection refused). Many providers"


def test_a_new_host_that_cannot_send_alerts_is_refused(inventory: Inventory, given: dict[str, Any]) -> None:
    _, failures = run_playbook(PLAYBOOK, inventory.write(), "--limit", "ops1,app1", "-e", json.dumps(given))
    assert problem(given) in failures["ops1"][0]
    assert "Alerts" not in failures["app1"][0]


def test_a_running_platform_is_not_refused(inventory: Inventory, given: dict[str, Any]) -> None:
    (inventory.folder / "ca.crt").touch()
    _, failures = run_playbook(PLAYBOOK, inventory.write(), "--limit", "ops1", "-e", json.dumps(given))
    assert "address of ops1 is" in failures["ops1"][0]
    assert "Alerts" not in failures["ops1"][0]


def test_a_host_that_is_not_refused_gets_a_warning(
    inventory: Inventory, given: dict[str, Any], capsys: pytest.CaptureFixture[str]
) -> None:
    """The command line shows it. This machine counts as fitting and fast."""
    fitting = json.dumps(given | {"__base_rules": [], "__preflight_fits": [], "__preflight_slow": []})
    command = ["ansible-playbook", "-i", str(inventory.write()), "--limit", "ops1", "-e", fitting, PLAYBOOK]
    env = playbooks.environment(
        ANSIBLE_STRATEGY="linear", FREEHOLD_LAB="inventory-test", ANSIBLE_STDOUT_CALLBACK=CALLBACK
    )
    done = subprocess.run(command, capture_output=True, text=True, check=True, env=env, cwd=ROOT)
    events = Events(Phase("preflight"))
    for line in done.stdout.split("\n"):
        events.read(line)
    (shown,) = capsys.readouterr().err.splitlines()
    assert problem(given) in shown


def test_only_the_host_and_the_port_of_an_address_leave_the_controller() -> None:
    receivers = [
        {"chat_url": "https://user:secret@chat.example/hooks/token"},
        {"webhook_url": "http://[2001:db8::1]:8080/token"},
        {"webhook_url": "https://wrong.example:port/"},
        {},
    ]
    found = plugins.load("filter/alert_servers").alert_servers(receivers, "unused.example:25", "https://chat.example/a")
    assert found == [{"host": "2001:db8::1", "port": 8080}, {"host": "chat.example", "port": 443}]
