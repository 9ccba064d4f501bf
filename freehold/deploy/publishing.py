"""Bring an image from this machine to the platform's registries. No playbook runs unless the inventory has changed."""

import hashlib
import json
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import asdict, dataclass, field
from pathlib import Path
from tempfile import TemporaryDirectory

from freehold import files
from freehold.connect import lines, ssh
from freehold.errors import UserError
from freehold.images import engine, image_files, image_names, image_sources
from freehold.inventory import resolved
from freehold.running import registries
from freehold.terminal.progress import Phase, phase

MACHINE = """printf '{"freehold": 1, "machine": "%s"}\\n' "$(uname -m)\""""
LOGIN_SECONDS = 30


@dataclass(frozen=True)
class Published:
    """An image in the registries as REPOSITORY@DIGEST, with its `VOLUME` and `EXPOSE`, except for an archive."""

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
        with self._sending(current) as machines:
            if not isinstance(image, Path):
                return self._from_engine(name, image, machines)
            found = Published(image_names.resolve(name, str(image), machines, self.registries.holds).image)
            self.registries.push(found.name, str(image))
            return found

    def copy(self, repository: str, name: str, current: Phase) -> Published:
        """Make sure that the registries have the image that a name has now in another registry, without an engine."""
        with self._sending(current) as machines:
            found = image_names.resolve(name, "", machines, lambda _: False)
            self.registries.push(image := f"{repository}@{found.image.partition('@')[2]}", found.source)
            return _published(image, image_sources.read(found.source, config=True))

    @contextmanager
    def _sending(self, current: Phase) -> Iterator[list[str]]:
        """Yield the architectures of the app hosts, and show how much the block sends."""
        machines, before = self._machines(self.registries.patience), self.registries.sent

        def show(sent: int, total: int) -> None:
            current.text = f"sending {(sent - before) / 1e6:.0f} of {(total - before) / 1e6:.0f} MB"

        self.registries.progress = show
        yield machines
        current.text = f"sent {(self.registries.sent - before) / 1e6:.1f} MB"
        while self.registries.warnings:
            current.announce(self.registries.warnings.pop())

    def _last(self, key: Sequence[str], version: str) -> Published | None:
        """Return the last result for the same version, if the registries still have it."""
        last = None
        with suppress(OSError, ValueError, KeyError, TypeError):
            last = Published(**files.read_json(_note(key))[version])
        return last if last and self.registries.spread(last.name) else None

    def _from_engine(self, repository: str, name: str, machines: Sequence[str]) -> Published:
        local = engine.inspect(name)
        # Saving takes seconds, even for an image that has not changed. So a file has the last result.
        if last := self._last(key := [repository, name, *machines], local.id):
            return last
        self.registries.check()
        with TemporaryDirectory(dir=image_files.scratch()) as folder:
            engine.save(local, file := Path(folder, "image.tar"), image_names.architecture(machines[0]))
            with image_files.archive(file) as archive:
                config, layers = image_names.saved_variant(name, archive, machines)
                image = self.registries.push_saved(repository, archive, config, layers)
        files.replace(_note(key), json.dumps({local.id: asdict(found := _published(image, config))}))
        return found


def _note(key: Sequence[str]) -> Path:
    return image_files.scratch() / f"{hashlib.sha256(ascii(key).encode()).hexdigest()}.json"


def _published(image: str, config: bytes) -> Published:
    """Return an image with what its configuration declares."""
    settings = json.loads(config).get("config") or {}
    return Published(image, *(list(settings.get(name) or ()) for name in ("Volumes", "ExposedPorts")))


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
