"""The main path of the README, and what can go wrong on it. The tests follow each other."""

import shutil
import subprocess
import uuid
from collections.abc import Iterator
from datetime import UTC, datetime
from pathlib import Path

import pytest

from freehold.compose import record
from tests import ROOT
from tests.support import base_images, people, watch
from tests.support.commands import freehold, line
from tests.support.guestbook import change, guests, sign, starts
from tests.support.site import Site
from tests.system.chaos import power_cuts

BASE = "python:3.13-slim"
SECONDS = 1200
KEY = uuid.uuid4().hex


@pytest.fixture(scope="module")
def folder(site: Site, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    """Yield a copy of the application. Its base image is the shop's, which has Python, psycopg and valkey.

    Afterwards it leaves the inventory, so the next converge stops it.
    """
    file, tmp_path = record.file_of(site.inventory), tmp_path_factory.mktemp("application")
    before = file.read_bytes() if file.exists() else None
    # The lab remembers the services of an earlier run. Without this record, they would be another's removed services.
    with record.changed(file, "guestbook", [], {"guestbook-web": [], "guestbook-worker": [], "guestbook-migrate": []}):
        pass
    images = {BASE: site.lab.state / "artifacts/orders.tar"}
    with base_images.served(images, tmp_path) as settings, pytest.MonkeyPatch.context() as monkeypatch:
        monkeypatch.setenv("CONTAINERS_REGISTRIES_CONF", str(settings))
        # Podman would prefer an image of that name that it already has.
        subprocess.run(["podman", "rmi", "--ignore", BASE], check=True)
        yield shutil.copytree(ROOT / "tests/system/platform/guestbook", tmp_path / "guestbook")
        subprocess.run(["podman", "rmi", "--ignore", "localhost/freehold-compose/guestbook-web", BASE], check=False)
    file.unlink(missing_ok=True)
    if before is not None:
        file.write_bytes(before)


def test_it_is_deployed_and_its_secret_stays_secret(site: Site, folder: Path) -> None:
    file = record.file_of(site.inventory)
    (folder / ".env").write_text(f"SIGNING_KEY={KEY}\n", "utf-8")
    assert "migrate: job guestbook-migrate" in freehold("deploy", f"--compose={folder}", "--check")
    assert "guestbook" not in record.read(file)

    printed = freehold("deploy", f"--compose={folder}", "--yes", seconds=SECONDS)
    assert KEY not in printed + file.read_text("utf-8")
    for host in site.groups["app"]:
        assert KEY not in site.ask(host, "sudo journalctl --no-pager --since=-20min --output=cat")
        assert not site.ask(host, f"sudo find /etc/freehold -type f -perm /044 -exec grep -lF {KEY} {{}} + || true")
    units = site.ask_all(site.groups["app"], "systemctl cat svc-guestbook-web@1 || true")
    assert "freehold:command.0" in str(units)
    sign(site, "first")
    with people.browser(site) as client:
        assert client.get("/guestbook/variables").text == "{{ 6 * 7 }} $HOME\n" + KEY


def test_a_change_keeps_its_data(site: Site, folder: Path) -> None:
    before = guests(site)
    change(folder, '"first"', '"second"')
    freehold("deploy", f"--compose={folder}", seconds=SECONDS)  # the stores are known, so it does not ask
    assert sign(site, "second") > before > set()
    assert starts(site)[-2:] == ["first", "second"]


def test_an_image_that_cannot_start_changes_nothing(site: Site, folder: Path) -> None:
    before = record.read(record.file_of(site.inventory)), guests(site)
    change(folder, '"second"', 'os.environ["MISSING"]')
    command = line("deploy", f"--compose={folder}")
    done = subprocess.run(command, capture_output=True, text=True, check=False, cwd=ROOT, timeout=SECONDS)
    assert (done.returncode, "KeyError: 'MISSING'" in done.stdout + done.stderr) == (1, True), done.stderr
    assert record.read(record.file_of(site.inventory)) == before[0]
    assert sign(site, "second") > before[1]


@pytest.mark.usefixtures("shelves")
def test_a_power_cut_loses_nothing(site: Site, rate: float) -> None:
    before = guests(site), starts(site)
    power_cuts.one_of_three(site, rate)
    watch.wait_for(lambda: sorted(guests(site) ^ before[0]))
    assert sign(site, "second") > before[0]
    assert starts(site)[: len(before[1])] == before[1]


def test_its_database_is_restored_to_a_time(site: Site) -> None:
    before, moment = guests(site), datetime.now(UTC).isoformat(" ")
    sign(site, "second")
    freehold("restore", "--service=guestbook-web", f"--to={moment}", f"--confirm={site.inventory}", seconds=SECONDS)
    watch.wait_for(lambda: sorted(guests(site) ^ before))
    assert sign(site, "second") > before
