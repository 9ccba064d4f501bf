"""The files and commands of the steps in docs/reference/services.md work as they are written."""

import re
from collections.abc import Iterator
from http import HTTPStatus
from pathlib import Path

import pytest

from tests import ROOT
from tests.support import base_images, images, people
from tests.support.needs import asked, inside
from tests.support.pages import Page, run
from tests.support.site import Site

pytestmark = pytest.mark.slow("ten minutes", "tutorial")

PAGE = Page("docs/reference/services.md")
(ENTRY,) = (ROOT / name for name in PAGE.files(2))


@pytest.fixture
def folder(site: Site, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    """Yield an empty folder. The base image is the shop's, which has Python and psycopg, with root as its user."""
    base, archive = PAGE.block(1).split()[1], tmp_path / "base.tar"
    assert not ENTRY.exists()
    images.variant(site.lab.state / "artifacts/orders.tar", archive, "base", User="0")
    monkeypatch.setenv("PATH", str(ROOT / ".venv/bin"), prepend=":")
    monkeypatch.delenv("PYTHONDONTWRITEBYTECODE", raising=False)
    with base_images.served({base: archive}, tmp_path) as settings:
        monkeypatch.setenv("CONTAINERS_REGISTRIES_CONF", str(settings))
        (tmp_path / "hello").mkdir()
        run(f"podman rmi --ignore {base}")
        yield tmp_path / "hello"
        ENTRY.unlink(missing_ok=True)
        run(f"podman rmi --ignore localhost/hello {base}")


def test_from_nothing_to_a_public_address_with_a_database(site: Site, folder: Path) -> None:
    def here(text: str) -> str:
        return text.replace("/path/to", str(folder))

    def build(greeting: str) -> None:
        (folder / "Containerfile").write_text(PAGE.block(1).replace("Hello!", greeting), "utf-8")
        for command in PAGE.commands(1):
            run(command, folder)

    build("Hello!")
    ENTRY.write_text(here(PAGE.block(2)), "utf-8")
    _, page, log = map(run, PAGE.commands(3))
    assert page == "Hello!\n"
    assert "GET /health" in log

    build("Hello again!")
    _, history = (run(here(command)) for command in PAGE.commands(4))
    assert run(PAGE.commands(3)[1]) == "Hello again!\n"
    (back,) = re.findall(r"freehold deploy .*", history)
    run(back)

    ENTRY.write_text(here(PAGE.block(2)) + PAGE.block(5), "utf-8")
    converge, psql = PAGE.commands(5)
    with asked(site, "GET", "/hello/", "Hello!\n") as answers:
        run(converge)
    assert {one.is_right for one in answers} == {True}
    connect = "import psycopg\npsycopg.connect(os.environ['DATABASE_URL'], autocommit=True)"
    inside(site, "hello", f"""{connect}.execute("CREATE TABLE visit AS SELECT 'from the container'")""")
    assert "from the container" in run(psql, stdin="TABLE visit;")

    ENTRY.unlink()
    converge, remove = PAGE.commands(6)
    run(converge)
    with people.browser(site) as browser:
        assert browser.get("/hello/").status_code == HTTPStatus.NOT_FOUND
    assert site.sql("TABLE visit", "hello") == [["from the container"]]
    run(f"{remove} --confirm lab")
    assert ["hello"] not in site.sql("SELECT datname FROM pg_database")
