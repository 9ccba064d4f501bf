"""One host like those of a lab, with the files that the roles podman and service write."""

import os
import shlex
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml

from freehold import paths
from freehold.lab import hosts, images
from freehold.lab.machine import run
from freehold.lab.podman import podman
from freehold.state import secrets
from tests.static.inventory.conftest import Inventory, run_playbook

REGISTRY = "registry.freehold.internal:5443"
_HOST = ("catatonit", "crun", "curl", "dnsmasq-base", "e2fsprogs", "netavark", "podman", "uidmap")
_PROGRAMS = ("apache2", "gosu", "mariadb-server", "nginx", "python3-celery")


@dataclass(frozen=True)
class Host:
    """The running host. `folder` is on this machine."""

    name: str
    folder: Path

    def ask(self, script: str) -> str:
        """Return what a shell script printed; raise LabError if it fails."""
        return podman("exec", self.name, "sh", "-ec", script).strip()

    def inside(self, service: str, script: str, replica: int = 1) -> str:
        """Return what a shell script printed in a replica."""
        return self.ask(f"podman exec {service}-{replica} sh -ec {shlex.quote(script)}")

    def boot(self) -> None:
        """Switch it on."""
        podman("start", self.name)
        self.ask("until systemctl is-system-running 2>&1 | grep -Eq 'running|degraded'; do sleep 0.2; done")
        # As on a server. In a container, systemd leaves mounts private.
        self.ask("mount --make-rshared /")

    def add_image(self, name: str, lines: str, *options: str) -> None:
        """Derive an image from `programs`, with these lines of a Dockerfile and these options of `podman build`."""
        text = shlex.quote(f"FROM {REGISTRY}/programs:1\n{lines}")
        self.ask(f"cd /mnt; echo {text} | podman build -q {shlex.join(options)} -t {REGISTRY}/{name}:1 -f - .")

    def configure(self, services: list[dict[str, Any]], **variables: object) -> None:
        """Write the files of these entries. Their `image` is a name of `add_image`, by default `programs`."""
        inventory = Inventory(self.folder)
        inventory.hosts["volumes"] = {"hosts": {"app1": {}}}
        inventory.everywhere |= {"sample_shop_enabled": False}
        python = self.folder / "python"
        start = f"{'sudo ' * bool(os.geteuid())}env CONTAINERS_CONF={paths.cache_folder() / 'containers.conf'} podman"
        python.write_text(f"#!/bin/sh\nexec {start} exec --interactive {self.name} python3\n")
        python.chmod(0o755)
        given: Mapping[str, object] = {
            "services": [{**one, "image": "registry.example.com/app:1"} for one in services],
            "__service_recorded": {"images": {one["name"]: f"{one.get('image', 'programs')}:1" for one in services}},
            "__service_agent_files": [],
            "__service_releases_files": [],
            "ansible_python_interpreter": str(python),
            "ansible_connection": "local",
            "ansible_pipelining": True,
            "ansible_become": False,
            **variables,
        }
        removed = {"__service_purge": "{{ __service_tree.purge }}", "__service_absent": "{{ __service_tree.absent }}"}
        tasks = [
            {"import_role": {"name": "podman", "tasks_from": "configure"}},
            {"import_role": {"name": "service", "tasks_from": "files"}, "vars": removed},
        ]
        (play := self.folder / "play.yml").write_text(
            yaml.safe_dump([{"hosts": "app1", "gather_facts": False, "tasks": tasks}])
        )
        (file := self.folder / "given.yml").write_text(secrets.as_yaml(given))
        assert run_playbook(str(play), inventory.write(), "--skip-tags=certificates", f"--extra-vars=@{file}") == (
            0,
            {},
        )


@contextmanager
def running(folder: Path) -> Iterator[Host]:
    """Run a host that has the image `programs`, with Debian's nginx, Apache, MariaDB and Celery."""
    host = Host(f"freehold-containers-{os.getpid()}", folder)
    image = images.derive("containers", images.install_script(*_HOST))
    programs = images.derive("programs", images.install_script(*_PROGRAMS))
    kept = [folder / name for name in ("containers", "freehold-volumes")]
    run("mkdir", *map(str, kept))
    root = podman("image", "mount", programs).strip()
    try:
        podman(
            *("create", f"--name={host.name}", "--network=none", *hosts.PRIVILEGES, f"--volume={root}:/programs:ro"),
            *(f"--volume={one}:/var/lib/{one.name}" for one in kept),
            *(image, "/bin/sh", "-c", hosts.boot_command()),
        )
        host.boot()
        host.ask(f"tar -C /programs -c . | podman import -q - {REGISTRY}/programs:1")
        yield host
    finally:
        podman("rm", "--force", "--ignore", "--time=0", host.name)
        podman("image", "umount", programs)
        run("rm", "-rf", *map(str, kept))
