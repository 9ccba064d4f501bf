"""The container engine on this machine: Podman or Docker."""

import json
import os
import shutil
import subprocess
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from freehold.errors import UserError

VARIABLE = "FREEHOLD_ENGINE"
PODMAN, DOCKER = "podman", "docker"


class Local(NamedTuple):
    """An image that the engine has, with its tags and digests."""

    id: str
    architecture: str
    names: tuple[str, ...]


def program() -> str:
    """Return the engine that the user chose, else the one that is installed. Podman comes first."""
    if chosen := os.environ.get(VARIABLE):
        if chosen not in {PODMAN, DOCKER} or not shutil.which(chosen):
            raise UserError(f"{VARIABLE} must be podman or docker, and that must be installed (it is {chosen}).")
        return chosen
    return next((name for name in (PODMAN, DOCKER) if shutil.which(name)), PODMAN)


def _run(*words: str, stdout: int = subprocess.PIPE) -> bytes:
    command = [program(), *words]
    try:
        done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=stdout, stderr=subprocess.PIPE, check=False)
    except FileNotFoundError:
        raise UserError("Install Docker or Podman on this machine.") from None
    if done.returncode:
        raise UserError(f"`{' '.join(command)}` failed: {done.stderr.decode(errors='replace').strip()}")
    return done.stdout


def inspect(name: str) -> Local:
    """Return the image with this name or ID; raise UserError if the engine lacks it or does not run."""
    found = json.loads(_run("image", "inspect", "--", name))[0]
    names = (*(found.get("RepoTags") or ()), *(found.get("RepoDigests") or ()))
    return Local(found["Id"], found.get("Architecture") or "", names)


def save(image: Local, file: Path, architecture: str) -> None:
    """Write an image to a file, with the layers as the engine has them."""

    def write(*options: str) -> None:
        # Through the standard output, because a confined Docker, such as a snap, cannot write to hidden folders.
        with file.open("wb") as target:
            _run("save", *options, image.id, stdout=target.fileno())

    if program() == DOCKER:
        # Docker would choose the variant for its own machine, even if it lacks that. Before 28, it has no such option.
        with suppress(UserError):
            return write(f"--platform=linux/{architecture}")
    return write()
