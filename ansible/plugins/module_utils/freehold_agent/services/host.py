"""Start, stop and check the replicas of services on one host, through systemd and the host proxy."""

from __future__ import annotations

import fcntl
import glob
import http.client
import json
import os
import re
import shutil
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ..haproxy import Haproxy
from ..processes import FailedError, run, succeeds
from ..waiting import retried, wait_while
from . import stopped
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
SINGLETONS = "freehold-singletons.service"
HEALTH_TIMEOUT_SECONDS = 5
# Before a replica stops, open calls get this long. The proxy cannot tell them from idle connections, which stay open.
CALL_SECONDS = 2
# A worker without a health check is ready when it has run for this long.
STEADY_SECONDS = 5
MAX_EXITS = 3
# The number of a replica is one digit of its address.
MAX_REPLICAS = 9
# Bits of `srv_admin_state` in HAProxy's answer to `show servers state` (its management guide, section 9.3).
FORCED_MAINT, FORCED_DRAIN = 0x01, 0x08
PASSED = ("L4OK", "L7OK")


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
        """Return how often systemd has started a unit again."""
        return int(run("systemctl", "show", "--property=NRestarts", "--value", unit, check=False) or 0)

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
        self.reset(*units)
        began = time.monotonic()
        if not succeeds("systemctl", "start", *units):
            said = (last_words(unit, time.monotonic() - began) for unit in units)
            raise FailedError("\n".join([f"{', '.join(units)} failed.", *dict.fromkeys(said)]))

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
            run("nice", "-n", "19", "podman", "pull", "--quiet", image)
        except FailedError as error:
            is_lacking = "manifest unknown" in str(error) or "name unknown" in str(error)
            advice = " No registry has it. If it is from a Compose file, run `freehold deploy` in that file's folder."
            raise FailedError(f"{image} was not pulled: {error}{advice * is_lacking}") from None


class HostProxy(Haproxy):
    """The HAProxy through which this host's replicas get their requests."""

    name = "the host proxy"

    def servers(self, service: Service) -> dict[int, dict[str, str]]:
        """Return the statistics of a service's replicas."""
        return {
            int(row["svname"][1:]): row
            for row in self.statistics(f"{service.backend} 4 -1")
            if row["pxname"] == service.backend and row["svname"].startswith("r")
        }

    def serving(self, service: Service) -> bool:
        """Return whether a replica has passed its check, and gets requests."""
        servers = self.servers(service).values()
        return any(row["status"].startswith("UP") and row["check_status"].startswith(PASSED) for row in servers)

    def held(self, service: Service) -> list[int]:
        """Return the replicas that a command has drained or put into maintenance, even if they are down.

        The status of a replica that is down does not show it.
        """
        lines = self.ask(f"show servers state {service.backend}").splitlines()
        names = next(line for line in lines if line.startswith("# ")).removeprefix("# ").split()
        rows = [
            dict(zip(names, line.split(), strict=False)) for line in lines if line.split()[1:2] == [service.backend]
        ]
        return [int(row["srv_name"][1:]) for row in rows if int(row["srv_admin_state"]) & (FORCED_MAINT | FORCED_DRAIN)]

    def announce(self, service: Service) -> None:
        """Let the edges see, at their next check, that this host will be drained."""
        self.tell(f"add map virt@draining {service.name} 1")

    def withdraw(self, service: Service) -> None:
        """Let the edges see, at their next check, that this host takes requests again."""
        if self.is_announced(service):
            self.tell(f"del map virt@draining {service.name}")

    def drain(self, service: Service, replica: int) -> None:
        """Send no more requests to a replica."""
        self.tell(f"set server {service.backend}/r{replica} state drain")

    def undrain(self, service: Service, replica: int) -> None:
        """Send requests to a replica as soon as it is healthy."""
        self.tell(f"set server {service.backend}/r{replica} state ready")

    def is_announced(self, service: Service) -> bool:
        """Return whether this host announces that it is being drained."""
        return service.name in self.keys("virt@draining")

    def wait_idle(self, service: Service, replicas: list[int], seconds: float) -> None:
        """Return when the replicas have no more requests and calls, or after the given time."""
        servers = [f"r{replica}" for replica in replicas]

        def busy(backends: str) -> bool:
            rows = (row for row in self.statistics("-1 4 -1") if re.fullmatch(backends, row["pxname"]))
            return any(int(row["scur"]) for row in rows if row["svname"] in servers)

        wait_while(lambda: busy(rf"replicas\.{service.name}"), min(seconds, CALL_SECONDS))
        wait_while(lambda: busy(rf"{service.backend}(\..*)?"), seconds)


def stop_after_last_request(units: Units, proxy: HostProxy, services: list[Service], surplus: list[str]) -> None:
    """Stop units of replicas. Replicas of the given services first finish their requests."""
    for service in services:
        if service.is_proxied:
            replicas = [replica for replica in proxy.servers(service) if service.unit(replica) in surplus]
            for replica in replicas:
                proxy.drain(service, replica)
            proxy.wait_idle(service, replicas, service.drain_seconds)
    units.stop(*surplus)
    units.reset(*surplus)


@dataclass(frozen=True)
class Difference:
    """The replicas that a service lacks on a host, and those that it has too many."""

    missing: list[int]
    surplus: list[str]

    def __bool__(self) -> bool:
        return bool(self.missing or self.surplus)


def difference(units: Units, service: Service) -> Difference:
    """Return how the replicas of a service on this host differ from the wanted ones."""
    alive = units.alive_of(service)
    return Difference(
        missing=[replica for replica in range(1, service.replicas + 1) if replica not in alive],
        surplus=[service.unit(replica) for replica in alive if replica > service.replicas],
    )


def settle(units: Units, proxy: HostProxy, service: Service, what: Difference, ready_seconds: float) -> None:
    """Start missing replicas and wait until they are ready; stop surplus ones after their last request."""
    if what.missing:
        units.start(*map(service.unit, what.missing))
        for replica in what.missing:
            if service.is_proxied:
                # It may still be drained since it was last stopped.
                proxy.undrain(service, replica)
            wait_ready(units, proxy, service, replica, ready_seconds)
    if what.surplus:
        stop_after_last_request(units, proxy, [service], what.surplus)


def ask_health(service: Service, replica: int) -> tuple[int, str]:
    """Return status and text of a replica's health check; raise OSError or HTTPException if it does not answer."""
    address = service.address(replica)
    with closing(http.client.HTTPConnection(address, service.port, timeout=HEALTH_TIMEOUT_SECONDS)) as line:
        line.connect()
        if not service.health:
            return http.client.OK, ""
        host = f"localhost:{service.port}" if service.is_standard else service.name
        line.request("GET", service.health, headers={"Host": host})
        answer = line.getresponse()
        return answer.status, answer.read(500).decode(errors="replace").strip()


def is_ready(service: Service, replica: int) -> str:
    """Return why a replica is not ready; empty if it is."""
    try:
        status, body = ask_health(service, replica)
    except (OSError, http.client.HTTPException) as error:
        return f"{service.address(replica)}:{service.port}{service.health}: {error}"
    is_no_error = http.client.OK <= status < http.client.BAD_REQUEST
    return (
        ""
        if status == http.client.OK or (service.is_standard and is_no_error)
        else f"{service.health} answers {status} {body}"
    )


def _problem(units: Units, proxy: HostProxy, service: Service, replica: int) -> str:
    if not (service.health or service.is_web):
        is_steady = units.running_seconds(service.unit(replica)) >= STEADY_SECONDS
        return "" if is_steady else f"it does not keep running for {STEADY_SECONDS} s"
    if (problem := is_ready(service, replica)) or not service.is_web:
        return problem
    if (server := proxy.servers(service).get(replica)) is None:
        raise FailedError(f"the host proxy has no server for replica {replica} of {service.name}")
    if server["status"].startswith(("UP", "DRAIN")) and server["check_status"].startswith(PASSED):
        return ""
    return f"the host proxy sees replica {replica} as {server['status']} ({server['check_status']})"


def wait_ready(
    units: Units, proxy: HostProxy, service: Service, replica: int, seconds: float, *, max_exits: int = 0
) -> None:
    """Wait until a replica is ready and, for a web service, healthy in the host proxy; else raise FailedError.

    With `max_exits`, a replica that exits so often fails at once.
    """
    seconds, unit, began = service.start_seconds or seconds, service.unit(replica), time.monotonic()
    image, before = f"Its image is {service.image}\n" if service.image else "", max_exits and units.exits(unit)

    def problem() -> str:
        found = _problem(units, proxy, service, replica)
        if found and max_exits and units.exits(unit) >= before + max_exits:
            how = "exits at each start" if max_exits > 1 else "has exited at its start"
            raise FailedError(f"{unit} {how}. {image}{last_words(unit, time.monotonic() - began)}")
        return found

    if left := wait_while(problem, seconds):
        raise FailedError(f"{unit} is not ready after {seconds} s: {left}\n{image}{units.journal(unit)}")
