"""A Compose service is built by the real Podman, and only what has changed reaches the registries."""

import os
import platform
import shutil
import subprocess
import tempfile
import uuid
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from freehold.compose.read.service import Declared, Source
from freehold.connect import lines
from freehold.deploy import from_compose, images, publishing, releases, sources
from freehold.errors import UserError
from freehold.images import engine, image_files, image_names
from freehold.terminal.progress import Phase
from tests.integration.containers import registry_hosts
from tests.integration.containers.registry_hosts import Host
from tests.unit.compose.projects import Shop

pytestmark = pytest.mark.slow("one minute", "containers")

Hosts = dict[str, Host]
NAME = f"test-{uuid.uuid4().hex[:8]}"
TAG = f"localhost/freehold-compose/{NAME}"
RECIPE = f"FROM scratch\nLABEL test={NAME}\nCOPY large /\nVOLUME /data/\nEXPOSE 80 53/udp\nCOPY code /\n"
# No Docker engine runs where the tests do. This checks the command line, and lets Podman do the work.
DOCKER = """#!/bin/sh
case "$*" in *--format=docker* | *--pull-always*) exit 125 ;; esac
echo "$@" >>"$0.log"
exec {podman} "$@"
"""


def podman(*words: str) -> str:
    return subprocess.run(["podman", *words], stdout=subprocess.PIPE, text=True, check=True).stdout


@pytest.fixture
def hosts(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Hosts]:
    (scratch := tmp_path / "scratch").mkdir()
    monkeypatch.setattr(image_files, "scratch", lambda: scratch)
    with registry_hosts.running(tmp_path) as found:
        for host in found.values():
            (host.folder / "machine").write_text(platform.machine(), "utf-8")
        yield found
    if made := podman("images", "--quiet", "--all", f"--filter=label=test={NAME}").split():
        podman("rmi", "--force", "--ignore", *made)


@pytest.fixture
def source(tmp_path: Path) -> Source:
    (folder := tmp_path / "app").mkdir()
    for name, text in {"Dockerfile": RECIPE, "large": "small", "code": "1"}.items():
        (folder / name).write_text(text, "utf-8")
    return Source(context=folder)


def deploy(hosts: Hosts, source: Source) -> images.Image:
    log, current = image_files.scratch().with_name("build.log"), Phase("image")
    with (
        lines.started(registry_hosts.log_ins(hosts), publishing.MACHINE, 60) as app_hosts,
        registry_hosts.opened(hosts) as registries,
    ):
        target = publishing.Target(registries, app_hosts)
        return images.provide(target, "shop", source, NAME, current, log=log)


def test_a_changed_line_in_a_large_image_sends_under_5_mb(
    hosts: Hosts, source: Source, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "app/large").write_bytes(os.urandom(20_000_000))
    first = deploy(hosts, source)
    assert first.declared == Declared(("/data",), (80,))
    assert 20_000_000 < sum(host.received() for host in hosts.values()) < 21_000_000

    (tmp_path / "app/code").write_text("2", "utf-8")
    second = deploy(hosts, source)
    assert second != first
    assert sum(host.received() for host in hosts.values()) < 5_000_000
    assert sum(file.stat().st_size for file in image_files.scratch().rglob("*")) < 10_000

    # Another operator has no note of the last push.
    for note in image_files.scratch().iterdir():
        note.unlink()
    assert deploy(hosts, source) == second
    with monkeypatch.context() as patch:
        patch.delattr(engine, "save")
        assert deploy(hosts, source) == second

    # In a store of its own, Podman must read every layer.
    with tempfile.TemporaryDirectory() as short:
        store = (f"--root={tmp_path}/store", f"--runroot={short}", "--storage-driver=vfs")
        podman(*store, "pull", "--tls-verify=false", f"{hosts['b'].address}/{second.name}")
    assert {file.read_text("utf-8") for file in tmp_path.glob("store/vfs/dir/*/code")} == {"2"}


def test_the_image_is_built_for_the_hosts(hosts: Hosts, source: Source) -> None:
    machine = "x86_64" if platform.machine() == "aarch64" else "aarch64"
    native = deploy(hosts, source)
    for host in hosts.values():
        (host.folder / "machine").write_text(machine, "utf-8")
    with pytest.raises(UserError, match=f"is not built for {image_names.architecture(machine)}"):
        deploy(hosts, Source(context=source.context, options=(f"--platform=linux/{engine.inspect(TAG).architecture}",)))
    # For `FROM scratch`, Podman 4.3 takes cached layers of any architecture.
    assert deploy(hosts, Source(context=source.context, options=("--no-cache",))) != native
    assert engine.inspect(TAG).architecture == image_names.architecture(machine)


def test_an_image_of_a_registry_needs_no_engine(hosts: Hosts, source: Source, monkeypatch: pytest.MonkeyPatch) -> None:
    name = f"{hosts['b'].address}/vendor/database:1"
    podman("build", f"--tag={TAG}", str(source.context))
    podman("push", "--tls-verify=false", TAG, name)
    monkeypatch.delattr(engine, "_run")
    found = deploy({"a": hosts["a"]}, Source(name))
    assert (found.declared, hosts["a"].holds(found.name)) == (Declared(("/data",), (80,)), True)
    assert image_names.declared_volumes(image_names.resolve(name, "", [], lambda _: False)) == ["/data/"]


def test_the_engine_gives_only_what_no_registry_has_and_only_by_its_name(hosts: Hosts, source: Source) -> None:
    podman("build", f"--tag={TAG}", f"--tag={(name := f'{hosts["b"].address}/{NAME}-own:1')}", str(source.context))
    assert hosts["a"].holds(deploy(hosts, Source(name)).name)
    with pytest.raises(UserError, match="Cannot read"):
        deploy(hosts, Source(name, pull_policy="always"))
    # Podman finds the build of a project by these too.
    for other in (NAME, engine.inspect(TAG).id):
        with pytest.raises(UserError, match="lacks the image"):
            deploy(hosts, Source(other, pull_policy="never"))


def test_an_unchanged_image_keeps_its_digest_until_the_file_asks_for_another(
    hosts: Hosts, source: Source, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    record, shop = releases.Record("a"), Shop(tmp_path / "shop")

    @contextmanager
    def opened(_: str) -> Iterator[publishing.Target]:
        log_ins = registry_hosts.log_ins(hosts)
        with lines.started(log_ins, publishing.MACHINE, 60) as app_hosts, registry_hosts.opened(hosts) as registries:
            yield publishing.Target(registries, app_hosts)

    def deployed(code: str, keys: str = "") -> images.Image:
        (tmp_path / "app/code").write_text(code, "utf-8")
        podman("build", f"--tag=localhost/{NAME}:1", f"--tag=localhost/{NAME}:2", str(source.context))
        plan = shop.plan(f"db: {{{keys or f'image: localhost/{NAME}:1'}}}")
        found, (service,) = from_compose._build_and_push("test", plan, tmp_path)[0]["db"], plan.applications
        service.entry["image"], service.declared = found.name, found.declared
        record.applied.update(sources.noted(plan, {}))
        return found

    monkeypatch.setattr(publishing, "opened", opened)
    monkeypatch.setattr(releases, "read", lambda _: record)
    first = deployed("1")
    assert deployed("2") == first
    assert (updated := deployed("2", f"image: localhost/{NAME}:1, pull_policy: always")) != first
    assert deployed("3") == updated
    assert deployed("3", f"image: localhost/{NAME}:2") != updated


def test_docker_gets_its_own_options(
    hosts: Hosts, source: Source, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (docker := tmp_path / "docker").write_text(DOCKER.format(podman=shutil.which("podman")), "utf-8")
    docker.chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}{os.pathsep}{os.environ['PATH']}")
    monkeypatch.setenv(engine.VARIABLE, "docker")
    built = deploy(hosts, Source(context=source.context, options=("--pull-always",)))
    assert deploy(hosts, Source(TAG)) == built
    assert f"save --platform=linux/{engine.inspect(TAG).architecture} " in (tmp_path / "docker.log").read_text("utf-8")
    with pytest.raises(UserError, match="could be a setting of Docker"):
        deploy(hosts, Source(context=source.context, arguments=(("DOCKER_TOKEN", "1"),)))
    (tmp_path / "app/.containerignore").write_text(".env", "utf-8")
    with pytest.raises(UserError, match=r"Rename it to \.dockerignore"):
        deploy(hosts, source)
