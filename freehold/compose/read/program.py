"""Find Docker Compose on this machine, or download it (docs/decisions/0061-compose-reads-its-files.md)."""

import os
import platform
import shutil
import subprocess
from functools import cache
from pathlib import Path

from freehold import artifacts
from freehold.errors import UserError

VERSION = "5.5.1"
# Version 2 opens each `env_file` despite `--no-env-resolution`, before the plan can refuse it. So it fails here.
# The version's number would not do: some packages of version 5 report "dev".
PROBE = b"{name: probe, services: {one: {image: one, env_file: /dev/null/missing}}}"
CHECKSUMS = {
    "linux-x86_64": "db1889184726840f75c4f9c001048430d4f25b3be3cb084d3ddd762bc0aed576",
    "linux-aarch64": "732e3a84c1a0f67256ce80bc2598a24546b10ca05f9faa97efceb1171ece2ef7",
    "darwin-x86_64": "a264d61e824bf08a78867e59cdf32eb09f0aee9ecdf9f6ebfa43f76dc52880f1",
    "darwin-aarch64": "998735c9b6fe68a4f05895e6ea73d71ad06f9fc7046383ad89e47346781b6af5",
}
CONDA = {
    "linux-x86_64": artifacts.CondaPackage(
        f"docker-compose={VERSION}=hfc2019e_0",
        "bin/docker-compose",
        "d75e97f3af6d7175468ac80fe0af503535aeb642a3bf39f22d6f8a7801f07bc4",
    )
}
# Where `docker` looks for its plugins. The plugin also runs by itself.
PLUGINS = (
    "~/.docker/cli-plugins",
    *(f"{top}/{lib}/docker/cli-plugins" for top in ("/usr/local", "/usr") for lib in ("lib", "libexec")),
)


@cache
def path() -> Path:
    """Return the user's Compose if it is new enough, or else the pinned one."""
    return installed() or _downloaded()


def installed() -> Path | None:
    """Return the first Compose on this machine that is new enough."""
    for folder in (*(Path(one).expanduser() for one in PLUGINS), None):
        if (found := shutil.which("docker-compose", path=folder)) and _is_new_enough(found):
            return Path(found).absolute()
    return None


def _is_new_enough(program: str) -> bool:
    command = [program, f"--env-file={os.devnull}", "--file=-", "config", "--no-env-resolution"]
    # Without the user's environment, as the parser runs it. A wrapper that needs one does not count.
    env = {"HOME": str(Path.home())}
    try:
        done = subprocess.run(command, input=PROBE, capture_output=True, check=False, env=env)
    except OSError:
        return False
    return not done.returncode and b"env_file" in done.stdout


def _downloaded() -> Path:
    system = f"{platform.system().lower()}-{platform.machine().replace('arm64', 'aarch64')}"
    advice = "Freehold reads Compose files with Docker Compose. Install version 5 or newer."
    if system not in CHECKSUMS:
        raise UserError(f"{advice} Freehold has no download for {system}.")
    name = f"docker-compose-{system}"
    release = f"https://github.com/docker/compose/releases/download/v{VERSION}/{name}"
    wanted = artifacts.Artifact("docker-compose", VERSION, name, CHECKSUMS[system], release, conda=CONDA.get(system))
    try:
        file = artifacts.fetch(wanted)
    except artifacts.ArtifactError as error:
        raise UserError(f"{advice} Otherwise it uses version {VERSION}, but {error}") from None
    file.chmod(0o755)
    return file
