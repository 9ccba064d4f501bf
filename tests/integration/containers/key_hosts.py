"""Hosts for deploy keys on loopback: real SSH servers, registries, etcd, and the programs that the hosts get.

`a` and `b` have a registry, and `c` and `d` lead releases. A thread stands in for replicas, and a script for sudo.
"""

import json
import shlex
import socket
import subprocess
import sys
import tempfile
import threading
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, closing, contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import jinja2

from freehold import paths
from freehold.inventory import resolved
from freehold.model.deploy_keys import ACCOUNT
from freehold_agent.etcd import key_range
from freehold_agent.releases.board import AWAIT, DUE, PRESENT, REPORTS, Board, Report
from freehold_agent.waiting import wait_for
from tests.integration.containers import registry_hosts
from tests.support import agent, ports

GROUPS = {"a": ["registry", "etcd"], "b": ["registry", "postgres"], "c": ["app"], "d": ["app"]}
SERVICES = ("shop-migrate", "shop-web", "shop-cache", "blog")
# In a namespace of its own, the user of the tests is the account for deploy keys.
SERVE = 'mount --bind "$0/passwd" /etc/passwd && exec "$@"'
UNSHARE = ("unshare", "--map-user=4711", "--map-group=4711", "--keep-caps", "--mount")
OPERATOR = '#!/bin/sh\nif [ "$1" = -G ]; then exec ssh "$@"; fi\ncat "$(dirname "$0")/host_key.pub"\n'


def ssh_server() -> Path:
    """Return a folder with Debian's SSH server. Installed, it would start a service."""
    if not (folder := paths.cache_folder() / "tools/openssh-server").exists():
        folder.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=folder.parent) as new:
            shown = subprocess.run(
                ["apt-cache", "depends", "openssh-server"], capture_output=True, text=True, check=True
            )
            libraries = [name for name in ("libwrap0", "libwtmpdb0") if name in shown.stdout]
            subprocess.run(["apt-get", "download", "--quiet", "openssh-server", *libraries], cwd=new, check=True)
            for package in Path(new).glob("*.deb"):
                subprocess.run(["dpkg-deb", "--extract", package, f"{new}/files"], check=True)
            Path(new, "files").rename(folder)
    return folder


def _script(file: Path, text: str) -> str:
    file.write_text(text, "utf-8")
    file.chmod(0o755)
    return str(file)


@dataclass
class Hosts:
    """`steps` has the orders that `c` got. If `failure` is set, no replica gets ready."""

    folder: Path
    board: Board
    registries: dict[str, registry_hosts.Host]
    ports: dict[str, int]
    servers: dict[str, subprocess.Popen[bytes]] = field(default_factory=dict)
    steps: list[tuple[str, str]] = field(default_factory=list)
    failure: str = ""

    def platform(self) -> resolved.Platform:
        """Return them as an operator's inventory has them."""
        log_ins = {name: [f"{self.folder}/{name}/operator", f"-p{self.ports[name]}", "127.0.0.1"] for name in GROUPS}
        hosts = {name: resolved.Host("", "", groups, log_ins[name]) for name, groups in GROUPS.items()}
        return resolved.Platform(hosts, {}, "", "", "", [], "")

    def apply(self, rights: Mapping[str, Any]) -> None:
        """Write the files of the role base."""
        text = (paths.ROLES / "base/templates/deploy-keys.j2").read_text("utf-8")
        for name in GROUPS:
            own = self.folder / name
            files = {key: str(own / file) for key, file in (("images", "images.json"), ("turn", "turn"))}
            settings: dict[str, Any] = {
                "keys": rights,
                "releases": [f"{own}/releases", f"{own}/releases.json"],
                **files,
            }
            settings |= {"locks": str(own / "locks"), "pgbouncer_port": 0}
            (own / "keys.json").write_text(json.dumps(settings), "utf-8")
            command = f"{sys.executable} -I {agent.installed('keys.program')} {own}/keys.json"
            lines = jinja2.Template(text).render(topology_deploy_rights=rights, __base_deploy_command=command)
            (own / "authorized_keys").write_text(lines, "utf-8")

    def start(self, name: str) -> None:
        """Start the SSH server of a host, with a new host key."""
        own, files = self.folder / name, ssh_server()
        (own / "host_key").unlink(missing_ok=True)
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", own / "host_key"], check=True)
        options = {"ListenAddress": f"127.0.0.1:{self.ports[name]}", "HostKey": own / "host_key", "PidFile": "none"}
        options |= {"AuthorizedKeysFile": own / "authorized_keys", "StrictModes": "no"}
        options |= {"SetEnv": f"PATH={self.folder}:/usr/bin:/bin", "KexAlgorithms": "curve25519-sha256"}
        if (session := files / "usr/lib/openssh/sshd-session").exists():
            options |= {"SshdSessionPath": session, "PerSourcePenalties": "no"}
        if (login := files / "usr/lib/openssh/sshd-auth").exists():
            options |= {"SshdAuthPath": login}
        server: list[str | Path] = [
            files / "usr/sbin/sshd",
            "-De",
            "-f/dev/null",
            *(f"-o{key}={one}" for key, one in options.items()),
        ]
        env = {"PATH": "/usr/bin:/bin", "LD_LIBRARY_PATH": ":".join(map(str, files.glob("usr/lib/*-linux-gnu")))}
        with (own / "sshd.log").open("ab") as log:
            self.servers[name] = subprocess.Popen(
                [*UNSHARE, "sh", "-c", SERVE, self.folder, *server], stderr=log, env=env
            )

        def listens() -> bool:
            with socket.socket() as probe:
                return not probe.connect_ex(("127.0.0.1", self.ports[name]))

        assert wait_for(listens, 60), (own / "sshd.log").read_text("utf-8")

    def stop(self, name: str) -> None:
        """Stop the SSH server of a host, if it runs."""
        if server := self.servers.pop(name, None):
            with server:
                server.terminate()

    def obey(self, ended: threading.Event) -> None:
        """Report each order as done."""
        self.board.write_all({PRESENT + "c": ""})
        while not ended.wait(0.05):
            for name in sorted((view := self.board.view()).services()):
                if not (order := view.order(name)):
                    self.board.remove(f"{DUE}{name}/c", view)
                elif order.hosts and not view.reports(name, order):
                    self.steps.append((order.step, name))
                    report = Report(order.number, self.failure * (order.step == AWAIT))
                    self.board.write_all({f"{REPORTS}{name}/c": report})


@contextmanager
def running(folder: Path, connection: Mapping[str, Any]) -> Iterator[Hosts]:
    """Yield the hosts, without keys and with an empty record."""
    (folder / "passwd").write_text(f"{ACCOUNT}:*:4711:4711::/:/bin/sh\n", "utf-8")
    _script(folder / "sudo", '#!/bin/sh\nshift\nexec "$@"\n')
    config: dict[str, Any] = {
        "record": connection,
        "hosts": {name: ["c"] for name in SERVICES},
        "prepared": ["shop-migrate"],
    }
    config |= {"trial_seconds": 0, "lock_seconds": 30, "routed": ["shop-web"], "singletons": [], "keep_files": []}
    with ExitStack() as stack:
        board, registries = stack.enter_context(closing(Board(connection))), registry_hosts.running(folder)
        board.call("/v3/kv/deleterange", key_range("/freehold/"))
        hosts = Hosts(folder, board, stack.enter_context(registries), dict(zip(GROUPS, ports.free(4), strict=True)))
        for name, groups in GROUPS.items():
            (own := folder / name).mkdir(exist_ok=True)
            _script(own / "operator", OPERATOR)
            if "app" in groups:
                program = shlex.join([sys.executable, "-I", str(agent.installed("releases.program"))])
                _script(own / "releases", f'#!/bin/sh\nexec {program} "$@"\n')
                (own / "releases.json").write_text(json.dumps(config, default=str), "utf-8")
            stack.callback(hosts.stop, name)
            hosts.start(name)
        thread = threading.Thread(target=hosts.obey, args=[ended := threading.Event()])
        thread.start()
        stack.callback(thread.join)
        stack.callback(ended.set)
        yield hosts
