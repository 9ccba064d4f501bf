"""`freehold init --hosts` describes servers that it sees for the first time."""

import http.server
import json
import os
import shlex
import subprocess
import sys
import threading
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml

from tests import ROOT
from tests.support.site import Site


@pytest.fixture
def webhook() -> Iterator[tuple[str, list[dict[str, object]]]]:
    """Return the address of a webhook, and what was posted there."""
    posted: list[dict[str, object]] = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            posted.append(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
            self.send_response(200)
            self.end_headers()

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}/alerts", posted
        server.shutdown()


def freehold(folder: Path, environment: dict[str, str], *words: str) -> subprocess.CompletedProcess[str]:
    """Run the program of this clone elsewhere, without a terminal."""
    return subprocess.run(
        [sys.executable, "-m", "freehold", *words],
        cwd=folder,
        env=os.environ | {"PYTHONPATH": str(ROOT)} | environment,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
    )


def test_the_inventory_is_complete(site: Site, tmp_path: Path, webhook: tuple[str, list[dict[str, object]]]) -> None:
    """`validate` accepts it as it is. Without a terminal, what is missing is named instead of asked."""
    address, posted = webhook
    hosts = site.groups["data"]
    ssh = shlex.join(site.log_ins[hosts[0]][1:-1])
    environment = {"HOME": str(tmp_path), "ANSIBLE_SSH_COMMON_ARGS": ssh}
    addresses = [site.addresses[host] for host in hosts]
    words = ["init", "shop", "--user=admin", f"--hosts={','.join(addresses)}", "--domain=Shop.example.com"]

    refused = freehold(tmp_path, environment, *words, "--vip=dns")
    assert (refused.returncode, "--alerts" in refused.stderr, "--offsite" in refused.stderr) == (2, True, True)
    assert not (tmp_path / "shop").exists()

    words += ["--vip=203.0.113.20", f"--alerts={address}", "--offsite=none", "--sample-shop"]
    refused = freehold(tmp_path, environment, *words)
    assert (refused.returncode, "--claim" in refused.stderr) == (2, True), refused.stderr
    assert not (tmp_path / "shop").exists()

    done = freehold(tmp_path, environment | {"CLAIM_TOKEN": "made-up"}, *words, "--claim=hetzner")
    assert done.returncode == 0, done.stderr
    assert len(posted) == 1
    project, password = tmp_path / "shop", tmp_path / ".freehold-production"
    assert f"{password} has the password" in done.stdout
    assert password.stat().st_mode & 0o077 == 0
    assert all(one in (project / "inventories/production/hosts.yml").read_text() for one in addresses)
    assert address not in (project / "inventories/production/group_vars/all/vault.yml").read_text()

    accepted = freehold(project, environment, "validate", "--inventory", "production")
    assert accepted.returncode == 0, accepted.stdout + accepted.stderr


def test_an_empty_inventory_has_no_secret_of_the_shop_and_no_unused_store(site: Site, tmp_path: Path) -> None:
    hosts, project = site.groups["data"], tmp_path / "mine"
    environment = {
        "ANSIBLE_SSH_COMMON_ARGS": shlex.join(site.log_ins[hosts[0]][1:-1]),
        "ANSIBLE_VAULT_PASSWORD_FILE": str(tmp_path / "password"),
    }
    words = ["--user=admin", f"--hosts={','.join(site.addresses[host] for host in hosts)}", "--domain=example.com"]
    done = freehold(tmp_path, environment, "init", project.name, *words, "--vip=dns", "--alerts=none", "--offsite=none")
    assert done.returncode == 0, done.stderr
    view = ["ansible-vault", "view", str(project / "inventories/production/group_vars/all/vault.yml")]
    vault = subprocess.run(view, env=os.environ | environment, input="", capture_output=True, text=True, check=True)
    assert ("needs_secret:" in vault.stdout, "orders_" in vault.stdout) == (True, False)
    groups = yaml.safe_load((project / "inventories/production/hosts.yml").read_text())["all"]["children"]
    assert {"postgres", "valkey", "rabbitmq"} & set(groups) == {"postgres"}
    checked = freehold(project, environment, "validate", "--inventory=production")
    assert checked.returncode == 0, checked.stdout + checked.stderr
