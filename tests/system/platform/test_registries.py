"""The registries copy images from each other, and remove old ones (docs/reference/services.md#images)."""

import json
import uuid
from pathlib import Path

import pytest

from freehold.deploy import publishing
from freehold.images import image_files
from freehold.terminal.progress import Phase
from tests.support import images
from tests.support.site import Site

DATA = "/var/lib/docker-registry/docker"
REPOSITORIES = f"{DATA}/registry/v2/repositories"
TEND = "sudo systemctl start freehold-images.service"


def revisions(site: Site, host: str, repository: str) -> str:
    return site.ask(host, f"sudo find {REPOSITORIES} -path '*/{repository}/_manifests/revisions/*/link'").strip()


def test_an_image_is_sent_once_and_removed_when_it_is_old(site: Site, tmp_path: Path) -> None:
    (code := tmp_path / "code").write_text(uuid.uuid4().hex, "utf-8")
    archive = tmp_path / "changed.tar"
    digest = images.variant(site.lab.state / "artifacts/orders.tar", archive, "changed", {"opt/code": code})
    with image_files.archive(archive) as opened:
        manifest = json.load(opened.open(digest))
    with publishing.opened(site.inventory) as target:
        assert target.publish("unused", archive, Phase("image")).name == f"unused@{digest}"
        assert target.registries.sent == manifest["config"]["size"] + manifest["layers"][-1]["size"]
    for host in site.groups["registry"]:
        site.ask(host, TEND)
        assert digest.removeprefix("sha256:") in revisions(site, host, "unused")
        site.ask(host, f"sudo find {REPOSITORIES}/unused -type f -exec touch -d '4 days ago' {{}} + && {TEND}")
        assert not revisions(site, host, "unused")
        assert revisions(site, host, "orders")


def test_an_empty_registry_fills_itself(site: Site) -> None:
    if len(site.groups["registry"]) < 2:
        pytest.skip("needs two registries")
    host, running = site.groups["registry"][0], "sudo podman inspect --format '{{.ImageName}}' orders-api-1"
    digest = site.ask(site.groups["app"][0], running).strip().rpartition(":")[2]
    site.ask(host, f"sudo rm -r {DATA} && {TEND}")
    assert digest in revisions(site, host, "orders")
