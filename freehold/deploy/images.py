"""Build the image of a service with Podman or Docker, or copy it from its registry, and bring it to the hosts."""

import os
import platform
import re
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from freehold.compose.read.service import Declared, Service, Source
from freehold.compose.translate.image_source import BUILT, secret_arguments
from freehold.deploy.publishing import Published, Target
from freehold.errors import UserError
from freehold.images import engine, image_names, image_sources
from freehold.terminal.progress import CommandError, Phase

DOCKER_NAME = re.compile(r"\A(DOCKER|BUILDX|BUILDKIT|EXPERIMENTAL_BUILDKIT)_")


@dataclass(frozen=True)
class Image:
    """An image in the registries as REPOSITORY@DIGEST, and what it declares."""

    name: str
    declared: Declared


def recorded(source: Source, before: Mapping[str, Any]) -> Image | None:
    """Return the image of the last deploy if the file names the same. `before` is what that deploy has noted.

    A tag can move, and each machine can have another image under it. That would change a database's version unasked.
    """
    if not source.image or source.image != before.get("pulled") or source.pull_policy in ("always", "never"):
        return None
    lines = [line.partition(" ") for line in before["declared"]]
    volumes, ports = ([value for verb, _, value in lines if verb == wanted] for wanted in ("VOLUME", "EXPOSE"))
    return _image(Published(before["image"], volumes, ports))


def unasked_change(service: Service, running: str, image: Image, before: Mapping[str, Any]) -> str:
    """Return a question if a service with files would get another image, although its file may not have changed.

    That happens if no deploy has noted its `image`, or if a failed one has left a newer image running.
    """
    keeps_files = service.entry.get("volumes") and service.source.image
    if not keeps_files or running in ("", image.name) or before.get("image", image.name) != image.name:
        return ""
    return (
        f"Give {service.key} the image {image.name} instead of {running}? If that is another version of "
        f"{service.source.image}, it may convert or damage the files of its volumes. `freehold backup` saves them."
    )


def provide(target: Target, project: str, source: Source, name: str, current: Phase, *, log: Path) -> Image:
    """Bring the image of a service to the registries. Only builds and names that no registry has need an engine."""
    if source.context:
        return _image(target.publish(project, _build(source, name, target.architecture(), current, log), current))
    if not all(f"linux/{target.architecture()}" in option for option in source.options):
        raise UserError(f"{name}: `platform` must be that of the hosts, linux/{target.architecture()}. Remove it.")
    if source.pull_policy != "never" and not source.image.startswith("localhost/"):
        try:
            return _image(target.copy(project, image_names.qualified(source.image), current))
        except image_sources.UnreadableError:
            if source.pull_policy == "always" or not _is_in_engine(source.image):
                raise
            current.announce(f"no registry offers {source.image}, so it takes the one on this machine")
    elif not _is_in_engine(source.image):
        raise UserError(f"{name}: {engine.program()} lacks the image {source.image}, or does not run. Build it first.")
    return _image(target.publish(project, source.image, current))


def _is_in_engine(image: str) -> bool:
    """Return whether the engine has an image of this name. It would also take an ID, or the end of another name."""

    def repository(name: str) -> str:
        return image_names.qualified(re.sub(r"(:[\w.-]+)?(@.*)?$", "", name).removeprefix("localhost/"))

    try:
        return repository(image) in map(repository, engine.inspect(image).names)
    except UserError:
        return False


def _image(found: Published) -> Image:
    numbers = (int(port[1]) for one in found.ports if (port := re.fullmatch(r"(\d+)(/tcp)?", one)))
    return Image(found.name, Declared(tuple(one.rstrip("/") for one in found.volumes), tuple(numbers)))


def _build(source: Source, name: str, architecture: str, current: Phase, log: Path) -> str:
    assert source.context is not None
    tag, hidden = f"localhost/{BUILT}{name}", secret_arguments(source)
    options = list(source.options)
    # The option is left out if possible, because it makes Podman pull.
    is_native = image_names.architecture(platform.machine()) == architecture
    if not is_native and not any(one.startswith("--platform=") for one in options):
        options.append(f"--platform=linux/{architecture}")
    options += [f"--build-arg={key}" + ("" if key in hidden else f"={value}") for key, value in source.arguments]
    if (program := engine.program()) == engine.DOCKER:
        _check_for_docker(source.context, hidden)
        options = ["--pull" if one == "--pull-always" else one for one in options]
    else:
        options.append("--format=docker")  # in the OCI format, Podman ignores SHELL and ONBUILD
    try:
        current.run([program, "build", f"--tag={tag}", *options, str(source.context)], log, env=os.environ | hidden)
    except CommandError as error:
        if "short-name" not in str(error):
            raise
        raise UserError(
            f"{error}\nWrite the image's registry before its name, or set unqualified-search-registries in "
            "~/.config/containers/registries.conf."
        ) from None
    return tag


def _check_for_docker(context: Path, hidden: dict[str, str]) -> None:
    """Refuse a build that is only safe with Podman."""
    if names := [name for name in hidden if DOCKER_NAME.search(name)]:
        raise UserError(
            f"build.args: {names[0]} looks like a secret, and its name could be a setting of Docker on this machine. "
            "Use a name such as BUILD_SECRET or PACKAGES_URL."
        )
    podmans, dockers = context / ".containerignore", context / ".dockerignore"
    if podmans.is_file() and not (dockers.is_file() and dockers.read_bytes() == podmans.read_bytes()):
        raise UserError(f"Docker does not read {podmans}, and would copy what it excludes. Rename it to .dockerignore.")
