"""A CI job builds what the last deploy built, without its .env, and sees what else has changed."""

import json
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from freehold.deploy import from_ci, sources
from freehold.deploy.key_client import Rights
from freehold.errors import UserError
from freehold_agent.keys import wishes
from tests.unit.compose.projects import Shop

WEB = """
web: {<<: &common {build: {context: app, args: {API: "${API:-local}", PRICE: $$5}}, environment: {A: 1}},
      ports: ["${PORT}:80"], mem_limit: "${MEMORY}", read_only: "${LOCKED}", env_file: .env,
      command: ["run", "${PASSWORD:?}"], volumes: ["./app.conf:/etc/app.conf:ro"]},
worker: {<<: *common},
cache: {image: "localhost/cache:1"}
"""
FILES = {
    ".env": "API=production\nPORT=80\nMEMORY=64m\nLOCKED=true\nPASSWORD=hunter2\n",
    "app.conf": "a",
    "app/Dockerfile": "FROM scratch",
    "more/compose.yaml": "services: {job: {build: {args: [API]}, image: made}, same: {image: made}}",
    "more/Dockerfile": "FROM scratch",
}


@pytest.fixture
def deployed(shop: Shop, tmp_path: Path):
    """Return the plan of a deploy, what the key learns of it, and a checkout in another place."""
    shop.write(FILES | {"compose.yaml": ""})
    for words in (["init", "--quiet"], ["add", "compose.yaml", "app.conf", "app", "more"]):
        subprocess.run(["git", *words], cwd=shop.folder, check=True)
    plan = shop.plan(WEB, "include: [more/compose.yaml]\n")
    for one in plan.applications:
        one.entry["image"] = "shop@sha256:0"
    text = sources.noted(plan, sources.written(plan, plan.services[0].document))["shop" + wishes.SOURCES]
    assert [word for word in ("hunter2", "production", '".env"', str(tmp_path)) if word in text] == []
    shutil.copytree(shop.folder, folder := tmp_path / "checkout", ignore=shutil.ignore_patterns(".env", ".git"))
    return plan, Rights("ci/shop", "shop", {}, {}, json.loads(text)), folder


def test_the_job_builds_the_same_and_needs_only_the_variables_of_builds(deployed, monkeypatch) -> None:
    plan, rights, folder = deployed
    with pytest.raises(UserError, match=r"made its images with API\. Set"):
        from_ci._sources(rights, folder)
    monkeypatch.setenv("API", "production")
    found = {name: repr(one).replace("/checkout", "/shop") for name, one in from_ci._sources(rights, folder).items()}
    assert found == {one.name: repr(one.source) for one in plan.applications}


@pytest.mark.parametrize(
    ("name", "old", "new", "changes"),
    [
        ("compose.yaml", "name: shop\n", "# Hello\nname:   'shop'\nx-unused: 1\n", []),
        ("compose.yaml", "cache:1", "cache:2", []),
        ("compose.yaml", "PRICE: $$5", "OTHER: 1", []),
        ("compose.yaml", "A: 1", "A: 2", [f"compose.yaml: services.{one}.environment" for one in ("web", "worker")]),
        ("compose.yaml", "worker:", "new:", ["compose.yaml: services.new", "compose.yaml: services.worker"]),
        ("compose.yaml", "include:", "volumes: {a: {}}\ninclude:", ["compose.yaml: volumes"]),
        ("more/compose.yaml", "same: {", "same: {user: a, ", ["more/compose.yaml: services.same.user"]),
        ("app.conf", "a", "b", ["app.conf"]),
    ],
)
def test_changes_other_than_images_are_named(deployed, name: str, old: str, new: str, changes: list[str]) -> None:
    _, rights, folder = deployed
    text = (folder / name).read_text("utf-8")
    assert old in text
    (folder / name).write_text(text.replace(old, new), "utf-8")
    assert sources.changes(rights.sources, folder) == changes


def test_another_folder_is_refused(deployed) -> None:
    _, rights, folder = deployed
    with pytest.raises(UserError, match=r"Run this in the folder of compose\.yaml"):
        sources.changes(rights.sources, folder / "app")


def test_a_ci_job_needs_neither_ansible_nor_cryptography() -> None:
    """The jobs in docs/ci install only a few small libraries."""
    code = "import sys; sys.modules.update(ansible=None, cryptography=None); import freehold.deploy.from_ci"
    subprocess.run([sys.executable, "-c", code], check=True)
