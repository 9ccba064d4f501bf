"""Tell where the image of a service comes from: a build, or a registry."""

import re
from collections.abc import Sequence

from freehold.compose.read.service import Service, Source
from freehold.compose.translate.build_context import files_of_variables

SECRET_NAME = re.compile(
    r"PASS|_PWD?\b|SECRET|TOKEN|KEY|SALT|PEPPER|CREDENTIAL|PRIVATE|DSN|WEBHOOK|AUTH\b", re.IGNORECASE
)
SECRET_VALUE = re.compile(r"://[^/\s$]+@|(password|pwd|secret|token|key)=[^\s$]", re.IGNORECASE)
# Podman gets a build argument with a secret in its own environment. With a name such as PATH or LD_PRELOAD, the file
# would choose a program that runs on the controller.
ADDRESS_NAME = re.compile(r"(UR[LI]S?|PROXY|REGISTRY|REPO|REPOSITORY|INDEX|MIRROR)\Z", re.IGNORECASE)
PODMAN_NAME = re.compile(r"\A_?(BUILDAH|CONTAINERS?|PODMAN)_|ASKPASS")
# In the engine, the builds of all projects have this repository. They can contain secrets.
BUILT = "freehold-compose/"


def source_of(service: Service, services: Sequence[Service]) -> Source:
    """Return where the image of a service comes from. It can be one that another service builds."""
    image = service.fields.text("image", r"[A-Za-z0-9][\w.:/-]*(@sha256:\w+)?", "a name such as acme/shop:1.4")
    alike = [service, *(one for one in services if image and one.fields.text("image") == image)]
    builder = next((one for one in alike if one.fields.values.get("build") is not None), None)
    options = [f"--platform={name}"] if (name := (builder or service).fields.text("platform")) else []
    if builder is None:
        if not image:
            service.problems.append("It has no image. Set `image` or `build`.")
        if image.removeprefix("localhost/").startswith(BUILT):
            service.problems.append(f"image: {image} is what a deploy has built for a project. Set `build` instead.")
        return Source(image, options=tuple(options), pull_policy=service.fields.text("pull_policy"))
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
        for name in secret_arguments(source)
        if PODMAN_NAME.search(name) or not (SECRET_NAME.search(name) or ADDRESS_NAME.search(name))
    ]
    return source


def secret_arguments(source: Source) -> dict[str, str]:
    """Return the build arguments with secrets. Other users and error messages can see a command line."""
    return {key: value for key, value in source.arguments if SECRET_NAME.search(key) or SECRET_VALUE.search(value)}
