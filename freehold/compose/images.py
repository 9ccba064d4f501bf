"""Build or pull the image of a service with Podman or Docker, and bring it to the registries."""

import os
import platform
import re
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from freehold.compose.build_context import files_of_variables
from freehold.compose.service import Declared, Service, Source
from freehold.controller import engine
from freehold.controller.progress import CommandError, Phase
from freehold.errors import UserError
from freehold.operations.deploys.publishing import Published, Target
from freehold.service_data import image_names

SECRET_NAME = re.compile(
    r"PASS|_PWD?\b|SECRET|TOKEN|KEY|SALT|PEPPER|CREDENTIAL|PRIVATE|DSN|WEBHOOK|AUTH\b", re.IGNORECASE
)
SECRET_VALUE = re.compile(r"://[^/\s$]+@|(password|pwd|secret|token|key)=[^\s$]", re.IGNORECASE)
# Podman gets a build argument with a secret in its own environment. With a name such as PATH or LD_PRELOAD, the file
# would choose a program that runs on the controller.
ADDRESS_NAME = re.compile(r"(UR[LI]S?|PROXY|REGISTRY|REPO|REPOSITORY|INDEX|MIRROR)\Z", re.IGNORECASE)
PODMAN_NAME = re.compile(r"\A_?(BUILDAH|CONTAINERS?|PODMAN)_|ASKPASS")
DOCKER_NAME = re.compile(r"\A(DOCKER|BUILDX|BUILDKIT|EXPERIMENTAL_BUILDKIT)_")


@dataclass(frozen=True)
class Image:
    """An image in the registries as REPOSITORY@DIGEST, and what it declares."""

    name: str
    declared: Declared


def source_of(service: Service, services: Sequence[Service]) -> Source:
    """Return where the image of a service comes from. It can be one that another service builds."""
    image = service.fields.text("image", r"[A-Za-z0-9][\w.:/-]*(@sha256:\w+)?", "a name such as acme/shop:1.4")
    alike = [service, *(one for one in services if image and one.fields.text("image") == image)]
    builder = next((one for one in alike if one.fields.values.get("build") is not None), None)
    options = [f"--platform={name}"] if (name := (builder or service).fields.text("platform")) else []
    if builder is None:
        if not image:
            service.problems.append("It has no image. Set `image` or `build`.")
        return Source(image, options=tuple(options), always_pull=service.fields.text("pull_policy") == "always")
    build = builder.fields.below("build")
    if re.search("://|^git@", build.text("context")):
        service.problems.append("build: the context must be a folder on this machine. Clone the repository.")
        return Source()
    context = builder.path(build.text("context"))
    names = [build.text("dockerfile")] if build.text("dockerfile") else ["Dockerfile", "Containerfile"]
    if not (file := next((context / name for name in names if (context / name).is_file()), None)):
        service.problems.append(f"build: {context / names[0]} does not exist. Correct `context` or `dockerfile`.")
    service.files += [("build", path.resolve()) for path in (context, file) if path]
    if visible := files_of_variables(builder, context):
        service.notes.append(
            f"build: the image can get the secrets in {', '.join(visible)}. Add these files to .dockerignore."
        )
    options += [f"--file={file}", *(f"--{key}={build.text(key)}" for key in ("target", "network") if build.text(key))]
    options += [option for key, option in (("pull", "--pull-always"), ("no_cache", "--no-cache")) if build.flag(key)]
    arguments = tuple(sorted(builder.variables(build, "args").items()))
    source = Source("", context, tuple(options), arguments, recipe=file and file.resolve())
    service.problems += [
        f"build.args: {name} looks like a secret, and its name could be a setting of Podman on this machine. "
        "Use a name such as BUILD_SECRET or PACKAGES_URL."
        for name in _hidden(source)
        if PODMAN_NAME.search(name) or not (SECRET_NAME.search(name) or ADDRESS_NAME.search(name))
    ]
    return source


def _hidden(source: Source) -> dict[str, str]:
    """Return the build arguments with secrets. Other users and error messages can see a command line."""
    return {key: value for key, value in source.arguments if SECRET_NAME.search(key) or SECRET_VALUE.search(value)}


def fetch(source: Source, name: str, architecture: str, current: Phase, log: Path) -> str:
    """Build or pull an image for an architecture, unless the file names one. Return its name in the engine."""
    try:
        if source.context:
            return _build(source, name, architecture, current, log)
        return _pull(source, architecture, current, log)
    except CommandError as error:
        if "short-name" not in str(error):
            raise
        raise UserError(
            f"{error}\nWrite the image's registry before its name, or set unqualified-search-registries in "
            "~/.config/containers/registries.conf."
        ) from None


def publish(target: Target, project: str, local: str, current: Phase) -> Image:
    """Bring an image of the engine to the registries."""
    return _image(target.publish(project, local, current))


def provide(target: Target, project: str, source: Source, name: str, current: Phase, *, log: Path) -> Image:
    """Bring the image of a service to the registries. Only a build needs an engine."""
    if source.context or engine.is_installed():
        return publish(target, project, fetch(source, name, target.architecture(), current, log), current)
    if not all(f"linux/{target.architecture()}" in option for option in source.options):
        raise UserError(f"{name}: `platform` must be that of the hosts, linux/{target.architecture()}. Remove it.")
    return _image(target.copy(project, image_names.qualified(source.image), current, again=source.always_pull))


def _image(found: Published) -> Image:
    numbers = (int(port[1]) for one in found.ports if (port := re.fullmatch(r"(\d+)(/tcp)?", one)))
    return Image(found.name, Declared(tuple(one.rstrip("/") for one in found.volumes), tuple(numbers)))


def _options(source: Source, architecture: str, *, is_usual: bool) -> list[str]:
    """Return the options with the hosts' platform. That is left out if possible, because it makes Podman pull."""
    is_named = any(one.startswith("--platform=") for one in source.options)
    return [*source.options, *([] if is_named or is_usual else [f"--platform=linux/{architecture}"])]


def _is_native(architecture: str) -> bool:
    return image_names.architecture(platform.machine()) == architecture


def _build(source: Source, name: str, architecture: str, current: Phase, log: Path) -> str:
    assert source.context is not None
    tag, hidden = f"localhost/freehold-compose/{name}", _hidden(source)
    options = _options(source, architecture, is_usual=_is_native(architecture))
    options += [f"--build-arg={key}" + ("" if key in hidden else f"={value}") for key, value in source.arguments]
    if (program := engine.program()) == engine.DOCKER:
        _check_for_docker(source.context, hidden)
        options = ["--pull" if one == "--pull-always" else one for one in options]
    else:
        options.append("--format=docker")  # in the OCI format, Podman ignores SHELL and ONBUILD
    current.run([program, "build", f"--tag={tag}", *options, str(source.context)], log, env=os.environ | hidden)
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


def _pull(source: Source, architecture: str, current: Phase, log: Path) -> str:
    has = ""
    with suppress(UserError):  # if the engine does not run, the pull reports that
        has = engine.inspect(source.image).architecture
    if has != architecture or source.always_pull or source.options:
        options = _options(source, architecture, is_usual=_is_native(architecture) and has in {"", architecture})
        current.run([engine.program(), "pull", *options, source.image], log)
    return source.image
