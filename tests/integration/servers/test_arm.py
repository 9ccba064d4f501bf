"""What an ARM server would get, as far as QEMU can run single programs."""

import io
import json
import subprocess
import sys
import tarfile
from pathlib import Path

import pytest
import yaml

from freehold import artifacts, paths
from freehold.images import image_files, image_names
from freehold.lab import debian
from freehold.lab.machine import run
from freehold.sample import image_bases
from tests.support import archives

QEMU = "qemu-aarch64-static"
# VictoriaLogs knows its version only where its vendor has built it.
QUESTIONS = {"jaeger": "version", "oauth2_proxy": "--version", "victorialogs": "--help"}
LOAD = """
import ctypes, glob, importlib, pkgutil, platform, sys, orders
compiled = [ctypes.CDLL(one) for one in glob.glob(sys.argv[1] + "/**/*.so", recursive=True)]
names = [one.name for one in pkgutil.walk_packages(orders.__path__, "orders.")]
ours = [importlib.import_module(name) for name in names if "__main__" not in name]
print(platform.machine(), len(compiled), len(ours))
"""

pytestmark = pytest.mark.slow("15 minutes", "arm")


def bootstrap(target: str, packages: list[str], *options: str) -> None:
    """Unpack Debian's packages for ARM, without running any of their scripts."""
    wanted = ("--variant=extract", "--architectures=arm64", f"--include={','.join(packages)}")
    run("mmdebstrap", "--quiet", *wanted, *options, debian.SUITE, target, *debian.apt_sources())


def test_debian_has_the_packages_of_all_roles() -> None:
    roles = [yaml.safe_load(file.read_text(encoding="utf-8")) or {} for file in paths.ROLES.glob("*/vars/main.yml")]
    lists = [value for role in roles for name, value in role.items() if name.endswith("_packages")]
    named = {one for found in lists if isinstance(found, list) for one in found}
    version = yaml.safe_load((paths.ROLES / "topology/defaults/main.yml").read_text())["topology_postgres_version"]
    packages = {one.replace("{{ __patroni_version }}", str(version)) for one in named} | {"keepalived"}
    assert {"patroni", "rabbitmq-server", "podman"} < packages
    bootstrap("/dev/null", sorted(packages), "--simulate")


@pytest.mark.parametrize("name", QUESTIONS)
def test_a_download_runs(name: str, tmp_path: Path) -> None:
    """Without a way to its vendor, it is built from its Go module."""
    (program := tmp_path / name).write_bytes(artifacts.obtain(name, "aarch64").read_bytes())
    program.chmod(0o755)
    said = subprocess.run([QEMU, program, QUESTIONS[name]], capture_output=True, text=True, check=True)
    assert said.stdout.strip() or said.stderr.strip()


def test_the_shop_is_built_for_arm_and_loads_there(tmp_path: Path) -> None:
    bootstrap(str(tmp_path / "layer.tar"), [*image_bases.PACKAGES, "base-files"])
    base = archives.write(tmp_path / "base.tar", "amd64", "arm64", layer=(tmp_path / "layer.tar").read_bytes())
    build = ["freehold.sample.app_image", "build", str(tmp_path), f"--base={base}", "--machine=aarch64"]
    subprocess.run([sys.executable, "-m", *build], check=True)

    file, root = tmp_path / "artifacts/orders.tar", tmp_path / "root"
    assert image_names.is_foreign(str(file), "x86_64")
    with image_files.archive(file) as archive:
        ((config, layers),) = archive.variants()
        for layer in layers:
            with tarfile.open(fileobj=io.BytesIO(archive.member(layer).read())) as tar:
                tar.extractall(root, [one for one in tar if not one.isdev()], filter="tar")  # links may be absolute
    env = dict(one.split("=", 1) for one in json.loads(config)["config"]["Env"])
    env["PYTHONPATH"] = ":".join(f"{root}{one}" for one in env["PYTHONPATH"].split(":"))
    python = [QEMU, "-L", str(root), str(root / "usr/bin/python3")]
    said = subprocess.check_output([*python, "-c", LOAD, root / "opt/orders/lib"], env=env, text=True).split()
    assert said[0] == "aarch64"
    assert all(int(count) > 0 for count in said[1:])
