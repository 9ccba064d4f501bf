"""Read images from other registries with crane, and with the user's logins.

A source is `docker://` and the name of an image.
"""

import json
import os
import platform
import re
import shlex
import shutil
import subprocess
import tempfile
from pathlib import Path

from freehold import artifacts, files
from freehold.errors import UserError

SECONDS = 120
DOCKER_HUB = "https://index.docker.io/v1/"
CRANE_VERSION = "0.22.1"
CRANE_CHECKSUMS = {
    "Linux_x86_64": "0ab7a1d6932a213aed964ce97666c3077fe691c8606413674a8b3e0b9ec4cda0",
    "Linux_arm64": "898c0cff975f898a33e8c4580bdafb0e7c02c7faa33374e946762f97c4ab7110",
    "Darwin_x86_64": "6fedd06a648c11335f0e8b9547e4783002c30e9336047fec292942cd518bb799",
    "Darwin_arm64": "2231fc8df8806d20d680ff1225db44e095a55dd6ac1ae8eced4faf4b278b78fb",
}
CRANE_CONDA = {
    "Linux_x86_64": artifacts.CondaPackage(
        "crane=0.21.6=hfc2019e_0", "bin/crane", "8c441674d1e22470395633bc2affa2622fc617b67a78999f3e294cdd6682568b"
    )
}


class UnreadableError(UserError):
    """A registry lacks an image, refuses it, or does not answer."""


def read(source: str, *, config: bool = False) -> bytes:
    """Return the manifest of an image, or its configuration."""
    try:
        done = _run("config" if config else "manifest", source, seconds=SECONDS)
    except subprocess.TimeoutExpired:
        raise UnreadableError(f"{source} did not answer within {SECONDS} s.") from None
    if done.returncode:
        login = f"{shlex.quote(done.args[0])} auth login REGISTRY --username NAME --password-stdin"
        advice = f"Check its name. If it is private, run `docker login`, `podman login` or `{login}` on this machine."
        raise UnreadableError(f"Cannot read {source}. {advice}\n{done.stderr.decode(errors='replace').strip()}")
    return done.stdout


def download(source: str, folder: str, seconds: int) -> None:
    """Write an image with all its variants, unchanged, into an empty folder that `image_files.Folder` reads."""
    try:
        done = _run("pull", source, folder, "--format=oci", seconds=seconds)
    except subprocess.TimeoutExpired:
        raise UserError(
            f"{source} was not downloaded within {seconds} s. On a slow line, raise registry_push_seconds."
        ) from None
    if done.returncode:
        raise UserError(f"{source} was not downloaded: {done.stderr.decode(errors='replace').strip()}")


def _run(action: str, source: str, *more: str, seconds: int) -> subprocess.CompletedProcess[bytes]:
    image, env = source.removeprefix("docker://"), dict(os.environ)
    with tempfile.TemporaryDirectory() as folder:
        # crane ignores Podman's logins as soon as Docker has a config.json.
        if login := podman_login(image):
            Path(folder, "config.json").write_text(json.dumps({"auths": login}), encoding="utf-8")
            env["DOCKER_CONFIG"] = folder
        command = [crane(), action, image, *more]
        return subprocess.run(command, capture_output=True, timeout=seconds, env=env, check=False)


def podman_login(image: str) -> dict[str, object]:
    """Return what `podman login` or `skopeo login` has stored for an image, by Docker's name for its registry."""
    parts = re.sub(r"(:[\w.-]+)?(@.*)?$", "", image).split("/")
    running, home = os.environ.get("XDG_RUNTIME_DIR"), os.environ.get("XDG_CONFIG_HOME") or Path.home() / ".config"
    # The order is that of containers-auth.json(5). A login can be for a part of a registry.
    first = f"{running}/containers/auth.json" if running else f"/run/containers/{os.getuid()}/auth.json"
    for file in (os.environ.get("REGISTRY_AUTH_FILE") or first, f"{home}/containers/auth.json"):
        try:
            logins = files.read_json(Path(file)).get("auths") or {}
        except (OSError, ValueError, TypeError) as error:
            raise UserError(f"Cannot read the registry logins in {file}: {error}") from None
        for end in range(len(parts), 0, -1):
            if login := logins.get("/".join(parts[:end])):
                return {DOCKER_HUB if parts[0] == "docker.io" else parts[0]: login}
    return {}


def crane() -> str:
    """Return the path of the user's crane, or else download it."""
    if found := shutil.which("crane"):
        return found
    system = f"{platform.system()}_{platform.machine().replace('aarch64', 'arm64')}"
    advice = "Freehold reads images from other registries with crane. Install it."
    if system not in CRANE_CHECKSUMS:
        raise UserError(f"{advice} Freehold has no download for {system}.")
    releases = "https://github.com/google/go-containerregistry/releases/download"
    wanted = artifacts.Artifact(
        *("crane", CRANE_VERSION, f"crane-{CRANE_VERSION}-{system}", ""),
        release=f"{releases}/v{CRANE_VERSION}/go-containerregistry_{system}.tar.gz",
        release_member="crane",
        release_sha256=CRANE_CHECKSUMS[system],
        conda=CRANE_CONDA.get(system),
    )
    try:
        file: Path = artifacts.fetch(wanted)
    except artifacts.ArtifactError as error:
        raise UserError(f"{advice} Otherwise it uses its own crane, but {error}") from None
    file.chmod(0o755)
    return str(file)
