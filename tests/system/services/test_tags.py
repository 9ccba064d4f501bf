"""A service names its image by a tag in another registry, and has no number (docs/reference/services.md)."""

import json
import socket
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import pytest

from freehold.errors import UserError
from freehold.images import image_names, image_sources
from freehold.lab import hosts
from freehold.lab.podman import podman
from freehold.operations.platform import changed_images
from freehold.running import registries
from freehold.state import service_numbers
from tests.support import archives, deploys, images, people, ports, watch
from tests.support.commands import freehold
from tests.support.needs import variables_file
from tests.support.site import Site
from tests.system.services.declared import IDLE, Declared

pytestmark = pytest.mark.slow("two minutes", "kinds")

NAME, REGISTRY = "tagged", "registry.example.com"
REPOSITORY = f"{REGISTRY}/acme/shop"
SECONDS = 600


@dataclass
class Vendor:
    """A registry on this machine, which the lab's hosts cannot reach."""

    address: str
    folder: Path
    base: Path

    def publish(self, tag: str, label: str, added: dict[str, Path] | None = None) -> str:
        """Push another image, in Docker's format as most vendors do. Return the name that the platform gives it."""
        images.variant(self.base, archive := self.folder / "image.tar", label, added)
        digest = archives.push(archive, f"{self.address}/acme/shop:{tag}", in_dockers_format=True)
        return f"{REPOSITORY}@{digest}"


@contextmanager
def serving(site: Site, folder: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Vendor]:
    """Run the registry from the image of the lab's hosts, as the mirror of a name that does not exist."""
    (port,) = ports.free(1)
    address, crane = f"127.0.0.1:{port}", folder / "crane"
    crane.write_text(f'#!/bin/bash\nexec "{image_sources.crane()}" "${{@/#{REGISTRY}/{address}}}"\n', "utf-8")
    crane.chmod(0o755)
    monkeypatch.setenv("PATH", str(folder), prepend=":")
    config = {"version": "0.1", "storage": {"filesystem": {"rootdirectory": "/srv"}}, "http": {"addr": address}}
    image = podman("inspect", "--format={{.Image}}", hosts.container_of(site.lab, site.groups["app"][0])).strip()
    serve = f"echo '{json.dumps(config)}' >/config.yml && exec docker-registry serve /config.yml"
    container = podman("run", "--detach", "--network=host", image, "sh", "-c", serve).strip()

    def silence() -> list[str]:
        with socket.socket() as line:
            return [f"{address} does not answer"] if line.connect_ex(("127.0.0.1", port)) else []

    try:
        watch.wait_for(silence)
        yield Vendor(address, folder, site.lab.state / "artifacts/orders.tar")
    finally:
        podman("rm", "--force", "--time=0", container)


VENDORS: list[Vendor] = []


def declare(declared: Declared) -> None:
    (folder := declared.folder / "vendor").mkdir()
    monkeypatch = declared.stack.enter_context(pytest.MonkeyPatch.context())
    VENDORS.append(vendor := declared.stack.enter_context(serving(declared.site, folder, monkeypatch)))
    vendor.publish("1.4", "first")
    declared.entries[NAME] = IDLE | {"image": f"{REPOSITORY}:1.4"}


@pytest.fixture
def vendor() -> Vendor:
    return VENDORS[-1]


def running(site: Site) -> set[str]:
    """Return the images of the replicas, without the platform's registry."""
    said = site.ask_all(site.groups["app"], f"sudo podman inspect --format '{{{{.ImageName}}}}' {NAME}-1")
    return {str(one).strip().partition("/")[2] for one in said.values()}


def number(site: Site) -> str:
    record = json.loads((site.lab.state / service_numbers.FILE).read_bytes())
    (found,) = (number for number, name in record.items() if name == NAME)
    return str(found)


def test_a_tag_is_resolved_when_it_is_deployed(site: Site, vendor: Vendor) -> None:
    assert running(site) == {first := vendor.publish("1.4", "first")}
    assert f"10.89.{number(site)}.1/" in site.ask(site.groups["app"][0], f"ip address show svc-{number(site)}")
    moved = vendor.publish("1.4", "moved")
    freehold("deploy", NAME, f"{REPOSITORY}:1.4", seconds=SECONDS)
    assert first in freehold("history", NAME)
    for image, file, message in (
        (f"{REPOSITORY}:1.5", None, "Check its name"),
        ("acme/shop:1.4", None, "REGISTRY/REPOSITORY:TAG"),
        ("own", variables_file(site), "podman save"),
    ):
        status, printed = deploys.run(NAME, image, file)
        assert status != 0
        assert message in printed, deploys.complaint(printed)
    assert (running(site), changed_images.due(site.inventory)) == ({moved}, [])


def test_a_changed_tag_holds_up_long_commands(site: Site, declared: Declared, vendor: Vendor) -> None:
    with declared.trying(NAME, image=f"{REPOSITORY}:1.6"):
        with pytest.raises(UserError, match="Check its name"):
            changed_images.due(site.inventory)
        vendor.publish("1.6", "following")
        for command in (["replace-ca"], ["secrets", "rotate"]):
            with pytest.raises(AssertionError, match=f"`image` of {NAME} has changed"):
                freehold(*command)


@pytest.fixture
def registry(site: Site) -> Iterator[registries.Registries]:
    with registries.opened({host: site.log_ins[host] for host in site.groups["registry"]}) as opened:
        yield opened


def test_an_archive_may_lack_the_variants_that_no_host_needs(registry: registries.Registries, tmp_path: Path) -> None:
    """`docker save` writes such archives of images that it has pulled."""
    archive = archives.write(tmp_path / "saved.tar", "arm64", "amd64", lacking="arm64")
    found = image_names.resolve("saved", archive, ["x86_64"], registry.holds)
    registry.push(found.image, found.source)
    assert registry.holds(found.image)


def test_a_digest_of_several_variants_brings_only_one(registry: registries.Registries, vendor: Vendor) -> None:
    archive = archives.write(vendor.folder / "both.tar", "arm64", "amd64")
    both = f"{REPOSITORY}@{archives.push(archive, f'{vendor.address}/acme/shop:both')}"
    found = image_names.resolve(both, "", ["x86_64"], registry.holds)
    registry.push(found.image, found.source)
    assert (registry.holds(found.image), registry.holds(both)) == (True, False)


def test_an_image_for_another_architecture_is_refused_before_it_is_pushed(tmp_path: Path) -> None:
    status, printed = deploys.run("orders-api", "laptop", Path(archives.write(tmp_path / "arm.tar", "arm64")))
    assert status != 0
    assert "laptop is not built for amd64, only for arm64" in printed, deploys.complaint(printed)


def during_change(declared: Declared) -> Iterator[None]:
    """No replica runs after a change of the number, as after a removal. The recorded image lacks the new program."""
    site, program, former = declared.site, declared.folder / "serve.py", number(declared.site)
    program.write_text("import runpy\nrunpy.run_module('http.server', run_name='__main__')\n", encoding="utf-8")
    following = VENDORS[-1].publish("3", "with a program", {"opt/serve.py": program})
    web = {"port": 9000, "routes": [{"path": "/apt/"}], "command": ["python3", "/opt/serve.py", "9000", "-d", "/etc"]}
    declared.entries[NAME] |= web | {"number": 62, "image": f"{REPOSITORY}:3"}
    yield
    assert running(site) == {following}
    assert f"svc-{former}:" not in site.ask(site.groups["app"][0], "ip address")
    with people.browser(site) as client:
        watch.wait_for(lambda: [] if (answer := client.get("/apt/")).is_success else [answer.text])


def during_rest(declared: Declared, _: list[str]) -> Iterator[None]:
    """A converge does not resolve the tag again."""
    before = running(declared.site)
    VENDORS[-1].publish("3", "moved")
    yield
    assert running(declared.site) == before
