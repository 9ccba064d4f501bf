"""Build or pull the image of a service with Podman, and save it as an OCI archive."""

from __future__ import annotations

import json
import os
import re
import subprocess
import tarfile
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from freehold.compose.build_context import files_of_variables
from freehold.compose.service import Declared, Service, Source
from freehold.compose.settings import SECRET_NAME, SECRET_VALUE
from freehold.controller.progress import CommandError, Phase
from freehold.errors import UserError

# Podman gets a build argument with a secret in its own environment. With a name such as PATH or LD_PRELOAD, the file
# would choose a program that runs on the controller.
ADDRESS_NAME = re.compile(r"(UR[LI]S?|PROXY|REGISTRY|REPO|REPOSITORY|INDEX|MIRROR)\Z", re.IGNORECASE)
PODMAN_NAME = re.compile(r"\A_?(BUILDAH|CONTAINERS?|PODMAN)_|ASKPASS")


@dataclass(frozen=True)
class Image:
    """A saved image, and what it declares."""

    digest: str
    archive: Path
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


def save(source: Source, name: str, folder: Path, current: Phase, log: Path) -> Image:
    """Build or pull an image, and save it in a folder under its digest."""
    try:
        local = _build(source, name, current, log) if source.context else _pull(source, current, log)
    except CommandError as error:
        if "short-name" not in str(error):
            raise
        raise UserError(
            f"{error}\nWrite the image's registry before its name, or set unqualified-search-registries in "
            "~/.config/containers/registries.conf."
        ) from None
    folder.mkdir(parents=True, exist_ok=True)
    with TemporaryDirectory(dir=folder) as temporary:
        file = Path(temporary) / "image.tar"
        current.run(["podman", "save", "--format=oci-archive", f"--output={file}", local], log.with_suffix(".save.log"))
        with tarfile.open(file) as archive:
            digest = _member(archive, "index.json")["manifests"][0]["digest"]
            config = _member(archive, _member(archive, digest)["config"]["digest"])
        folders, ports = (config.get("config", {}).get(key) or {} for key in ("Volumes", "ExposedPorts"))
        numbers = (int(found[1]) for one in ports if (found := re.fullmatch(r"(\d+)(/tcp)?", one)))
        declared = Declared(tuple(one.rstrip("/") for one in folders), tuple(numbers))
        return Image(digest, file.replace(folder / f"{digest.removeprefix('sha256:')}.tar"), declared)


def _build(source: Source, name: str, current: Phase, log: Path) -> str:
    tag = f"localhost/freehold-compose/{name}"
    hidden = _hidden(source)
    arguments = [f"--build-arg={key}" + ("" if key in hidden else f"={value}") for key, value in source.arguments]
    # In the OCI format, Podman ignores SHELL and ONBUILD.
    command = ["podman", "build", "--format=docker", f"--tag={tag}", *source.options, *arguments, str(source.context)]
    current.run(command, log, env=os.environ | hidden)
    return tag


def _pull(source: Source, current: Phase, log: Path) -> str:
    exists = subprocess.run(["podman", "image", "exists", source.image], capture_output=True, check=False)
    if exists.returncode or source.always_pull or source.options:
        current.run(["podman", "pull", *source.options, source.image], log)
    # By its ID, since an archive cannot have a name with a digest.
    current.run(["podman", "image", "inspect", "--format={{.Id}}", source.image], log)
    return log.read_text(encoding="utf-8").split()[-1]


def _member(archive: tarfile.TarFile, name: str) -> dict[str, Any]:
    file = archive.extractfile(name.replace("sha256:", "blobs/sha256/"))
    assert file is not None
    return dict(json.load(file))
