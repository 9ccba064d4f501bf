"""A user without a checkout runs only a service of their own, and none of the stores that it does not use."""

import json
import os
import re
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

import pytest
import yaml

from freehold import paths
from freehold.operations.init.new_inventory import STORES, WITHOUT_STORES
from freehold.state import specs
from tests.support import images, watch

pytestmark = pytest.mark.slow("twelve minutes", "package")

NEEDS = {"valkey": {}, "rabbitmq": {"queues": ["mails"]}}
SERVE = "cd /tmp && mkdir hello && echo first >hello/index.html && exec python3 -m http.server"
RULE = {"alert": "Mine", "expr": "vector(1) > 1", "annotations": {"summary": "It is {{ $value }}."}}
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


class Project:
    """A new project with the service hello, made by the installed package."""

    def __init__(self, parent: Path, wheel: Path) -> None:
        self.folder, self.programs = parent, parent / "environment/bin"
        self.run(sys.executable, "-m", "venv", self.programs.parent)
        self.run("pip", "install", "--quiet", wheel)
        self.run("freehold", "init", "hello")
        self.folder = parent / "hello"
        self.run("freehold", "prepare")
        (source,) = self.folder.glob(".state/*/artifacts/orders.tar")
        self.authority = source.parent.parent / "pki/ca.crt"
        archive = parent / "hello.tar"
        self.service = {
            "name": "hello",
            "image": f"hello@{images.variant(source, archive, 'first', Cmd=['sh', '-c', SERVE])}",
            "archive": str(archive),
            "port": 8000,
            "memory_mb": 64,
            "drain_seconds": 1,
            "routes": [{"path": "/hello/"}],
        }
        self.declare()

    def run(self, *command: str | Path) -> str:
        foreign = ("FREEHOLD_LAB", "FREEHOLD_ROOT", "PYTHONPATH", "VIRTUAL_ENV", paths.VARIABLE)
        env = {name: value for name, value in os.environ.items() if name not in foreign}
        env["PATH"] = f"{self.programs}:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
        done = subprocess.run(command, capture_output=True, text=True, check=False, cwd=self.folder, env=env)
        assert done.returncode == 0, f"{command}\n{done.stdout}{done.stderr}"
        return done.stdout

    def declare(self, **more: object) -> None:
        services = self.folder / "inventories/lab/group_vars/all/services.yml"
        (rules := self.folder / "mine.yml").write_text(json.dumps({"groups": [{"name": "mine", "rules": [RULE]}]}))
        variables = {"sample_shop_enabled": False, "prometheus_rule_files": [str(rules)]}
        services.write_text(yaml.safe_dump(variables | {"services": [self.service | more]}))

    def up(self) -> None:
        (url,) = re.findall(r"Your site: +(\S+)", self.run("freehold", "up"))
        assert self.run("curl", "--silent", "--noproxy", "*", "--cacert", self.authority, f"{url}/hello/") == "first\n"

    def check_that_no_store_runs(self) -> None:
        status = json.loads(self.run("freehold", "status", "--json"))
        units = {unit for host in status["hosts"].values() for unit in host["units"]}
        assert "patroni" in units
        assert [name for name in (*units, *status["alerts"]) if re.search("(?i)valkey|rabbit|orders", name)] == []
        for host in status["hosts"]:
            programs = self.run("freehold", "ssh", host, "--", "ps -e -o comm=")
            assert "etcd" in programs
            assert re.findall("valkey|beam|prometheus-redi", programs) == []

    def on_host(self, command: str) -> str:
        return self.run("freehold", "ssh", "node1", "--", command)

    def ask_prometheus(self, path: str) -> Any:  # noqa: ANN401
        return json.loads(self.on_host(watch.curl("prometheus", f"https://node1:9090/api/v1/{path}")))["data"]


@pytest.fixture(scope="module")
def project(tmp_path_factory: pytest.TempPathFactory, wheel: Path) -> Iterator[Project]:
    made = Project(tmp_path_factory.mktemp("project"), wheel)
    yield made
    made.run("freehold", "down")


def test_it_starts_without_hosts_for_the_stores(project: Project) -> None:
    """They can get hosts when a service needs them. The secrets of the shop have no value."""
    hosts, (file,) = project.folder / "inventories/lab/hosts.yml", project.folder.glob(".state/*/secrets.yml")
    with_stores, unused = hosts.read_text(), specs.secrets().keys() - specs.secrets(with_sample=False)
    file.write_text(yaml.safe_dump(yaml.safe_load(file.read_text()) | dict.fromkeys(unused, "")))
    hosts.write_text(STORES.sub(WITHOUT_STORES, with_stores))
    project.up()
    project.check_that_no_store_runs()
    project.declare(needs=NEEDS)
    with pytest.raises(AssertionError, match="groups without a host: valkey, rabbitmq"):
        project.run("freehold", "converge")
    project.declare()
    hosts.write_text(with_stores)
    project.run("freehold", "converge")


def test_plain_ansible_finds_nothing_to_change(project: Project) -> None:
    recap = project.run("ansible-playbook", "-i", "inventories/lab", "freehold.platform.site")
    assert set(re.findall(r"changed=(\d+)", recap)) == {"0"}


def test_it_has_its_own_alerts_and_none_has_fired(project: Project) -> None:
    rules = {rule["name"]: rule for group in project.ask_prometheus("rules")["groups"] for rule in group["rules"]}
    assert rules["Mine"]["annotations"] == RULE["annotations"]
    assert [name for name, rule in rules.items() if "orders" in f"{name} {rule['query']}".lower()] == []
    fired = urlencode({"query": 'count_over_time(ALERTS{alertstate="firing", severity!="none"}[1d])'})
    assert project.ask_prometheus(f"query?{fired}")["result"] == []


def test_commands_leave_the_unused_stores_alone(project: Project) -> None:
    project.run("freehold", "backup")
    time.sleep(2)
    backed_up = time.strftime("%FT%TZ", time.gmtime())
    project.run("freehold", "drain", "node3")
    project.run("freehold", "resume")
    project.run("freehold", "restore", "--to", backed_up, "--in-place", "--confirm", "lab")
    project.check_that_no_store_runs()
    assert re.search("not started +rabbitmq, valkey", project.run("freehold", "status"))
    with pytest.raises(AssertionError, match="sample_shop_enabled is false"):
        project.run("freehold", "token")


def test_stores_start_at_their_first_use_and_keep_running(project: Project) -> None:
    project.declare(needs=NEEDS)
    with pytest.raises(AssertionError, match="valkey is needed, but not started"):
        project.run("freehold", "status")
    project.run("freehold", "converge")
    assert project.run("freehold", "shell", "hello", "--", "python3", "-c", GREET).split() == ["+OK", "AMQP"]
    project.declare()
    assert "hello" in project.on_host("sudo rabbitmqctl list_vhosts")
    project.run("freehold", "remove", "hello", "--delete-data", "--confirm", "lab")
    assert "hello" not in project.on_host("sudo rabbitmqctl list_vhosts")
    assert "not started" not in project.run("freehold", "status")


def test_no_store_has_anything_of_the_shop(project: Project) -> None:
    names = project.on_host("""
        sudo -u postgres psql -XAtc 'SELECT datname FROM pg_database UNION ALL SELECT rolname FROM pg_roles'
        sudo -u postgres psql -XAtc 'SELECT client_id FROM client UNION ALL SELECT name FROM client_scope' keycloak
        sudo rabbitmqctl list_vhosts && sudo rabbitmqctl list_users
    """)
    assert [name for name in ("keycloak", "account", "monitor", "orders") if name not in names] == ["orders"]
    search = "sudo grep -rliwE 'orders|pictures' /etc/freehold /etc/valkey /etc/swift /etc/haproxy || test $? = 1"
    assert project.on_host(search) == ""
