"""`freehold deploy --check` makes the checks of `freehold validate`, and changes nothing."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from tests import ROOT
from tests.static.inventory.conftest import Inventory

WEB = """
name: demo
services:
  web: {image: app, ports: [80], depends_on: {migrate: {condition: service_completed_successfully}}}
  migrate: {image: app, command: migrate}
  search: {image: meilisearch, environment: {A_URL: "http://web"}}
  cache: {image: 'redis:7.2'}
secrets: {key: {file: more.yaml}}
"""


@pytest.mark.parametrize(
    ("more", "stop"),
    [
        ("environment: {A: '{{ not a template'}", ""),
        ("mem_limit: 500g", "the replicas on app1 may take"),
        ("x-freehold: {schedules: [{name: a, cron: never, command: [a]}]}", "`cron`"),
        ("volumes: ['./compose.yaml:/etc/a.yaml'], user: '1:1', init: true, shm_size: 1g", ""),
        ("secrets: [key], environment: {DB_PASSWORD: a, REDIS_URL: 'redis://:a@cache'}", ""),
    ],
)
def test_the_plan_has_the_refusals_of_the_inventory(tmp_path: Path, more: str, stop: str) -> None:
    for name in ("inventory", "demo"):
        (tmp_path / name).mkdir()
    hosts = Inventory(tmp_path)
    hosts.folder = folder = tmp_path / "inventory"
    hosts.write()
    (tmp_path / "demo/compose.yaml").write_text(WEB, "utf-8")
    (tmp_path / "demo/more.yaml").write_text(f"services: {{web: {{{more}}}}}", "utf-8")
    before = sorted(tmp_path.rglob("*"))
    files = [f"--compose={tmp_path}/demo/{name}.yaml" for name in ("compose", "more")]
    inventory = f"--inventory={os.path.relpath(folder, ROOT / 'inventories')}"
    command = [sys.executable, "-m", "freehold", "deploy", "--check", "--domain=Demo.example.com", inventory, *files]
    done = subprocess.run(command, capture_output=True, text=True, check=False, cwd=ROOT)
    assert done.returncode == bool(stop), done.stdout + done.stderr
    plan = done.stdout.partition("Plan for demo, from compose.yaml, more.yaml\n")[2]
    assert plan.startswith("  STOP" if stop else "  question"), done.stdout + done.stderr
    assert stop in plan
    assert "demo.example.com/ is public" in plan
    assert sorted(tmp_path.rglob("*")) == before
