"""Debian's Patroni, PostgreSQL, PgBouncer, Valkey and HAProxy with rendered files, in one container, without a lab."""

import json
import os
import sysconfig
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml

from freehold.lab import Lab, cgroups, hosts, images, lab_name
from freehold.lab.machine import LabError
from freehold.lab.podman import podman
from tests import ROOT
from tests.static.inventory.conftest import Inventory, run_playbook

PACKAGES = (
    *("etcd-server", "haproxy", "iproute2", "nftables", "openssl", "patroni", "pgbouncer", "valkey-server"),
    *("postgresql-17", "postgresql-17-pgvector", "postgresql-17-postgis-3", "python3-etcd", "python3-psycopg2"),
    "locales-all",
    *(
        "python3-asyncpg",
        "python3-cryptography",
        "python3-redis",
        "python3-celery",
        "ruby",
        "ruby-redis-client",
        "ruby-activerecord",
        "ruby-pg",
    ),
)
VALKEY = {"own": "{{ __valkey_own_runtime[0] }}", "part": "server"}
# Host, role, its template, and the name of the result.
TEMPLATES = (
    ("app1", "host_proxy", "haproxy.cfg", "haproxy.cfg"),
    ("app1", "firewall", "freehold.nft", "firewall.nft"),
    ("data1", "patroni", "patroni.yml", "data1.yml"),
    ("data2", "patroni", "patroni.yml", "data2.yml"),
    ("data1", "pgbouncer", "pgbouncer.ini", "pgbouncer.ini"),
    ("data1", "pgbouncer", "pgbouncer_hba.conf", "hba.conf"),
    ("data1", "pgbouncer", "ident.conf", "ident.conf"),
    ("data1", "valkey", "own-server.conf", "valkey.conf"),
    ("data1", "valkey", "own.acl", "valkey.acl"),
)
MODULE = "ansible_collections.freehold.platform.plugins.modules.patroni_member"
# Ansible and the collection come from this machine, everything else from Debian.
RUN_MODULE = f"import runpy, sys; sys.path += ['/libraries', '/repository/ansible/collections']; runpy.run_module('{MODULE}', run_name='__main__')"  # noqa: E501


@dataclass(frozen=True)
class Servers:
    """The running container."""

    name: str
    folder: Path

    def run(self, *command: str, service: int = 0, data: str = "") -> str:
        """Return what a command prints, on the host or in the network of the service with this number."""
        inside = ["ip", "netns", "exec", f"service{service}"] if service else []
        return podman("exec", "--interactive", self.name, *inside, *command, data=data).strip()

    def converge(self, *more: dict[str, Any]) -> dict[str, Any]:
        """Run the module patroni_member as the role does, with more databases. Return its result."""
        arguments = json.loads((self.folder / "member.json").read_text())
        arguments["connection"]["members"] = {"data1": "192.0.2.49"}
        arguments["may_found"] = True
        arguments["databases"] += more
        arguments["users"] += [{"name": one["owner"], "password": "made-up"} for one in more]
        data = json.dumps({"ANSIBLE_MODULE_ARGS": arguments})
        return dict(json.loads(self.run("sh", "-c", 'python3 -B -c "$0" || test $? = 1', RUN_MODULE, data=data)))

    def refusal(self, *command: str, service: int = 0) -> str:
        """Return what a command prints that must fail."""
        try:
            printed = self.run(*command, service=service)
        except LabError as error:
            return str(error)
        raise AssertionError(f"{command} worked: {printed}")


def _play(host: str, role: str, task: dict[str, Any]) -> dict[str, Any]:
    # This loads the variables of the role, and changes nothing.
    load = {"ansible.builtin.import_role": {"name": role, "tasks_from": "preflight"}, "when": False}
    return {"hosts": host, "connection": "local", "gather_facts": False, "tasks": [load, task]}


def _render(folder: Path, services: list[dict[str, Any]]) -> None:
    inventory = Inventory(folder)
    inventory.hosts["valkey"] = {"hosts": {"data1": {}}}
    inventory.everywhere |= {"services": services, "sample_shop_enabled": False, "backup_passphrase": ""}
    inventory.everywhere["patroni_synchronous_strict"] = False  # most tests run no standby
    inventory.everywhere["topology_tier_networks"]["data"] = ["192.0.2.48/28"]
    tasks = yaml.safe_load((ROOT / "roles/patroni/tasks/service.yml").read_text())
    member = tasks[-1]["freehold.platform.patroni_member"] | {"reload": False, "unit_changed": False}
    contents = (
        ("app1", "host_proxy", "{{ __host_proxy_trusted_files[-1].content }}", "passwords.map"),
        ("data1", "patroni", "{{ member | to_json }}", "member.json"),
    )
    plays = [
        _play(host, role, {"template": {"src": f"{ROOT}/roles/{role}/templates/{src}.j2", "dest": f"{folder}/{name}"}})
        | {"vars": VALKEY}
        for host, role, src, name in TEMPLATES
    ] + [
        _play(host, role, {"copy": {"content": text, "dest": f"{folder}/{name}"}}) | {"vars": {"member": member}}
        for host, role, text, name in contents
    ]
    (folder / "play.yml").write_text(yaml.safe_dump(plays))
    assert run_playbook(str(folder / "play.yml"), inventory.write()) == (0, {})
    for host in ("data1", "data2"):
        settings = yaml.safe_load((folder / f"{host}.yml").read_text()) | {"etcd3": {"hosts": ["127.0.0.1:2379"]}}
        postgres = settings["postgresql"]
        del postgres["bin_name"], postgres["callbacks"]
        # In this container, the standby has the address of the app host too.
        postgres["pg_hba"] += ["hostssl replication replicator 192.0.2.65/32 scram-sha-256"]
        if host == "data2":
            postgres["data_dir"] += "2"
            postgres["parameters"]["unix_socket_directories"] = "/var/lib/postgresql"
        (folder / f"{host}.yml").write_text(yaml.safe_dump(settings))


@contextmanager
def running(folder: Path, services: list[dict[str, Any]]) -> Iterator[Servers]:
    """Run the stores of these services. They get the numbers from 1, and the first one has the Valkey `shop`."""
    _render(folder, [{"number": number, "image": "", **one} for number, one in enumerate(services, 1)])
    image = images.derive("stores", images.install_script(*PACKAGES))
    servers = Servers(f"freehold-stores-{os.getpid()}", folder)
    volumes = {folder: "/given", ROOT: "/repository", sysconfig.get_path("purelib"): "/libraries"}
    try:
        podman(
            *("run", "--detach", f"--name={servers.name}", "--network=none", *hosts.PRIVILEGES),
            *(f"--volume={source}:{target}:ro" for source, target in volumes.items()),
            *cgroups.placing(Lab(lab_name())),
            *(image, "/bin/sh", "-c", hosts.boot_command()),
        )
        servers.run("/repository/tests/integration/containers/trusted_stores.sh", str(len(services)))
        result = servers.converge()
        assert not result.get("failed"), result
        yield servers
    finally:
        podman("rm", "--force", "--ignore", "--time=0", servers.name)
