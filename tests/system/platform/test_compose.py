"""An application is deployed from its Compose file, and keeps its data in the next deploy (docs/how-to/compose.md)."""

import shutil
import subprocess
import uuid
from collections.abc import Iterator
from pathlib import Path

import httpx
import pytest

from freehold.compose import record
from tests.support import base_images, people, watch
from tests.support.commands import freehold
from tests.support.needs import converge, eventually
from tests.support.site import Site

pytestmark = pytest.mark.slow("ten minutes", "compose")

BASE = "python:3.13-slim"
SECONDS = 1200


@pytest.fixture
def folder(site: Site, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    """Yield a copy of the application. Its base image is the shop's, which has Python, psycopg and valkey."""
    file = record.file_of(site.inventory)
    before = file.read_bytes() if file.exists() else None
    # The lab remembers the services of an earlier run. Without this record, they would be another's removed services.
    with record.changed(file, "guestbook", [], {"guestbook-web": [], "guestbook-worker": [], "guestbook-migrate": []}):
        pass
    with base_images.served({BASE: site.lab.state / "artifacts/orders.tar"}, tmp_path) as settings:
        monkeypatch.setenv("CONTAINERS_REGISTRIES_CONF", str(settings))
        # Podman would prefer an image of that name that it already has.
        subprocess.run(["podman", "rmi", "--ignore", BASE], check=True)
        yield shutil.copytree(Path(__file__).with_name("guestbook"), tmp_path / "guestbook")
        subprocess.run(["podman", "rmi", "--ignore", "localhost/freehold-compose/guestbook-web", BASE], check=False)
    file.unlink(missing_ok=True)
    if before is not None:
        file.write_bytes(before)
    converge()


def sign(client: httpx.Client, version: str) -> str:
    """Add a new name, and return its line once the worker of this version has stored it."""
    name = uuid.uuid4().hex
    eventually(client, "/guestbook/version", version)
    assert client.post(f"/guestbook/names/{name}").text == "queued"
    line = f"{name} {version}"
    watch.wait_for(lambda: [] if line in (found := client.get("/guestbook/names").text) else [f"no {line} in {found}"])
    return line


def test_two_deploys_keep_the_data_until_it_is_deleted(site: Site, folder: Path) -> None:
    file, key = record.file_of(site.inventory), uuid.uuid4().hex
    (folder / ".env").write_text(f"SIGNING_KEY={key}\n", "utf-8")
    assert "migrate: job guestbook-migrate" in freehold("deploy", f"--compose={folder}", "--check")
    assert "guestbook" not in record.read(file)

    printed = freehold("deploy", f"--compose={folder}", "--yes", seconds=SECONDS)
    assert key not in printed + file.read_text("utf-8")
    for host in site.groups["app"]:
        assert key not in site.ask(host, "sudo journalctl --no-pager --since=-20min --output=cat")
        assert "freehold:command.0" in site.ask(host, "systemctl cat svc-guestbook-web@1")
        assert not site.ask(host, f"sudo find /etc/freehold -type f -perm /044 -exec grep -lF {key} {{}} + || true")
    with people.browser(site) as client:
        first = sign(client, "first")
        assert client.get("/guestbook/variables").text == "{{ 6 * 7 }} $HOME\n" + key

    program = folder / "guestbook.py"
    program.write_text(program.read_text("utf-8").replace('"first"', '"second"'), "utf-8")
    freehold("deploy", f"--compose={folder}", seconds=SECONDS)  # the stores are known, so it does not ask
    with people.browser(site) as client:
        sign(client, "second")
        assert first in client.get("/guestbook/names").text
        assert client.get("/guestbook/starts").text.endswith("first\nsecond\n")

    databases = "SELECT datname FROM pg_database WHERE datname = 'book'"
    remove = ("remove", "guestbook", "--project", f"--confirm={site.inventory}")
    freehold(*remove, seconds=SECONDS)
    assert "guestbook" not in site.ask(site.groups["app"][0], "sudo podman ps")
    assert site.sql(databases)
    freehold(*remove, "--delete-data", seconds=SECONDS)
    assert not site.sql(databases)
