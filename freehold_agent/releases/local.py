"""What each step of a release does for one service on this host."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager, suppress
from pathlib import Path
from typing import Any

from ..processes import FailedError
from ..services.exits import has_crashed, last_words
from ..services.host import Service, alone, remembered_spread
from ..services.proxy import HostProxy
from ..services.room import Room
from ..services.shares import wanted
from ..services.steps import Machine, Steps
from . import image_files

PAUSE_SECONDS = 1
ROOM = Room()


class Local:
    """A service of the configuration, which `config` returns as it is now. Each step raises FailedError."""

    def __init__(self, name: str, config: Callable[[], Mapping[str, Any]]) -> None:
        self._name, self._config = name, config
        # When the replicas got an image that is not recorded yet, and when their files had changed before that.
        self._switched_at = self._files_at = 0.0
        # It exists while the replicas lack the recorded image that their files have, also if this program restarts.
        self._unfinished = Path(f"/run/freehold-releases.{name}.unfinished")
        self._exits: dict[str, int] = {}
        self._stand_ins = 0
        self.did: list[str] = []

    @property
    def is_known(self) -> bool:
        """Whether a playbook has configured the service here."""
        return self._name in self._config()["services"]

    @property
    def service(self) -> Service:
        """The service without its image."""
        return self._steps("").service

    @property
    def needs_turn(self) -> bool:
        """Whether other hosts must do its work while its replicas are replaced here."""
        return self.is_known and self.service.replicas > 0 and not self._stand_ins

    @contextmanager
    def with_room(self) -> Iterator[None]:
        """Let new replicas start next to the old ones, as far as the service and the memory allow it."""
        entry, spare = self._config()["services"].get(self._name, {}), []
        with suppress(FailedError, OSError):  # the step itself reports a host proxy that does not answer
            spare = self._steps("").spare_numbers() if entry.get("may_overlap") else []
        if not spare:
            yield
            return
        with ROOM.taken(self.service, entry["memory_mb"], len(spare)) as count:
            self._stand_ins = count
            try:
                yield
            finally:
                self._stand_ins = 0

    def _steps(self, image: str) -> Steps:
        config = self._config()
        if not (entry := config["services"].get(self._name)):
            raise FailedError(f"This host does not have {self._name} yet. Run `freehold converge` first.")
        known = entry["service"] | {"image": f"{config['registry']}/{image}"}
        if entry["scaling"]:
            known["replicas"] = wanted(entry["scaling"], config["host"], remembered_spread())
        seconds = int(config["ready_seconds"]), int(config["announce_seconds"])
        machine = Machine(HostProxy(config["socket"]), *seconds, config["volumes"], did=self.did)
        return Steps(machine, Service(**known), entry["has_schedules"], bool(entry["scaling"]), self._stand_ins)

    def _alone(self) -> AbstractContextManager[None]:
        return alone(self._name, int(self._config()["lock_seconds"]))

    def pull(self, image: str) -> None:
        """Get the image while the previous one runs."""
        self._switched_at = 0
        (steps := self._steps(image)).require_converged()
        steps.pull()

    def prepare(self, image: str) -> None:
        """Run the migrations, or the job."""
        image_files.for_one_off(self._name, image)
        self._steps(image).prepare()

    def switch(self, image: str, *, restarts: bool) -> None:
        """Replace the replicas that have another image or older settings, or all of them."""
        steps = self._steps(image)
        with self._alone():
            files_at = steps.service.changed_at()
            if image_files.for_all(self._name, image):
                self._switched_at, self._files_at = time.time(), files_at
            if steps.set_stopped(is_stopped=False):
                # A later step waits for them, because they may need another service of this release.
                steps.start({})
                steps.stand_by()
                steps.take_requests()
            else:
                steps.roll((lambda _: True) if restarts else None)

    def await_ready(self, image: str) -> None:
        """Wait for the replicas, also for those that a playbook has started."""
        with self._alone():  # a singleton does not move meanwhile
            (steps := self._steps(image)).wait(steps.numbers(), is_patient=False)
        self._exits = {unit: steps.host.units.exits(unit) for unit in map(steps.service.unit, steps.numbers())}

    def watch(self, image: str, is_wanted: Callable[[], bool]) -> None:
        """Return when each replica has run long enough. Fail if one ends before that."""
        steps, seconds = self._steps(image), int(self._config()["trial_seconds"])
        units, young = steps.host.units, dict(self._exits)
        while young and is_wanted():
            for unit, before in list(young.items()):
                running, has_exited = units.running_seconds(unit), units.exits(unit) > before
                # A worker may end after each batch.
                if has_exited and (steps.service.is_web or has_crashed(unit, 10 * seconds)):
                    raise FailedError(f"{unit} has exited soon after its start.\n{last_words(unit, 10 * seconds)}")
                # The load can fall, and a singleton can move.
                if has_exited or running >= seconds or unit not in units.alive():
                    del young[unit]
            time.sleep(PAUSE_SECONDS * bool(young))

    def abandon(self) -> None:
        """Stop the replicas of a new service, until a playbook removes or starts it."""
        with self._alone():
            self._steps("").set_stopped(is_stopped=True)

    def follow(self, image: str, *, is_stopped: bool) -> None:
        """Bring the service to the record. Raise FailedError only if this host does not have the image afterwards."""
        steps, since = self._steps(image), self._switched_at
        if is_stopped:  # also if no registry answers
            with self._alone():
                steps.set_stopped(is_stopped=True)
        steps.pull()
        with self._alone():
            was_interrupted = steps.set_stopped(is_stopped=is_stopped) or self._unfinished.exists()
            if not self.has_image(image):
                self._unfinished.touch()
            if image_files.for_all(self._name, image) or was_interrupted:
                # Replicas from before a failed release still have this image, and stay.
                if since:
                    image_files.backdate(self._name, self._files_at)
                try:
                    steps.roll(lambda started: started >= since)
                except FailedError as error:
                    self.did.append(f"{image} does not run either: {error}")
            self._unfinished.unlink(missing_ok=True)
            with suppress(FailedError):
                steps.stand_by()
                steps.wait(steps.take_requests(), is_patient=False)
                steps.stop_leftover()
        self._switched_at = 0

    def has_image(self, image: str) -> bool:
        """Return whether the service has this image, in its files and in its replicas."""
        return image_files.configured(self._name) == image and not self._unfinished.exists()
