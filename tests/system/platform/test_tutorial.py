"""The files and commands of docs/tutorials/your-own-service.md work as they are written."""

from __future__ import annotations

import re
import subprocess
from collections.abc import Iterator
from http import HTTPStatus
from pathlib import Path

import pytest

from tests import ROOT
from tests.support import base_images, images, people
from tests.support.needs import asked, inside
from tests.support.site import Site

pytestmark = pytest.mark.slow("ten minutes", "tutorial")

STEPS = re.split(r"(?m)^## ", (ROOT / "docs/tutorials/your-own-service.md").read_text("utf-8"))
BLOCK = re.compile(r"(?s)```\w+\n(.*?)```")
ENTRY = ROOT / re.findall(r"Create `(.+?)`", STEPS[2])[0]


def block(step: int) -> str:
    """Return the content of a file that a step shows."""
    return str(BLOCK.findall(STEPS[step])[0])


def commands(step: int) -> list[str]:
    """Return the commands of a step: indented lines, and those of freehold in its sentences."""
    return ["".join(one) for one in re.findall(r"(?m)^    (\S.*)$|`(freehold [^`]+)`", BLOCK.sub("", STEPS[step]))]


def run(command: str, cwd: Path = ROOT, stdin: str = "") -> str:
    """Return what a command printed; it must succeed."""
    done = subprocess.run(["bash", "-c", command], input=stdin, capture_output=True, text=True, check=False, cwd=cwd)
    assert done.returncode == 0, f"{command}: {done.stdout[-3000:]}{done.stderr[-3000:]}"
    return done.stdout


@pytest.fixture
def folder(site: Site, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    """Yield an empty folder. The base image is the shop's, which has Python and psycopg, with root as its user."""
    base, archive = block(1).split()[1], tmp_path / "base.tar"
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
        (folder / "Containerfile").write_text(block(1).replace("Hello!", greeting), "utf-8")
        for command in commands(1):
            run(command, folder)

    build("Hello!")
    ENTRY.write_text(here(block(2)), "utf-8")
    _, page, log = map(run, commands(3))
    assert page == "Hello!\n"
    assert "GET /health" in log

    build("Hello again!")
    _, history = (run(here(command)) for command in commands(4))
    assert run(commands(3)[1]) == "Hello again!\n"
    (back,) = re.findall(r"freehold deploy .*", history)
    run(back)

    ENTRY.write_text(here(block(2)) + block(5), "utf-8")
    converge, psql = commands(5)
    with asked(site, "GET", "/hello/", "Hello!\n") as answers:
        run(converge)
    assert {one.is_right for one in answers} == {True}
    connect = "import psycopg\npsycopg.connect(os.environ['DATABASE_URL'], autocommit=True)"
    inside(site, "hello", f"""{connect}.execute("CREATE TABLE visit AS SELECT 'from the container'")""")
    assert "from the container" in run(psql, stdin="TABLE visit;")

    ENTRY.unlink()
    converge, remove = commands(6)
    run(converge)
    with people.browser(site) as browser:
        assert browser.get("/hello/").status_code == HTTPStatus.NOT_FOUND
    assert site.sql("TABLE visit", "hello") == [["from the container"]]
    run(f"{remove} --confirm lab")
    assert ["hello"] not in site.sql("SELECT datname FROM pg_database")
