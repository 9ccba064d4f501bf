"""The platform's registries, as the controller fills them: one gets an image through SSH, and the others copy it.

freehold_agent/images/session.py is the other side.
"""

import json
import os
import tempfile
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import IO, Any

from freehold.connect import lines, ssh
from freehold.errors import NoAnswerError, UserError
from freehold.images import image_files, image_layers, image_sources
from freehold.images.image_files import Archive, Blobs, Folder

PROGRAM, SETTINGS = "/usr/local/lib/freehold/images.py", "/etc/freehold/images.json"
# Version 0 stands for a host without the program.
VERSION = 1
SESSION = (
    f"if [ -e {PROGRAM} ]; then exec {ssh.as_root('python3', '-I', PROGRAM, SETTINGS, 'session')}; "
    """else echo '{"freehold": 0}'; fi"""
)
SILENCE_SECONDS = 300
# How long a host that is down delays a deploy.
PATIENCE_SECONDS = 5
CHUNK_BYTES = 1 << 18


class NotInstalledError(NoAnswerError):
    """The hosts answer, but were not converged with this version of Freehold."""


@dataclass
class Registries:
    """The registries of some hosts. `sent` counts the bytes of images, and `progress` gets it with the total so far.

    `warnings` names the registries that were left without an image.
    """

    connections: Sequence[lines.Line]
    patience: float
    seconds: int
    progress: Callable[[int, int], None] = lambda _sent, _total: None
    sent: int = 0
    warnings: list[str] = field(default_factory=list)

    def _answering(self) -> list[lines.Line]:
        while found := lines.answering(self.connections, self.patience, self.seconds):
            for line in found:
                if line.greeting["freehold"] != VERSION:
                    line.problem = "it was not converged with this version of Freehold"
            if usable := [line for line in found if not line.problem]:
                return usable
        if any(line.greeting and line.greeting["freehold"] != VERSION for line in self.connections):
            raise NotInstalledError(
                f"No registry can take images ({lines.problems(self.connections)}). First run `freehold converge`."
            )
        raise NoAnswerError(
            f"No registry answers ({lines.problems(self.connections)}). `freehold status` shows the hosts."
        )

    def check(self) -> None:
        """Raise NoAnswerError unless a registry can take images."""
        self._answering()

    def _holders(self, image: str, *, renew: bool) -> list[lines.Line]:
        holders = []
        for line in self._answering():
            with _noted(line):
                holders += [line] if _ask(line, "holds", image, renew=renew) else []
        return holders

    def holds(self, image: str, *, everywhere: bool = False) -> bool:
        """Return whether any registry has REPOSITORY@DIGEST, or each that answers. It changes nothing."""
        holders = self._holders(image, renew=False)
        return holders == self._answering() if everywhere else bool(holders)

    def spread(self, image: str, upload: Callable[[lines.Line], None] | None = None) -> bool:
        """Bring an image to each registry that answers: from another one if possible, and otherwise with `upload`.

        Return False if that takes an upload and there is none.
        """
        holders = self._holders(image, renew=True)
        for line in (one for one in self._answering() if one not in holders):
            with _noted(line):
                if not any(_copied(line, image, holder) for holder in holders):
                    if not upload:
                        return False
                    upload(line)
                holders.append(line)
        if not holders:
            raise UserError(f"{image} was not pushed ({lines.problems(self.connections)}).")
        if left := [line for line in self.connections if line not in holders]:
            hosts = ", ".join(line.host for line in holders)
            self.warnings.append(f"Only {hosts} got the image ({lines.problems(left)}). The others copy it later.")
        return True

    def push(self, image: str, source: str) -> None:
        """Bring REPOSITORY@DIGEST, unchanged, from an OCI archive or a `docker://` address to the registries."""
        with tempfile.TemporaryDirectory(dir=image_files.scratch()) as folder:

            def upload(line: lines.Line) -> None:
                if not source.startswith("docker://"):
                    with image_files.archive(source) as archive:
                        self._upload(line, image, archive)
                    return
                if not os.listdir(folder):
                    image_sources.download(source, folder, self.seconds)
                self._upload(line, image, Folder(Path(folder)))

            self.spread(image, upload)

    def push_saved(self, repository: str, archive: Archive, config: bytes, layers: Sequence[str]) -> str:
        """Bring an image that an engine has saved to the registries, and return REPOSITORY@DIGEST.

        The same image gets the same digest again.
        """
        with tempfile.TemporaryDirectory(dir=image_files.scratch()) as name:
            folder = Path(name)

            def upload(line: lines.Line) -> None:
                """For a registry that cannot reach the others. It may lack layers that the first one had."""
                try:
                    self._upload(line, image, Folder(folder))
                except image_files.LackingError:
                    image_layers.pack(archive, config, layers, folder, {})
                    self._upload(line, image, Folder(folder))

            asked = {"config": image_files.digest_of(config), "diff_ids": image_layers.diff_ids(config)}
            for line in self._answering():
                with _noted(line):
                    known = _ask(line, "layers", repository, None, **asked)
                    image = f"{repository}@{image_layers.pack(archive, config, layers, folder, known)}"
                    self._upload(line, image, Folder(folder))
                    break
            else:
                raise UserError(f"{repository} was not pushed ({lines.problems(self.connections)}).")
            self.spread(image, upload)
        return image

    def _upload(self, line: lines.Line, image: str, blobs: Blobs) -> None:
        """Send the parts of an image that a registry lacks."""
        repository, _, digest = image.partition("@")
        if image_files.digest_of(data := image_files.read(blobs, digest)) != digest:
            raise UserError(f"The source of {image} has an image with another digest.")
        manifest = json.loads(data)
        for variant in manifest.get("manifests") or []:
            self._upload(line, f"{repository}@{variant['digest']}", blobs)
        parts = [manifest["config"], *(manifest["layers"] or [])] if "config" in manifest else []
        sizes = {one["digest"]: one["size"] for one in parts}
        wanted = _ask(line, "lacking", repository, digests=list(sizes))
        lacking = {one: size for one, size in sizes.items() if one in wanted}
        total = self.sent + sum(lacking.values())
        for one, size in lacking.items():
            with blobs.open(one) as file:
                if file.seek(0, os.SEEK_END) != size:
                    raise UserError(f"The source of {image} is damaged: {one} must have {size} bytes.")
                _ask(line, "blob", f"{repository}@{one}", self._chunks(file, total), size=size)
        _ask(line, "manifest", image, iter([data]), size=len(data))

    def _chunks(self, file: IO[bytes], total: int) -> Iterator[bytes]:
        file.seek(0)
        while chunk := file.read(CHUNK_BYTES):
            yield chunk
            self.sent += len(chunk)
            self.progress(self.sent, total)


class _RefusedError(UserError):
    """A registry did not do what it was asked."""


def _ask(line: lines.Line, verb: str, name: str, body: Iterator[bytes] | None = None, **more: object) -> Any:  # noqa: ANN401
    repository, _, digest = name.partition("@")
    answer = line.ask({"do": verb, "repository": repository, "digest": digest, **more}, body or ())
    if "error" in answer:
        raise _RefusedError(answer["error"])
    return answer["result"]


@contextmanager
def _noted(line: lines.Line) -> Iterator[None]:
    """Go on without a registry that fails in the block."""
    try:
        yield
    except (_RefusedError, NoAnswerError, image_files.LackingError) as error:
        line.problem = line.problem or str(error)


def _copied(line: lines.Line, image: str, holder: lines.Line) -> bool:
    try:
        _ask(line, "copy", image, host=holder.host)
    except _RefusedError:
        return False
    return True


@contextmanager
def opened(
    log_ins: Mapping[str, Sequence[str]], patience: float = PATIENCE_SECONDS, seconds: int = SILENCE_SECONDS
) -> Iterator[Registries]:
    """Yield the registries of these hosts. The logins go on in the background, and no image is removed meanwhile."""
    with lines.started(log_ins, SESSION, seconds) as started:
        yield Registries(started, patience, seconds)
