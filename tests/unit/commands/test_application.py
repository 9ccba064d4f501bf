"""Commands in the folder of an application, before and after a deploy has linked it."""

import os
import shutil
from pathlib import Path

import pytest

from freehold import cli, paths
from freehold.compose import record
from freehold.compose.read import naming, program
from freehold.deploy import from_compose
from freehold.operations.backup import service_database
from freehold.operations.monitoring import logs
from freehold.state import links

WEB = "services: {web: {image: '${TAG:?is needed only for a deploy}'}}\n"


@pytest.fixture
def blog(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Return the folder of an application that was deployed to the inventory production of the project next to it."""
    program.path()  # before the home folder with its cache changes
    monkeypatch.setattr(os, "environ", {"XDG_CONFIG_HOME": str(tmp_path / "settings"), "HOME": str(tmp_path / "home")})
    monkeypatch.setattr(paths, "IN_CHECKOUT", False)
    for folder in ("lab", "production", "staging"):
        (tmp_path / "project/inventories" / folder).mkdir(parents=True)
    (tmp_path / "blog/docker").mkdir(parents=True)
    (tmp_path / "blog/docker/compose.yaml").write_text(WEB, "utf-8")
    monkeypatch.chdir(tmp_path / "project")
    for inventory in ("lab", "production"):
        with record.changed(record.file_of(inventory), "blog", [{"name": "blog-web"}, {"name": "blog-worker"}], {}):
            from_compose._link(inventory, tmp_path / "blog/docker/compose.yaml")
    with record.changed(record.file_of("production"), "preview", [{"name": "preview-web"}], {}):
        pass
    return tmp_path / "blog"


@pytest.fixture
def asked(monkeypatch: pytest.MonkeyPatch):
    """Return a function that runs `logs` in a folder, and returns its project, inventory and services."""
    monkeypatch.setattr(logs, "show", lambda name, one: (paths.project().name, name, one.service, one.exactly))

    def run(folder: Path, *words: str, **environment: str) -> object:
        folder.mkdir(parents=True, exist_ok=True)
        with monkeypatch.context() as patch:
            patch.setattr(os, "environ", {**os.environ, **environment})
            patch.chdir(folder)
            return cli.freehold.main(["logs", *words], standalone_mode=False)

    return run


def test_a_linked_folder_has_its_inventory_and_short_names(blog: Path, asked) -> None:
    for folder in (blog, blog / "docker", blog / "src/deep"):
        assert asked(folder) == ("project", "production", "", ["blog-web", "blog-worker"])
    for name in ("web", "blog-web"):
        assert asked(blog, name) == ("project", "production", "blog-web", ["blog-web"])
    assert asked(blog, "web.report")[2:] == ("blog-web.report", [])
    assert asked(blog, "haproxy")[2:] == ("haproxy", [])


def test_the_user_overrides_the_link(blog: Path, asked) -> None:
    assert asked(blog, "web", "--inventory=lab")[:3] == ("project", "lab", "blog-web")
    with pytest.raises(naming.NoProjectError, match="blog is not deployed to staging"):
        asked(blog, "web", FREEHOLD_INVENTORY="staging")
    (blog.parent / "other/inventories/lab").mkdir(parents=True)
    assert asked(blog, "web", FREEHOLD_PROJECT=str(blog.parent / "other")) == ("other", "lab", "web", [])


def test_files_of_a_repository_neither_change_nor_bring_a_link(blog: Path, asked) -> None:
    assert [file.name for file in blog.rglob("*") if file.is_file()] == ["compose.yaml"]
    for copy in (blog.with_name("clone"), blog / "vendor"):
        shutil.copytree(blog / "docker", copy)
        with pytest.raises(paths.NoProjectError):
            asked(copy, "web")
    (blog / "inventories/production").mkdir(parents=True)
    assert asked(blog, "web")[:2] == ("project", "production")


def test_a_link_to_servers_stays_until_they_are_gone(blog: Path, asked) -> None:
    assert f"delete {links.file_of(blog)}" in links.add(blog, "staging")
    assert asked(blog, "web")[1] == "production"
    shutil.rmtree(paths.inventory("production"))
    with pytest.raises(links.BrokenLinkError, match="production, which does not exist"):
        asked(blog, "web")
    assert links.add(blog, "staging").startswith("Linked")


def test_the_project_and_the_home_folder_are_never_linked(blog: Path) -> None:
    for folder in (paths.project(), Path.home(), blog.parent):
        assert (links.add(folder, "production"), links.file_of(folder).exists()) == ("", False)


@pytest.mark.parametrize(
    ("shell", "files", "project"),
    [
        ({"COMPOSE_PROJECT_NAME": "preview"}, {}, "preview"),
        ({"COMPOSE_PROJECT_NAME": "blog"}, {".env": "COMPOSE_PROJECT_NAME=preview"}, "blog"),
        ({}, {".env": "COMPOSE_PROJECT_NAME=preview", "compose.yaml": f"name: blog\n{WEB}"}, "preview"),
        ({"STAGE": "preview"}, {"compose.yaml": f"name: ${{STAGE:-blog}}\n{WEB}"}, "preview"),
        ({}, {".env": "COMPOSE_FILE=compose.yaml:more.yaml", "more.yaml": "name: preview"}, "preview"),
    ],
)
def test_the_project_is_chosen_as_for_a_deploy(blog: Path, asked, capsys, *, shell, files, project) -> None:
    for name, text in files.items():
        (blog / "docker" / name).write_text(text, "utf-8")
    capsys.readouterr()
    assert asked(blog / "docker", "web", **shell)[2] == f"{project}-web"
    assert capsys.readouterr() == ("", f"Compose project: {project}\n")


def test_no_other_project_stands_in_for_one_that_is_not_deployed(blog: Path, asked) -> None:
    for words in ((), ("web",)):
        with pytest.raises(naming.NoProjectError, match="typo is not deployed to production, which has blog, preview"):
            asked(blog, *words, COMPOSE_PROJECT_NAME="typo")


def test_files_with_other_names_must_agree(blog: Path, asked) -> None:
    (blog / "docker/compose.yaml").rename(blog / "docker/live.yaml")
    assert asked(blog, "web")[2] == "blog-web"
    (blog / "docker/preview.yaml").write_text(f"name: preview\n{WEB}", "utf-8")
    with pytest.raises(naming.NoProjectError, match="has the Compose projects blog, preview"):
        asked(blog, "web")


def test_a_link_that_names_a_project_does_not_choose_it(blog: Path, asked) -> None:
    links.file_of(blog).write_text(links.file_of(blog).read_text().replace("{", '{"application": "preview",'))
    assert asked(blog, "web")[2] == "blog-web"


def test_restore_takes_the_short_name(blog: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    restored = []
    monkeypatch.setattr(service_database, "restore", lambda _, service, *__: restored.append(service))
    monkeypatch.chdir(blog)
    cli.freehold.main(["restore", "--service", "web", "--to", "2026-01-05 14:30"], standalone_mode=False)
    assert restored == ["blog-web"]
