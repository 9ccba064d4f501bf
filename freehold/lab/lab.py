"""A lab: create and remove it, and start, stop, disconnect and remove its hosts."""

import json
import socket
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from freehold.lab import cgroups, hosts, images, layouts, network, ssh, volumes
from freehold.lab.hosts import Host, HostSpec
from freehold.lab.machine import URGENT, LabError, run
from freehold.lab.podman import podman
from freehold.lab.state import LabState

# Prints the time, and takes the link of each process's network down.
LINKS_DOWN = 'date +%s.%N; for pid; do nsenter --target "$pid" --net ip link set eth0 down; done'


class Lab(LabState):
    """One lab: its state folder, its network and its hosts."""

    def prepare(self, *, dry: bool = False) -> bool:
        """Create the state folder, the SSH key, the network and the base image; return whether anything was created."""
        if dry:
            return not self.description().get("images")
        self.choose_layout()
        with self.lock("prepare"):
            self.state.chmod(0o700)
            changed = ssh.create_key(self)
            changed = network.create(self) or changed
            network.protect_neighbours(self)
            image = images.base_image_name()
            if self.description().get("images", {}).get("base") != image or not images.exists(image):
                changed = images.import_base(image) or changed
                self.describe(images={**self.description().get("images", {}), "base": image})
        return changed

    def choose_layout(self) -> None:
        """Give the lab the layout that the user asks for, unless it already has hosts in another one."""
        description, wanted = self.description(), layouts.wanted()
        if "prefix" not in description or wanted in {"", layouts.of(description)}:
            return
        if self.hosts():
            raise LabError(
                f"The lab {self.name} has the layout {layouts.of(description)}. To get the layout {wanted}, first "
                "remove the lab with its data: freehold down"
            )
        self.describe(layout=wanted)

    def hosts(self) -> list[Host]:
        """Return the lab's hosts, dead ones too, by name."""
        return hosts.existing(self)

    def host(self, name: str) -> Host:
        """Return one host; raises LabError where the lab has none of that name."""
        found = hosts.find(self, name)
        if found is None:
            raise LabError(f"The lab {self.name} has no host {name}.")
        return found

    def up(self, spec: HostSpec, *, dry: bool = False) -> bool:
        """Start the host, create it first if necessary, and return whether anything was changed."""
        found = hosts.find(self, spec.name)
        if found and found.running:
            differences = hosts.differences(spec, found)
            if differences:
                raise LabError(
                    f"{spec.name} runs with {differences}. Remove it (fleet_state=absent, --limit {spec.name}) and "
                    "bring it up again; its volumes are kept with fleet_keep_volumes=true."
                )
            # An interrupted run may have left a running host whose SSH key is not known yet.
            if ssh.is_pinned(self, spec.address):
                return False
            if not dry:
                self._wait(spec.name, spec.address)
            return True
        if dry:
            return True
        for volume in spec.volumes:
            volumes.mount(self, spec.name, volume)
        if found and not hosts.start(self, found.container):
            hosts.remove(self, spec.name)
            found = None
        if not found:
            hosts.create(self, spec)
            container = hosts.container_of(self, spec.name)
            if not hosts.start(self, container):
                podman("start", container)
        self._wait(spec.name, spec.address)
        return True

    def _wait(self, name: str, address: str) -> None:
        network.keep_gateway(self)
        root = Path(podman("mount", hosts.container_of(self, name)).strip())
        ssh.wait(self, name, address, root)

    def ssh(self, address: str, *command: str) -> str:
        """Return what a command printed on a host."""
        return ssh.run_on(self, address, *command)

    def down(self, name: str, *, keep_volumes: bool = False, dry: bool = False) -> bool:
        """Remove a host, and its volumes unless told to keep them; return whether there was anything."""
        found = hosts.find(self, name)
        if dry:
            return bool(found)
        if found:
            hosts.remove(self, name)
            ssh.pin(self, found.address, None)
        existing = volumes.existing(self, name)
        for volume in existing:
            volumes.unmount(self, name, volume)
        if existing and not keep_volumes:
            volumes.remove(self, name)
        return bool(found or (existing and not keep_volumes))

    def stop(self) -> None:
        """Shut all hosts down and free their loop devices; everything is kept for the next `up`."""
        stopped = self.hosts()
        with ThreadPoolExecutor(8) as pool:
            list(pool.map(lambda host: podman("stop", host.container), stopped))
        for host in stopped:
            for volume in volumes.existing(self, host.name):
                volumes.unmount(self, host.name, volume)

    def destroy(self) -> None:
        """Remove the lab's hosts, network, volumes and state, and nothing else."""
        if not self.state.exists():
            return
        names = {host.name for host in self.hosts()} | volumes.hosts(self)
        with ThreadPoolExecutor(8) as pool:
            list(pool.map(self.down, sorted(names)))
        network.remove(self)
        cgroups.remove(self)
        run("rm", "-rf", str(self.state))

    def commit(self, name: str, image: str) -> None:
        """Create the golden image from a host that was cleaned for it.

        The host is used up.
        """
        hosts.commit(self.host(name).container, image)
        self.down(name)
        images.use(self, image)
        images.forget_old(images.GOLDEN)

    def _running(self, *names: str) -> list[Host]:
        found = hosts.named(self, list(dict.fromkeys(names)))
        if dead := [host.name for host in found if not host.running]:
            raise LabError(f"{', '.join(dead)} is not running.")
        return found

    def power_cut(self, *names: str) -> float:
        """Cut the power of hosts: first all their links, so that no host gets a last packet, then their processes.

        Their volumes lose what is not yet on their disks. Their root disks lose nothing.
        Returns the time of the cut by the monotonic clock.
        """
        found = self._running(*names)
        cut = run(*URGENT, "sh", "-ec", LINKS_DOWN, "sh", *(str(host.pid) for host in found))

        def kill(host: Host) -> None:
            wrapper = [*URGENT, *volumes.losing_unsaved(self, host.name, host.pid)]
            podman("kill", "--signal", "KILL", host.container, wrapper=wrapper)
            ssh.hang_up(self, host.address)

        with ThreadPoolExecutor(len(found)) as pool:
            list(pool.map(kill, found))
        return float(cut) - time.time() + time.monotonic()

    def cut_off(self, name: str) -> None:
        """Drop all packets of a host, as a broken switch does. Its link stays up."""
        self._set_port(name, "disabled")

    def reconnect(self, name: str) -> None:
        """Let the packets of a host pass again."""
        self._set_port(name, "forwarding")

    def _set_port(self, name: str, state: str) -> None:
        inside = ("nsenter", "--target", str(self._running(name)[0].pid), "--net")
        (link,) = json.loads(run(*URGENT, *inside, "ip", "-json", "link", "show", "eth0"))
        run(*URGENT, "bridge", "link", "set", "dev", socket.if_indextoname(link["link_index"]), "state", state)

    def power_on(self, name: str, *, wait: bool = True) -> None:
        """Start a host after a power cut, with the same disks."""
        host = self.host(name)
        if host.running:
            raise LabError(f"{name} is already running.")
        for volume in volumes.existing(self, name):
            volumes.mount(self, name, volume)
        if not hosts.start(self, host.container):
            podman("start", host.container)
        if wait:
            self._wait(name, host.address)
