"""Real registries on loopback, each with the hosts' program. A script stands in for ssh, and counts what it sends."""

import json
import shlex
import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path

from freehold import prerequisites
from freehold.connect import lines
from freehold.running import registries
from freehold.terminal.progress import Phase
from freehold_agent.images.storage import Image, Storage
from tests.support import agent, ports

SSH = """#!/bin/bash
for remote; do :; done
cd "$(dirname "$0")"
[ -e down ] && echo "ssh: No route to host" >&2 && exit 255
[ -e silent ] && exec sleep 60
[ -e late ] && sleep {late}
echo "Welcome, says the login shell"
case $remote in
*uname*) uname() {{ cat machine; }}; eval "$remote" ;;
*) [ -e old ] && echo '{{"freehold": 0}}' && exit
   exec {program} images.json session < <(tee -a sent) ;;
esac
"""


@dataclass(frozen=True)
class Host:
    """A host. The files `down`, `silent`, `late` and `old` make it refuse, hang, lag, or lack the program."""

    folder: Path
    address: str

    @property
    def storage(self) -> Storage:
        """The folder of its registry."""
        return Storage(str(self.folder / "data"))

    def holds(self, image: str) -> bool:
        """Return whether it has all parts of an image."""
        return self.storage.holds(Image.of(image))

    def received(self) -> int:
        """Return the bytes that it got from the controller since the last call."""
        size = (file := self.folder / "sent").stat().st_size
        file.write_bytes(b"")
        return size

    def configure(self, **settings: object) -> None:
        """Change settings of its program."""
        file = self.folder / "images.json"
        file.write_text(json.dumps((json.loads(file.read_bytes()) if file.exists() else {}) | settings), "utf-8")

    def run(self, command: str) -> str:
        """Run its program, and return the output."""
        words = [sys.executable, "-I", str(agent.installed("images.program")), "images.json", command]
        return subprocess.run(words, cwd=self.folder, stdout=subprocess.PIPE, text=True, check=True).stdout


def log_ins(hosts: dict[str, Host]) -> dict[str, list[str]]:
    """Return the log-in for each host."""
    return {name: [str(host.folder / "ssh"), name] for name, host in hosts.items()}


@contextmanager
def opened(hosts: dict[str, Host], patience: float = 60) -> Iterator[registries.Registries]:
    """Yield the controller's way to these hosts."""
    with registries.opened(log_ins(hosts), patience) as found:
        yield found


@contextmanager
def running(folder: Path) -> Iterator[dict[str, Host]]:
    """Yield the hosts `a` and `b`."""
    registry = str(prerequisites.unpack("docker-registry", Phase("registry"), folder / "unpack.log"))
    hosts = {name: Host(folder / name, f"127.0.0.1:{port}") for name, port in zip("ab", ports.free(2), strict=True)}
    program = shlex.join([sys.executable, "-I", str(agent.installed("images.program"))])
    with ExitStack() as stack:
        for name, host in hosts.items():
            data, removed, config = host.storage.folder, host.folder / "removed", host.folder / "config.yml"
            data.mkdir(parents=True)
            removed.mkdir()
            storage = {"filesystem": {"rootdirectory": str(data)}, "delete": {"enabled": True}}
            http = {"addr": host.address, "relativeurls": True}
            config.write_text(json.dumps({"version": "0.1", "storage": storage, "http": http}), "utf-8")
            host.configure(
                address=host.address,
                folder=str(data),
                removed=str(removed),
                collect=[registry, "garbage-collect", str(config)],
                peers={other: hosts[other].address for other in hosts if other != name},
                tls={},
                record={},
            )
            script = SSH.format(program=program, late=2 * lines.LAG_SECONDS)
            for file, text in {"ssh": script, "machine": "x86_64", "sent": ""}.items():
                (host.folder / file).write_text(text, "utf-8")
            (host.folder / "ssh").chmod(0o755)
            log = stack.enter_context((host.folder / "registry.log").open("wb"))
            server = stack.enter_context(subprocess.Popen([registry, "serve", config], stdout=log, stderr=log))
            stack.callback(server.kill)
        yield hosts
