"""Read images from other registries: with the user's skopeo, which has their settings, or else with a pinned crane.

A source is `docker://` and the name of an image.
"""

import os
import platform
import shlex
import shutil
import subprocess
from pathlib import Path

from freehold import artifacts
from freehold.errors import UserError

SECONDS, DOWNLOAD_RETRIES = 120, 3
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
    if program := _skopeo():
        command, login = [*program, "inspect", "--raw", *["--config"] * config, source], "skopeo login REGISTRY"
    else:
        command = [crane(), "config" if config else "manifest", source.removeprefix("docker://")]
        login = f"{shlex.quote(command[0])} auth login REGISTRY --username NAME --password-stdin"
    try:
        done = subprocess.run(command, capture_output=True, timeout=SECONDS, check=False)
    except subprocess.TimeoutExpired:
        raise UnreadableError(f"{source} did not answer within {SECONDS} s.") from None
    if done.returncode:
        advice = f"Check its name. If it is private, run `docker login` or `{login}` on this machine."
        raise UnreadableError(f"Cannot read {source}. {advice}\n{done.stderr.decode(errors='replace').strip()}")
    return done.stdout


def download(source: str, folder: str, seconds: int) -> None:
    """Write an image with all its variants, unchanged, into an empty folder that `image_files.Folder` reads."""
    if program := _skopeo():
        options = ("--quiet", "--all", "--preserve-digests", "--remove-signatures", f"--retry-times={DOWNLOAD_RETRIES}")
        command = [*program, "copy", *options, source, f"dir:{folder}"]
    else:
        command = [crane(), "pull", "--format=oci", source.removeprefix("docker://"), folder]
    try:
        done = subprocess.run(command, capture_output=True, timeout=seconds, check=False)
    except subprocess.TimeoutExpired:
        raise UserError(
            f"{source} was not downloaded within {seconds} s. On a slow line, raise registry_push_seconds."
        ) from None
    if done.returncode:
        raise UserError(f"{source} was not downloaded: {done.stderr.decode(errors='replace').strip()}")


def _skopeo() -> list[str]:
    """Return how a command of skopeo begins, or nothing if it is not installed."""
    # Podman reads this variable, but skopeo 1.9 does not.
    settings = [f"--registries-conf={file}"] if (file := os.environ.get("CONTAINERS_REGISTRIES_CONF")) else []
    # By default, skopeo needs the user's policy file, which a controller may not have.
    return ["skopeo", *settings, "--insecure-policy"] if shutil.which("skopeo") else []


def crane() -> str:
    """Return the path of the user's crane, or else download it."""
    if found := shutil.which("crane"):
        return found
    system = f"{platform.system()}_{platform.machine().replace('aarch64', 'arm64')}"
    advice = "Freehold reads images from other registries with skopeo or crane. Install one of them."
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
