"""Run one command in a new container of a service, as a transient unit with the limits of a replica."""

from __future__ import annotations

import fcntl
import glob
import json
import shutil
import subprocess
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass, replace
from pathlib import Path

from ..processes import FailedError, run
from ..services.host import HOME
from ..services.limits import unit_limits

FOLDER = Path("/run/freehold-jobs")
PUBLIC_AUTHORITIES = Path("/etc/ssl/certs/ca-certificates.crt")
# The last numbers of their addresses. Replicas have 11 to 19.
SLOTS = range(21, 85)
# The job of the containers that a task's runner starts. No schedule can have this name.
ON_EVENT = "on_event"


@dataclass(frozen=True)
class Container:
    """The file that the role writes for a service, once with the credentials of its `user` and once of its `owner`."""

    service: str
    image: str
    options: list[str]
    words: list[str]
    network: str
    secrets: str
    bundle: str
    memory_mb: int
    cpus: float
    drain_seconds: int
    registry: str
    is_task: bool = False
    confinement: str = "strict"

    @classmethod
    def of(cls, service: str, login: str, registry: str) -> Container:
        """Return the container with the image that the service runs now."""
        return cls(**json.loads(Path(HOME, service, f"{login}.json").read_bytes()), registry=registry)

    def frozen(self, folder: Path) -> Container:
        """Return one that keeps its environment variables, like a replica. Only root may open the folder."""
        prefix = "--env-file="
        copies = {
            one: f"{prefix}{shutil.copy(one.removeprefix(prefix), folder)}"
            for one in self.options
            if one.startswith(prefix)
        }
        return replace(self, options=[copies.get(one, one) for one in self.options])

    @contextmanager
    def _slot(self) -> Iterator[int]:
        FOLDER.mkdir(exist_ok=True)
        for slot in SLOTS:
            with (FOLDER / f"{self.service}.{slot}.lock").open("wb") as lock:
                try:
                    fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
                except BlockingIOError:
                    continue
                # A unit outlives a program that was killed.
                if not glob.glob(f"/run/systemd/transient/svc-{self.service}.*.{slot}.service"):
                    yield slot
                    return
        raise FailedError(f"{self.service} already runs {len(SLOTS)} commands on this host.")

    def _trust(self, slot: int) -> list[str]:
        if not self.bundle:
            return []
        file = FOLDER / f"{self.service}.{slot}.crt"
        file.write_bytes(b"".join(one.read_bytes() for one in (PUBLIC_AUTHORITIES, *Path(self.secrets).glob("*.crt"))))
        return [f"--volume={file}:{self.bundle}:ro"]

    @contextmanager
    def running(
        self,
        job: str,
        command: Sequence[str],
        systemd: Sequence[str],
        podman: Sequence[str] = (),
        *,
        stdin: int | None = None,
        stdout: int | None = None,
    ) -> Iterator[subprocess.Popen[bytes]]:
        """Yield a process that ends with the command's status. The container stops with the block.

        `systemd` and `podman` are further options of systemd-run and podman run.
        """
        with self._slot() as slot:
            name = f"{self.service}.{job}.{slot}"
            unit, remove = f"svc-{name}.service", f"-/usr/bin/podman rm --force --ignore --volumes {name}"
            properties = {
                "Description": f"Command {job} of {self.service}",
                "Requires": f"svc-{self.service}-network.service",
                "After": f"svc-{self.service}-network.service",
                "Delegate": "yes",
                "KillMode": "mixed",
                **unit_limits(self.memory_mb, self.cpus, self.confinement),
                "TimeoutStopSec": self.drain_seconds + 10,
                "ExecStop": remove,
                "ExecStopPost": remove,
            }
            start = [
                *("systemd-run", "--quiet", "--wait", "--collect", "--expand-environment=no", f"--unit={unit}"),
                *(f"--property={key}={value}" for key, value in properties.items()),
                *systemd,
                *("/usr/bin/podman", "run", "--quiet", "--rm", "--replace", "--cgroups=split", "--log-driver=none"),
                *(f"--name={name}", f"--ip={self.network}.{slot}", *self.options, *self._trust(slot), *podman),
                *(f"{self.registry}/{self.image}", *self.words, *command),
            ]
            with subprocess.Popen(start, stdin=stdin, stdout=stdout) as process:
                try:
                    yield process
                finally:
                    _stop(process, unit)


def _stop(process: subprocess.Popen[bytes], unit: str) -> None:
    """Stop the unit of a systemd-run, which may not have created it yet, or may have been killed."""
    if process.stdout:
        process.stdout.close()  # Podman does not end while its output waits
    while process.poll() != 0:
        had_ended = process.returncode is not None
        # This fails if there is no such unit.
        run("systemctl", "stop", unit, check=False)
        if had_ended:
            return
        with suppress(subprocess.TimeoutExpired):
            process.wait(1)
