#!/usr/bin/python3
"""Create, back up, move and restore the volumes of services on this host (docs/deploy/files.md).

volumes.py open NAME [force]    make the folder current: from the last backup if another host has had the volume
volumes.py close NAME [moves]   stop its containers; with `moves`, back it up for its next host
volumes.py back-up [due|stop]   back up all open volumes: only those whose time has come, or after a stop
volumes.py restore NAME TIME    replace the files by the last backup up to a time in seconds since 1970
volumes.py show NAME            print its size and the times of its backups as JSON
volumes.py thaw                 let containers go on that an interrupted backup has paused
"""

from __future__ import annotations

import fcntl
import json
import os
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import Any

from .. import disks, files
from ..processes import FailedError, exit_on, run, succeeds
from ..services.host import VOLUME_SETTINGS, VOLUMES, open_volumes
from .bucket import Bucket, Snapshot

METRICS = Path("/var/lib/prometheus/node-exporter/volumes.prom")
TIMER = "freehold-volumes.timer"
MAX_PAUSE_SECONDS, DAY_SECONDS = 60, 86400
# The databases may have the same disk. By default, RabbitMQ accepts no messages below half of this.
SPARE_MB = 1024


class ReplacedError(FailedError):
    """The bucket has backups of a folder that has replaced this host's."""


def _changed_at(file: Path) -> float:
    return file.stat().st_mtime if file.exists() else 0


class Volume:
    """The files are in `open/data`, which containers mount, or else in `closed/data`. `copy` names their backups."""

    def __init__(self, name: str) -> None:
        self.name, self.home = name, Path(VOLUMES, name)
        self._opened, self._closed, self._incoming = self.home / "open", self.home / "closed", self.home / "incoming"
        if not (file := Path(VOLUME_SETTINGS, f"{name}.json")).exists():
            raise FailedError(f"This host does not have the volume {name} yet. Run `freehold converge` first.")
        self.settings: dict[str, Any] = json.loads(file.read_bytes())
        self.bucket = Bucket(self.settings, self.home / "protected")
        self._replicas = [f"svc-{service}@*.service" for service in self.settings["services"]]
        self._commands = [f"svc-{service}.*.*.service" for service in self.settings["services"]]

    @property
    def is_open(self) -> bool:
        """Return whether containers can start."""
        return self._opened.exists()

    @property
    def data(self) -> Path:
        """Return the folder with the files."""
        return (self._opened if self.is_open else self._closed) / "data"

    @property
    def copy(self) -> str:
        """Return the name of this host's folder; empty if it has none."""
        file = self.home / "copy"
        return file.read_text("utf-8") if file.exists() and self.data.exists() else ""

    @contextmanager
    def locked(self) -> Iterator[None]:
        """Wait until no other process of this host works on the volume. At the end, delete an unused download."""
        # Containers can create files that run as root.
        Path(VOLUMES).mkdir(0o700, exist_ok=True)
        Path(VOLUMES).chmod(0o700)  # it exists already if a disk is mounted there
        self.home.mkdir(exist_ok=True)
        with (self.home / "lock").open("wb") as file:
            fcntl.flock(file, fcntl.LOCK_EX)
            try:
                yield
            finally:
                self._delete_incoming()

    def _delete_incoming(self) -> None:
        if self._incoming.exists():
            shutil.rmtree(self._incoming)

    def is_current(self, snapshots: list[Snapshot]) -> bool:
        """Return whether this host has a folder, and no other has replaced it."""
        return bool(self.copy) and all(one.copy <= self.copy for one in snapshots)

    def check_current(self) -> list[Snapshot]:
        """Return the backups. Raise ReplacedError, and close the volume, if another folder has replaced this host's."""
        if not self.is_current(snapshots := self.bucket.snapshots()):
            self.close()
            host = snapshots[-1].host if snapshots else "no host"
            raise ReplacedError(f"{host} has the current files of the volume {self.name}. Run `freehold converge`.")
        return snapshots

    def freeze(self, state: bool) -> None:
        """Pause the containers or let them go on. Unlike `systemctl freeze`, this lets a stop wait instead of fail."""
        shown = run("systemctl", "show", "-P", "ControlGroup", *self._replicas, *self._commands)
        for group in (one for one in shown.split() if "/svc-" in one):
            with suppress(FileNotFoundError):  # it has just ended
                Path(f"/sys/fs/cgroup{group}/cgroup.freeze").write_text(f"{state:d}", "ascii")

    def open(self) -> None:
        """Let containers start."""
        if not self.is_open:
            self._closed.rename(self._opened)
        os.sync()

    def stop(self) -> list[str]:
        """Stop the containers, and return the units of the replicas."""
        listed = json.loads(run("systemctl", "list-units", "--output=json", *self._replicas))
        run("systemctl", "stop", *self._replicas, *self._commands)
        run("systemctl", "reset-failed", *self._replicas)  # a container that stops too slowly is killed
        return [one["unit"] for one in listed if one["active"] != "failed"]

    def close(self) -> list[str]:
        """Stop the containers so that none can start, and return the units of the replicas."""
        if self.is_open:
            self._opened.rename(self._closed)
        replicas = self.stop()
        run("sync", str(self.home))  # or a power cut would open it again
        return replicas

    def has_changed(self) -> bool:
        """Return whether a file has changed since `began` was touched."""
        # find fails if a folder is deleted while it searches, which is a change too.
        command = ["find", str(self.data), "-cnewer", str(self.home / "began"), "-print", "-quit"]
        found = subprocess.run(command, capture_output=True, check=False)
        return bool(found.returncode or found.stdout)

    def back_up(self, *, is_last: bool = False) -> None:
        """Add a backup of all files at one moment."""
        for error in Backup([self]).make(is_last=is_last).values():
            raise error

    def _check_room(self, snapshot: Snapshot) -> None:
        needed, free = self.bucket.least_bytes(snapshot) // 2**20, shutil.disk_usage(self.home).free // 2**20
        if needed + SPARE_MB > free:
            raise FailedError(
                f"The volume {self.name} needs {needed} MB, and {SPARE_MB} MB must stay free. {VOLUMES} on "
                f"{self.settings['host']} has only {free} MB left. Make room there, and run the command again."
            )

    def incoming(self, snapshot: Snapshot | None) -> Path:
        """Return a new folder with the files of a backup, or else with those that the image has there."""
        self._delete_incoming()
        (folder := self._incoming / self.data.name).mkdir(parents=True)
        if snapshot:
            self._check_room(snapshot)
            self.bucket.fetch(snapshot, folder.parent)
            return folder
        folder.chmod(0o777)  # unless the image has the folder, with an owner and a mode
        image = f"{self.settings['registry']}/{self.settings['image']}"
        if not succeeds("podman", "image", "exists", image):
            disks.pull(image)
        root = Path(run("podman", "image", "mount", image))
        try:
            source = Path(f"{root}{self.settings['folder']}").resolve()
            if source.is_relative_to(root) and source.is_dir():
                run("cp", "--archive", f"{source}/.", str(folder))
        finally:
            run("podman", "image", "unmount", image)
        return folder

    def replace_by(self, folder: Path, snapshots: list[Snapshot]) -> str:
        """Make a folder the closed volume, and return where the earlier files are, if there were any."""
        last = max([self.copy, *(one.copy for one in snapshots)]).partition("-")[0]
        copy, aside = f"{int(last or 0) + 1:06d}-{self.settings['host']}", ""
        self.bucket.claim()
        if snapshots:
            self.bucket.repair()
        if not (draft := self.bucket.draft(folder)):
            raise FailedError(f"{folder} has a file that cannot be read.")
        # From here on, other hosts know that their folders are outdated. After an interruption, so does this one.
        self.bucket.confirm(draft, copy)
        if self.data.exists():
            aside = str(self.data.rename(self.home / time.strftime("before-%Y%m%dT%H%M%SZ", time.gmtime())))
        folder.parent.rename(self._closed)
        os.sync()
        (self.home / "copy").write_text(copy, "utf-8")
        for done in ("backed-up", "checked"):
            (self.home / done).touch()
        return aside


class Backup:
    """A backup of several volumes at one moment. If one of them fails, the others still get theirs."""

    def __init__(self, volumes: Sequence[Volume]) -> None:
        self._volumes = volumes
        self._errors: dict[Volume, FailedError] = {}
        self._drafts: dict[Volume, str] = {}

    @property
    def _left(self) -> list[Volume]:
        return [one for one in self._volumes if one not in self._errors]

    @contextmanager
    def _trying(self, volume: Volume) -> Iterator[None]:
        try:
            yield
        except FailedError as error:
            self._errors[volume] = error

    def _draft(self, seconds: float | None = None) -> list[Volume]:
        """Upload the folders, and return those in which a file has changed since the first upload began."""
        for one in self._left:
            (one.home / "began").touch()
        time.sleep(0.05)  # the clock of files moves in steps
        for one in self._left:
            with self._trying(one):
                self._drafts[one] = one.bucket.draft(one.data, seconds)
        return [one for one in self._left if not self._drafts[one] or one.has_changed()]

    def _draft_paused(self) -> None:
        with ExitStack() as pause:
            for one in self._left:
                (one.home / "paused").touch()
                pause.callback(one.freeze, False)
                with self._trying(one):
                    one.freeze(True)
            for one in self._draft(MAX_PAUSE_SECONDS):
                self._errors[one] = FailedError(
                    f"The volume {one.name} has a file that cannot be read, or that another program changes."
                )

    def make(self, *, is_last: bool = False) -> dict[Volume, FailedError]:
        """Return the failures. Containers that keep writing are paused once, to upload their changes."""
        for one in self._volumes:
            with self._trying(one):
                one.check_current()
                one.bucket.claim()
        if self._draft():
            self._draft_paused()
        for one in self._left:
            with self._trying(one):
                one.bucket.confirm(self._drafts[one], one.copy, is_last=is_last)
                (one.home / "backed-up").touch()
        return self._errors


def _done_at(name: str) -> float:
    """Return the time of the last backup. None counts if the daily check has failed for a day."""
    backed_up, checked = (_changed_at(Path(VOLUMES, name, file)) for file in ("backed-up", "checked"))
    return min(backed_up, checked + 2 * DAY_SECONDS)


def _publish() -> None:
    """Write the metrics, and run the timer while a volume is open."""
    lines = [
        line
        for one in map(Volume, open_volumes())
        for labels in [f'{{part="volume-{one.name}",place="buckets"}}']
        for line in (
            f"freehold_backup_done_timestamp_seconds{labels} {_done_at(one.name):.0f}\n",
            f"freehold_backup_interval_seconds{labels} {int(one.settings['minutes']) * 60}\n",
        )
    ]
    files.replace(METRICS, "".join(lines), via=METRICS.with_suffix(f".{os.getpid()}"))
    if bool(lines) != succeeds("systemctl", "is-active", TIMER):
        run("systemctl", "enable" if lines else "disable", "--now", TIMER)


def _fetch(volume: Volume, snapshots: list[Snapshot], *, is_forced: bool) -> None:
    last, name = max(snapshots, default=None), volume.name
    if not last and volume.data.exists():
        raise FailedError(f"{volume.data} has no file `copy` next to it, and no backup. Move it away.")
    if last and last.host != volume.settings["host"] and not (last.is_last or is_forced):
        raise FailedError(
            f"{last.host} may have newer files than its backup of {time.asctime(time.gmtime(last.time))} UTC. Run the "
            "service there, and then move it with a converge of both hosts. If that host is dead, run site.yml with "
            "-e service_volumes_from_backup=true."
        )
    folder = volume.incoming(last)
    volume.close()
    aside = volume.replace_by(folder, snapshots)
    print(f"{'fetched' if last else 'created'} the volume {name}", aside and f"and kept {aside}")


def open_(name: str, force: str = "") -> None:
    """Print what it has changed. `force` accepts a backup after which another host may have changed files."""
    volume = Volume(name)
    # A converge does not wait for a backup.
    if not (volume.is_open and volume.is_current(volume.bucket.snapshots())):
        with volume.locked():
            if volume.is_current(snapshots := volume.bucket.snapshots()):
                volume.back_up()  # so that no backup counts as its last one any more
                print(f"opened the volume {name}")
            else:
                _fetch(volume, snapshots, is_forced=bool(force))
            volume.open()
    elif volume.bucket.migration.is_due:
        with volume.locked():
            volume.bucket.claim()
        print(f"set the password of the backups of the volume {name}")
    _publish()


def close(name: str, moves: str = "") -> None:
    """Stop using a volume. Its files stay."""
    volume = Volume(name)
    if not moves:  # a backup that runs now has lost its bucket's key, and would retry for a quarter of an hour
        for action in ("stop", "reset-failed"):
            run("systemctl", action, "freehold-volumes.service", check=False)
    with volume.locked():
        volume.close()
        try:
            if moves:
                volume.back_up(is_last=True)
        except ReplacedError:
            print(f"left {volume.data} without a backup, because another host has taken over")
        except BaseException:
            volume.open()  # the next converge closes it again
            raise
    _publish()


def _tidy_if_due(volume: Volume) -> None:
    if time.time() - _changed_at(volume.home / "checked") > DAY_SECONDS:
        volume.check_current()
        volume.bucket.claim()
        volume.bucket.tidy(int(volume.settings["keep_days"]))
        (volume.home / "checked").touch()


def _is_due(volume: Volume) -> bool:
    # It may have moved while this host, or only its network, was down.
    if not volume.check_current():
        (volume.home / "backed-up").unlink(missing_ok=True)  # the bucket was emptied
    # If a pause was in vain, the next one waits just as long.
    age = time.time() - max(_changed_at(volume.home / name) for name in ("backed-up", "paused"))
    return age > int(volume.settings["minutes"]) * 60


def _back_up_if_due(volumes: Sequence[Volume]) -> dict[Volume, FailedError]:
    errors: dict[Volume, FailedError] = {}
    is_due = False
    for one in volumes:
        try:
            is_due |= _is_due(one)
        except FailedError as error:
            errors[one] = error
    if is_due:
        errors |= Backup(current := [one for one in volumes if one not in errors]).make()
        for one in current:  # a failed backup has uploaded files too
            try:
                _tidy_if_due(one)
            except FailedError as error:
                errors.setdefault(one, error)  # the backup's error says more
    return errors


def _groups() -> list[list[Volume]]:
    """Return the open volumes. Those that share a service are together, since its files can depend on each other."""
    groups: list[list[Volume]] = []
    for volume in map(Volume, open_volumes()):
        services = set(volume.settings["services"])
        joined = [group for group in groups if any(services.intersection(one.settings["services"]) for one in group)]
        members = sorted([volume, *(one for group in joined for one in group)], key=lambda one: one.name)
        groups = [*(group for group in groups if group not in joined), members]
    return groups


def _back_up_group(group: Sequence[Volume], how: str) -> dict[Volume, FailedError]:
    with ExitStack() as locks:
        for one in group:
            locks.enter_context(one.locked())
        volumes = [one for one in group if one.is_open]
        if how == "due":
            return _back_up_if_due(volumes)
        for one in volumes if how == "stop" else ():
            one.stop()
        errors = Backup(volumes).make()
    print("".join(f"{one.name}\n" for one in volumes if one not in errors), end="")
    return errors


def back_up(how: str = "") -> None:
    """Print the name of each volume that it has backed up, unless `how` is `due`. One failure stops no other."""
    errors: dict[Volume, FailedError] = {}
    for group in _groups():
        try:
            errors |= _back_up_group(group, how)
        except FailedError as error:
            errors |= dict.fromkeys(group, error)
    _publish()
    if errors:
        raise FailedError("\n".join(f"{one.name}: {error}" for one, error in errors.items()))


def restore(name: str, to: str) -> None:
    """Print the times of the `restored` backup and of the one with the `replaced` files, and where those are `kept`."""
    volume = Volume(name)
    with volume.locked():
        snapshots = volume.bucket.snapshots()
        if not (earlier := [one for one in snapshots if int(one.time) <= float(to)]):
            raise FailedError(f"No backup of the volume {name} is from that time or earlier.")
        chosen = max(earlier, key=lambda one: one.time)
        folder, replaced = volume.incoming(chosen), 0.0
        # After a failure from here on, the service stays stopped, and a converge opens the current files.
        replicas = volume.close()
        if volume.is_current(snapshots):
            volume.back_up()
            replaced = time.time()
            time.sleep(1)  # users give times in seconds
        kept = volume.replace_by(folder, snapshots)
        volume.open()
    _publish()
    if replicas:
        run("systemctl", "start", *replicas)
    print(json.dumps({"restored": chosen.time, "replaced": replaced, "kept": kept}))


def show(name: str) -> None:
    """Print the state of a volume."""
    volume = Volume(name)
    snapshots = volume.bucket.snapshots()
    # du fails for files that are deleted meanwhile.
    size = run("du", "-sm", str(volume.data), check=False).split()
    times = sorted(one.time for one in snapshots)
    print(json.dumps({"mb": int(size[0]) if size else 0, "is_current": volume.is_current(snapshots), "backups": times}))


def thaw() -> None:
    """Let all containers with volumes go on."""
    for name in open_volumes():
        Volume(name).freeze(False)


def main(action: str, *arguments: str) -> int | str:
    """Do an action. Return 0, or the error."""
    os.umask(0o022)
    exit_on(signal.SIGTERM, signal.SIGHUP, signal.SIGINT)
    actions: dict[str, Callable[..., None]] = {"open": open_, "back-up": back_up}
    try:
        (actions | {one.__name__: one for one in (close, restore, show, thaw)})[action](*arguments)
    except FailedError as error:
        return str(error)
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
