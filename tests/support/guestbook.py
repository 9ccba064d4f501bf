"""A user and an author of the application in tests/system/platform/guestbook."""

import uuid
from pathlib import Path

from tests.support import people, watch
from tests.support.needs import eventually
from tests.support.site import Site


def guests(site: Site) -> set[str]:
    with people.browser(site) as client:
        answer = client.get("/guestbook/names")
        return set(answer.text.splitlines()) if answer.is_success else {f"status {answer.status_code}"}


def sign(site: Site, version: str) -> set[str]:
    """Add a new name, and return all guests once the worker of this version has stored it."""
    name = uuid.uuid4().hex
    with people.browser(site) as client:
        eventually(client, "/guestbook/version", version)
        assert client.post(f"/guestbook/names/{name}").text == "queued"
    watch.wait_for(lambda: [] if f"{name} {version}" in (found := guests(site)) else [f"no {name} in {found}"])
    return guests(site)


def starts(site: Site) -> list[str]:
    """Return the lines of the file in the volume."""
    with people.browser(site) as client:
        return client.get("/guestbook/starts").raise_for_status().text.split()


def change(folder: Path, old: str, new: str) -> None:
    program = folder / "guestbook.py"
    program.write_text(program.read_text("utf-8").replace(old, new), "utf-8")
