"""The files and commands of docs/start/first-application.md work as they are written."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from freehold.compose import record
from freehold.lab import images
from tests import ROOT
from tests.support import base_images, watch
from tests.support.pages import Page, run
from tests.support.site import Site

pytestmark = pytest.mark.slow("ten minutes", "tutorial")

PAGE = Page("docs/start/first-application.md")
FOLDER = "../hello"


@pytest.fixture
def folder(site: Site, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    """Yield an empty folder. The base image is that of the lab's hosts, which is Debian too."""
    base, archive = PAGE.files(1)[f"{FOLDER}/Dockerfile"].split()[1], tmp_path / "base.tar"
    run(f"podman save --format oci-archive --output {archive} {images.base_image_name()}")
    monkeypatch.setenv("PATH", str(ROOT / ".venv/bin"), prepend=":")
    monkeypatch.delenv("PYTHONDONTWRITEBYTECODE", raising=False)
    file = record.file_of(site.inventory)
    before = file.read_bytes() if file.exists() else None
    # The lab remembers the services of an earlier run. Without this record, they would be another's removed services.
    with record.changed(file, "hello", [], {"hello-web": []}):
        pass
    with base_images.served({base: archive}, tmp_path) as settings:
        monkeypatch.setenv("CONTAINERS_REGISTRIES_CONF", str(settings))
        (tmp_path / "hello").mkdir()
        run(f"podman rmi --ignore {base}")
        yield tmp_path / "hello"
        run(f"podman rmi --ignore localhost/freehold-compose/hello-web {base}")
    file.unlink()
    if before is not None:
        file.write_bytes(before)


def test_from_a_compose_file_to_a_public_address_with_a_database(site: Site, folder: Path) -> None:
    def commands(step: int) -> list[str]:
        return [command.replace(FOLDER, str(folder)) for command in PAGE.commands(step)]

    for name, content in PAGE.files(1).items():
        (folder / Path(name).relative_to(FOLDER)).write_text(content, "utf-8")

    (plan,) = map(run, commands(2))
    assert all(name in plan for name in ("hello-web", "hello-db", "hello.example.com"))

    deploy, curl, logs, linked = commands(3)
    run(f"{deploy} --yes")  # there is no terminal for the question
    assert run(curl) == "Hello, visitor 1!\n"
    watch.wait_for(lambda: [] if "GET / " in (log := run(logs)) else [log])
    assert "GET / " in run(linked, cwd=folder)

    program = folder / "hello.py"
    program.write_text(program.read_text("utf-8").replace("Hello", "Welcome"), "utf-8")
    _, history = map(run, commands(4))
    assert run(curl) == "Welcome, visitor 2!\n"
    assert "freehold deploy hello-web" in history

    (psql,) = commands(5)
    assert "(2 rows)" in run(psql, stdin="TABLE visit;")

    databases = site.sql("SELECT datname FROM pg_database")
    remove, delete = commands(6)
    run(f"{remove} --confirm lab")
    assert "Welcome, visitor" not in run(f"{curl} --insecure")
    assert site.sql("SELECT datname FROM pg_database") == databases
    run(f"{delete} --confirm lab")
    assert len(site.sql("SELECT datname FROM pg_database")) == len(databases) - 1
