"""A container in which an ordinary user has Python, git and SSH. Folders stand in for the internet."""

import json
import os
import shutil
import subprocess
import sys
import tomllib
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from freehold import artifacts, paths, prerequisites
from freehold.compose.read import program
from freehold.images import image_sources
from freehold.lab import Lab, images
from freehold.lab.podman import podman
from freehold.sample.image_bases import PYTHON
from freehold.terminal.progress import Phase
from tests import ROOT

USER, HOME = "ada", "/home/ada"
PYTHON_FOLDER = "/opt/python"
REGISTRY = "127.0.0.1:5000"
# The base image is that of a server.
ONLY_A_LAPTOP = f"""
SUDO_FORCE_REMOVE=yes apt-get -qq purge sudo openssh-server nftables iproute2 procps
useradd --create-home {USER}
git config --system safe.directory '*'
"""
ABSENT = ("sudo", "podman", "docker", "skopeo", "mmdebstrap", "make", "gcc", "ip")
ENVIRONMENT = {
    "PATH": f"{HOME}/.local/bin:/usr/bin:/bin:/given/programs:{PYTHON_FOLDER}/bin",
    "PIP_NO_INDEX": "1",
    "PIP_FIND_LINKS": "/given/wheels",
    "FREEHOLD_ARTIFACTS": "/given/artifacts",
}


@dataclass(frozen=True)
class Laptop:
    """The running container. `given` is its folder /given."""

    container: str
    given: Path

    def run(self, command: str, folder: str = ".") -> str:
        """Return what a line of shell prints, in a folder of the user."""
        options = [f"--user={USER}", *(f"--env={name}={value}" for name, value in ENVIRONMENT.items())]
        return podman("exec", *options, self.container, "bash", "-ec", f"cd; mkdir -p {folder}; cd {folder}; {command}")

    def offer(self, image: str, name: str) -> str:
        """Put an image of this machine into a registry that only the laptop reaches, and return its name there."""
        podman("save", "--quiet", f"--output={self.given / 'image.tar'}", image)
        (self.given / "image.tar").chmod(0o644)
        self.run(f"crane push /given/image.tar {REGISTRY}/{name}")
        (self.given / "image.tar").unlink()
        return f"{REGISTRY}/{name}"


def _wheels() -> Path:
    """Return a folder with the packages that Freehold and the shop require, each for its Python."""
    project = tomllib.loads((ROOT / "pyproject.toml").read_text("utf-8"))
    wanted = [*project["project"]["dependencies"], *project["build-system"]["requires"]]
    platforms = [f"--platform=manylinux{one}_{os.uname().machine}" for one in ("2014", "_2_28", "_2_34")]
    folder = paths.cache_folder() / "wheels/laptop"
    options = ("--quiet", "--only-binary=:all:", f"--dest={folder}")
    subprocess.run([sys.executable, "-m", "pip", "download", *options, *platforms, *wanted], check=True)
    shop = ("--no-deps", f"--python-version={PYTHON}", f"--requirement={ROOT / 'app/requirements.txt'}")
    subprocess.run([sys.executable, "-m", "pip", "download", *options, *platforms, *shop], check=True)
    return folder


def _fill(given: Path, lab: Lab) -> None:
    """Collect what a laptop would download, and the key that the provider has put on the servers."""
    shutil.copytree(_wheels(), given / "wheels")
    artifacts.link(given / "links")
    shutil.copytree(given / "links", given / "artifacts")
    (given / "programs").mkdir()
    registry = prerequisites.unpack("docker-registry", Phase("registry"), given / "unpack.log")
    for name, file in {"crane": image_sources.crane(), "docker-compose": program.path(), "registry": registry}.items():
        shutil.copy(str(file), given / "programs" / name)
    storage = {"filesystem": {"rootdirectory": "/var/tmp/registry"}}  # noqa: S108
    settings = {"version": "0.1", "storage": storage, "http": {"addr": REGISTRY}}
    (given / "registry.yml").write_text(json.dumps(settings), "utf-8")
    shutil.copy(lab.key, given / "key")
    subprocess.run(["git", "clone", "--quiet", "--dissociate", ROOT, given / "freehold"], check=True)
    subprocess.run(["chmod", "-R", "a+rX", given], check=True)


@contextmanager
def opened(lab: Lab, address: str, given: Path) -> Iterator[Laptop]:
    """Yield a laptop with this address in the lab's network. Freehold's repository is in /src/freehold."""
    image = images.derive("laptop", images.install_script("git", "openssh-client", "pipx") + ONLY_A_LAPTOP)
    _fill(given, lab)
    options = (f"--network={lab.network}", f"--ip={address}", f"--volume={given}:/given:ro")
    source = f"--volume={given / 'freehold'}:/src/freehold:ro"
    # Debian's Python is too old for the controller.
    python = f"--volume={Path(sys.base_prefix).resolve()}:{PYTHON_FOLDER}:ro"
    serve = ("/given/programs/registry", "serve", "/given/registry.yml")
    laptop = Laptop(podman("run", "--detach", *options, source, python, image, *serve).strip(), given)
    try:
        assert laptop.run(f"command -v {' '.join(ABSENT)} || true") == ""
        laptop.run("install -m 600 /given/key id_ed25519", ".ssh")
        yield laptop
    finally:
        podman("rm", "--force", "--time=0", laptop.container)
