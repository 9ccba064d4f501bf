"""Bring an image from this machine to the platform's registries. No playbook runs unless the inventory has changed."""

from __future__ import annotations

import hashlib
import json
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import asdict, dataclass, field
from pathlib import Path
from tempfile import TemporaryDirectory

from freehold import files
from freehold.controller import engine, lines, registries, resolved, ssh
from freehold.controller.progress import Phase, phase
from freehold.errors import UserError
from freehold.service_data import image_files, image_names

MACHINE = """printf '{"freehold": 1, "machine": "%s"}\\n' "$(uname -m)\""""
LOGIN_SECONDS = 30


@dataclass(frozen=True)
class Published:
    """An image in the registries as REPOSITORY@DIGEST, with its `VOLUME` and `EXPOSE` if it came from the engine."""

    name: str
    volumes: list[str] = field(default_factory=list)
    ports: list[str] = field(default_factory=list)


@dataclass(frozen=True)
class Target:
    """The registries of a platform, and its app hosts."""

    registries: registries.Registries
    app_hosts: Sequence[lines.Line]

    def _machines(self, patience: float) -> list[str]:
        if not (found := lines.answering(self.app_hosts, patience, LOGIN_SECONDS)):
            raise ssh.no_answer(f"No app host answers over SSH ({lines.problems(self.app_hosts)}).")
        return sorted({line.greeting["machine"] for line in found})

    def architecture(self) -> str:
        """Return what to build for, such as amd64. It does not wait for hosts that are down."""
        return image_names.architecture(self._machines(0)[0])

    def publish(self, name: str, image: str | Path, current: Phase) -> Published:
        """Make sure that the registries have an OCI archive, or the image that has this name or ID in the engine.

        `name` is the repository. For an archive, it can be any `image` that an entry can have.

        Raises:
            UserError: the image cannot be read, cannot run on the app hosts, or no registry took it.
        """
        machines, before = self._machines(self.registries.patience), self.registries.sent

        def show(sent: int, total: int) -> None:
            current.text = f"sending {(sent - before) / 1e6:.0f} of {(total - before) / 1e6:.0f} MB"

        self.registries.progress = show
        if isinstance(image, Path):
            found = Published(image_names.resolve(name, str(image), machines, self.registries.holds).image)
            self.registries.push(found.name, str(image))
        else:
            found = self._from_engine(name, image, machines)
        current.text = f"sent {(self.registries.sent - before) / 1e6:.1f} MB"
        while self.registries.warnings:
            current.announce(self.registries.warnings.pop())
        return found

    def _from_engine(self, repository: str, name: str, machines: Sequence[str]) -> Published:
        local = engine.inspect(name)
        # Saving takes seconds, even for an image that has not changed. So this file has the last result.
        key = hashlib.sha256(ascii([repository, name, machines]).encode()).hexdigest()
        note = image_files.scratch() / f"{key}.json"
        last = None
        with suppress(OSError, ValueError, KeyError, TypeError):
            last = Published(**files.read_json(note)[local.id])
        if last and self.registries.spread(last.name):
            return last
        self.registries.check()
        with TemporaryDirectory(dir=image_files.scratch()) as folder:
            engine.save(local, file := Path(folder, "image.tar"))
            with image_files.archive(file) as archive:
                config, layers = image_names.saved_variant(name, archive, machines)
                image = self.registries.push_saved(repository, archive, config, layers)
        settings = json.loads(config).get("config") or {}
        found = Published(image, *(list(settings.get(key) or ()) for key in ("Volumes", "ExposedPorts")))
        files.replace(note, json.dumps({local.id: asdict(found)}))
        return found


@contextmanager
def opened(inventory: str) -> Iterator[Target]:
    """Yield the platform of an inventory at once. The logins go on in the background, for example during a build."""
    platform = resolved.platform(inventory)
    if empty := [group for group in ("registry", "app") if not platform.group(group)]:
        raise UserError(f"inventories/{inventory} has no host in the group {empty[0]}.")
    with (
        lines.started(platform.log_ins("app"), MACHINE, LOGIN_SECONDS) as app_hosts,
        registries.opened(platform.log_ins("registry")) as found,
    ):
        yield Target(found, app_hosts)


def publish(inventory: str, name: str, image: str | Path) -> str:
    """Do `Target.publish` as a phase of its own, and return REPOSITORY@DIGEST."""
    with phase(f"image {name}") as current, opened(inventory) as target:
        return target.publish(name, image, current).name
