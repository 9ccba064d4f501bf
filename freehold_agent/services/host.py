"""The services of one host, and the units of their replicas."""

from __future__ import annotations

import fcntl
import glob
import json
import os
import shutil
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from .. import disks
from ..processes import FailedError, run, succeeds
from ..waiting import retried
from . import start_check, stopped
from .exits import last_words

QUADLETS = "/etc/containers/systemd/freehold"
HOME = "/etc/freehold/services"
UNITS = "/etc/systemd/system"
PROGRAMS = "/usr/local/lib/freehold/replicas"
VOLUMES, VOLUME_SETTINGS = "/var/lib/freehold-volumes", "/etc/freehold/volumes"
NETWORKS = "/etc/containers/networks"
# A process that starts or stops replicas of a service holds its lock: a playbook, replicas.py or releases.py.
LOCK = "/run/freehold-replicas.{}.lock"
LOCK_SECONDS = 120
# The record of replicas, as this host last read it.
REMEMBERED = "/var/lib/freehold/replicas.json"
# Has a file for each singleton whose lock this host has. Without it, systemd does not start the replica.
LOCKS = Path("/run/freehold-singletons")
# Has a file for each singleton that systemd does not start again after a short run (the role's file end-back-off).
SINGLE_STARTS = Path("/run/freehold-single-starts")
SINGLETONS = "freehold-singletons.service"
# A worker without a health check is ready when it has run for this long.
STEADY_SECONDS = 5
# The number of a replica is one digit of its address.
MAX_REPLICAS = 9


def remembered_spread() -> dict[str, Any]:
    """Return the result of Record.spread when this host last read it; without entries if it never did."""
    known: dict[str, Any] = {"replicas": {}, "away": [], "stopped": []}
    # A power cut can leave the file empty.
    with suppress(FileNotFoundError, ValueError), open(REMEMBERED, encoding="utf-8") as file:
        known |= json.load(file)
    return known


def open_volumes() -> list[str]:
    """Return the volumes that services of this host may use. A copy that an operator has made there is none."""
    return sorted(one.stem for one in Path(VOLUME_SETTINGS).glob("*.json") if Path(VOLUMES, one.stem, "open").exists())


def replica_cgroups(name: str) -> dict[int, str]:
    """Return the folder of each replica of a service that has processes. This costs much less than asking systemd."""
    # systemd puts the instances of a template into a slice with its name.
    folders = glob.glob(f"/sys/fs/cgroup/system.slice/system-svc*.slice/svc-{name}@[1-9].service")
    return {int(folder.rpartition("@")[2].removesuffix(".service")): folder for folder in folders}


@contextmanager
def alone(name: str, seconds: float = LOCK_SECONDS) -> Iterator[None]:
    """Hold the lock for changing a service's replicas; raise FailedError if another process keeps it for too long."""
    with open(LOCK.format(name), "w", encoding="ascii") as file:
        try:
            retried(lambda: fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB), seconds, despite=BlockingIOError)
        except BlockingIOError:
            raise FailedError(
                f"another process has been changing its replicas for more than {seconds:.0f} s: {file.name} is locked"
            ) from None
        yield


def is_changing(name: str) -> bool:
    """Return whether a process has that lock."""
    try:
        with open(LOCK.format(name), encoding="ascii") as file:
            fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
    except OSError as error:
        return isinstance(error, BlockingIOError)
    return False


@dataclass(frozen=True)
class Service:
    """The data that a host needs to run a service."""

    name: str
    kind: str
    network: str
    replicas: int
    port: int
    health: str
    drain_seconds: int
    image: str
    pre_deploy: bool
    # Its one replica is then the runner, a program on the host.
    is_task: bool = False
    # How long a replica may take to become ready, if that differs from the platform's time.
    start_seconds: int | None = None
    is_singleton: bool = False
    is_called: bool = False
    # With `confinement: standard`, its health check is like `curl --fail localhost`.
    is_standard: bool = False

    @property
    def is_web(self) -> bool:
        """Whether the host proxy sends requests to it."""
        return self.kind == "web"

    @property
    def is_proxied(self) -> bool:
        """Whether the host proxy sends requests or calls to it."""
        return self.is_web or self.is_called

    @property
    def has_lock(self) -> bool:
        """Whether it is a singleton that runs on this host."""
        return self.is_singleton and (LOCKS / self.name).exists()

    @property
    def needs_lock(self) -> bool:
        """Whether the unit that this host has for it is that of a singleton."""
        try:
            unit = Path(QUADLETS, f"svc-{self.name}@.container").read_text(encoding="utf-8")
        except FileNotFoundError:
            return False
        return f"ConditionPathExists={LOCKS / self.name}" in unit.splitlines()

    @property
    def standby(self) -> Path:
        """The file that lets this host take the lock of a singleton. It names the image that the host keeps for it."""
        return Path(HOME, self.name, "standby")

    @property
    def backend(self) -> str:
        """Name of its backend in the host proxy."""
        return f"service-{self.name}"

    @property
    def one_off(self) -> str:
        """Unit of its one-off container."""
        return f"svc-{self.name}-pre-deploy.service"

    def unit(self, replica: int) -> str:
        """Return the unit of a replica."""
        return f"svc-{self.name}@{replica}.service"

    def address(self, replica: int) -> str:
        """Return the address of a replica."""
        network = f"127.1.{self.network.rpartition('.')[2]}" if self.is_task else self.network
        return f"{network}.{10 + replica}"

    def cgroups(self) -> dict[int, str]:
        """Return the folder of each replica that has processes."""
        return replica_cgroups(self.name)

    def needs_changed_at(self) -> float:
        """Return when the one-off container got new needs, such as a database; 0 if it has none."""
        path = f"{HOME}/{self.name}/needs-pre-deploy.env"
        return os.stat(path).st_mtime if os.path.exists(path) else 0

    def changed_at(self) -> float:
        """Return when the files that a replica uses were last written."""
        files = [
            f"{QUADLETS}/svc-{self.name}.network",
            f"{QUADLETS}/svc-{self.name}@.container",
            f"{HOME}/{self.name}/files.json",
            f"{HOME}/{self.name}/{start_check.FILE}",
            *glob.glob(f"{HOME}/{self.name}/*.env"),
            *glob.glob(f"{HOME}/{self.name}/secrets*/*"),
        ]
        if self.is_task:
            files += [f"{UNITS}/svc-{self.name}@.service", f"{PROGRAMS}/task_runner.py"]
            files += [f"{HOME}/{self.name}/{name}.json" for name in ("task", "user")]
        return max((os.stat(path).st_mtime for path in files if os.path.exists(path)), default=0)


class Units:
    """The systemd units of the replicas, and Podman's images."""

    def _replicas(self) -> list[dict[str, str]]:
        out = run("systemctl", "show", "--property=Id,ActiveState,InactiveExitTimestampMonotonic", "svc-*@*.service")
        return [dict(line.split("=", 1) for line in block.splitlines()) for block in out.split("\n\n") if block]

    def started(self) -> dict[str, float]:
        """Return when each active unit of a replica was started."""
        booted = time.time() - time.monotonic()
        return {
            unit["Id"]: booted + int(unit["InactiveExitTimestampMonotonic"]) / 1e6
            for unit in self._replicas()
            if unit["ActiveState"] == "active"
        }

    def running_seconds(self, unit: str) -> float:
        """Return for how long the container of a unit has run without a restart; 0 if it does not run."""
        out = run("systemctl", "show", "--property=ActiveState,ActiveEnterTimestampMonotonic", unit, check=False)
        shown = dict(line.split("=", 1) for line in out.splitlines())
        if shown.get("ActiveState") != "active":
            return 0
        return time.monotonic() - int(shown["ActiveEnterTimestampMonotonic"]) / 1e6

    def exits(self, unit: str) -> int:
        """Return how often systemd has started a unit again since its last run that lasted."""
        return int(run("systemctl", "show", "--property=NRestarts", "--value", unit, check=False) or 0)

    def hurry(self, unit: str) -> None:
        """Let a replica that keeps ending start again at once, and with short pauses."""
        self._forget_exits(unit)
        run("systemctl", "start", "--no-block", unit, check=False)

    def _forget_exits(self, *units: str) -> None:
        self.reset(*units)
        for unit in units:
            (SINGLE_STARTS / unit.removeprefix("svc-").partition("@")[0]).unlink(missing_ok=True)

    def alive(self) -> list[str]:
        """Return the units of replicas that run or that systemd will start again."""
        return [unit["Id"] for unit in self._replicas() if unit["ActiveState"] not in {"inactive", "failed"}]

    def alive_of(self, service: Service) -> list[int]:
        """Return which replicas of a service run, or will be started again."""
        prefix, suffix = service.unit(0).rsplit("0", 1)
        return [
            int(unit.removeprefix(prefix).removesuffix(suffix))
            for unit in self.alive()
            if unit.startswith(prefix) and unit.endswith(suffix)
        ]

    def known(self) -> set[str]:
        """Return the names of services that have a network or files on this host."""
        networks = {Path(path).stem.removeprefix("svc-") for path in glob.glob(f"{NETWORKS}/svc-*.json")}
        return networks | {Path(path).name for path in glob.glob(f"{HOME}/*/")}

    @staticmethod
    def has_moved(service: Service) -> bool:
        """Return whether this host has the service with another number, or it changes to or from a task."""
        unit = f"svc-{service.name}@"
        if os.path.exists(f"{QUADLETS}/{unit}.container" if service.is_task else f"{UNITS}/{unit}.service"):
            return True
        file = Path(NETWORKS, f"svc-{service.name}.json")
        return file.exists() and json.loads(file.read_bytes())["subnets"][0]["subnet"] != f"{service.network}.0/24"

    def forget(self, name: str) -> None:
        """Remove the units, the network, the settings and the secrets of a service that no longer runs.

        The units must go because replicas.py still has the service in its configuration, and would start it again.
        """
        run("systemctl", "stop", f"svc-{name}-network.service", check=False)
        units = [f"svc-{name}.network", f"svc-{name}-pre-deploy.container"]
        for unit in units + glob.glob(f"svc-{name}@*.container", root_dir=QUADLETS):
            Path(QUADLETS, unit).unlink(missing_ok=True)
        for unit in (f"multi-user.target.wants/svc-{name}@1.service", f"svc-{name}@.service"):
            Path(UNITS, unit).unlink(missing_ok=True)
        run("systemctl", "daemon-reload", check=False)
        self.reset(f"svc-{name}@*.service", f"svc-{name}-pre-deploy.service")
        if os.path.exists(f"{NETWORKS}/svc-{name}.json"):
            run("podman", "network", "rm", "--force", f"svc-{name}")
        self.stand_down(name)
        stopped.allow(name)
        if os.path.exists(f"{HOME}/{name}"):
            shutil.rmtree(f"{HOME}/{name}")

    def stand_by(self, service: Service) -> None:
        """Let this host run a singleton when its turn comes. A container that never starts keeps the image here."""
        options = ("--replace", f"--name={service.name}.standby", "--network=none", "--image-volume=ignore")
        run("podman", "create", *options, service.image, "standby")
        service.standby.write_text(service.image, encoding="utf-8")
        self.start(SINGLETONS)

    def stand_down(self, name: str) -> None:
        """Undo `stand_by`."""
        if (file := Path(HOME, name, "standby")).exists():
            run("podman", "rm", "--ignore", "--volumes", f"{name}.standby")
            file.unlink()

    def start(self, *units: str) -> None:
        """Start units in parallel, and return when all run or one has failed."""
        self._forget_exits(*units)
        began = time.monotonic()
        if not succeeds("systemctl", "start", *units):
            said = (last_words(unit, time.monotonic() - began) for unit in units)
            raise FailedError("\n".join([f"{', '.join(units)} failed.", *dict.fromkeys(said)]))

    def start_replicas(self, service: Service, replicas: list[int]) -> None:
        """Start replicas again. Each has a new MAC address, and the kernel would use the last one for up to 45 s."""
        self.start(*map(service.unit, replicas))
        for replica in replicas:
            run("ip", "neighbour", "flush", "to", service.address(replica), check=False)

    def stop(self, *units: str) -> None:
        """Stop units. Each container gets its time to finish."""
        run("systemctl", "stop", *units)

    def kill(self, unit: str) -> None:
        """Kill the processes of a unit. systemd treats that as a crash."""
        run("systemctl", "kill", "--signal=KILL", unit)

    def reset(self, *units: str) -> None:
        """Reset the failed state of units, for example after a container was killed because it stopped too slowly."""
        run("systemctl", "reset-failed", *units, check=False)

    def journal(self, *units: str) -> str:
        """Return the last log lines of units."""
        selection = [f"--unit={unit}" for unit in units]
        return run("journalctl", "--no-pager", "--output=cat", "--lines=20", *selection, check=False)

    def has_image(self, image: str) -> bool:
        """Return whether this host already has an image."""
        return succeeds("podman", "image", "exists", image)

    def pull(self, image: str) -> None:
        """Pull an image at the lowest priority, since replicas answer requests at the same time."""
        try:
            disks.pull(image)
        except FailedError as error:
            is_lacking = "manifest unknown" in str(error) or "name unknown" in str(error)
            advice = " No registry has it. If it is from a Compose file, run `freehold deploy` in that file's folder."
            raise FailedError(f"{image} was not pulled: {error}{advice * is_lacking}") from None
