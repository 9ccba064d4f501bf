"""Add services with `needs` to the lab, and send them requests during a fault."""

import threading
import time
import uuid
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass
from pathlib import Path

import httpx

from freehold import paths
from freehold.connect import playbooks
from tests.support import deploys, people, watch
from tests.support.site import Site

# Goals after a power cut: for writes, and for the virtual IP, which requests in flight do not survive.
WRITABLE_SECONDS, VIP_SECONDS = 25, 1.5
PAUSE_SECONDS = 0.4


def converge() -> set[str]:
    """Validate the inventory, run site.yml, and return the hosts that it changed."""
    deploys.validate()
    recap, _, printed = deploys.converge()
    assert recap, deploys.complaint(printed)
    assert not any(seen.failed or seen.unreachable for seen in recap.values()), deploys.complaint(printed)
    return {host for host, seen in recap.items() if seen.changed}


def variables_file(site: Site) -> Path:
    """Return the file of the inventory that has the entries."""
    return paths.inventory(site.inventory) / "group_vars/all/test-needs.yml"


def inside(site: Site, service: str, program: str) -> str:
    """Return what a Python program prints in a replica."""
    command = f"sudo podman exec --interactive {service}-1 python3 -"
    return site.ask(site.groups["app"][0], command, f"import os\n{program}").strip()


def eventually(client: httpx.Client, path: str, text: str) -> None:
    """Wait until a page has this text."""
    watch.wait_for(lambda: [] if (found := client.get(path).text) == text else [found], pause=PAUSE_SECONDS)


@dataclass(frozen=True)
class Answer:
    """When a request was sent and answered, and whether it worked."""

    sent: float
    ended: float
    is_right: bool


@contextmanager
def asked(site: Site, method: str, path: str, wanted: str | None = None) -> Iterator[list[Answer]]:
    """Send a request every PAUSE_SECONDS, each over a new connection. `{}` in the path becomes a new key."""
    answers: list[Answer] = []
    stop = threading.Event()

    def ask() -> None:
        sent = time.monotonic()
        try:
            with people.browser(site) as client:
                answer = client.request(method, path.format(uuid.uuid4().hex))
            is_right = answer.is_success and wanted in {None, answer.text}
        except httpx.TransportError:
            is_right = False
        answers.append(Answer(sent, time.monotonic(), is_right))

    def repeat() -> None:
        while not stop.wait(PAUSE_SECONDS):
            pool.submit(ask)

    with ThreadPoolExecutor(200) as pool:
        repeating = pool.submit(repeat)
        try:
            yield answers
        finally:
            stop.set()
            repeating.result()


@dataclass
class Loss:
    """A host that others no longer reach. That has happened between the times `began` and `cut`."""

    host: str
    has_vip: bool
    began: float = 0
    cut: float = 0

    @contextmanager
    def beginning(self, fault: AbstractContextManager[None]) -> Iterator[None]:
        """Have a fault, after some seconds for requests without it."""
        time.sleep(3)
        self.began = time.monotonic()
        with fault:
            self.cut = time.monotonic()
            yield

    def failures(self, answers: list[Answer]) -> list[float]:
        """Return when requests failed, but not those that the virtual IP took along."""
        lost = [one for one in answers if self.has_vip and one.ended > self.began and one.sent < self.cut + VIP_SECONDS]
        assert len(answers) - len(lost) > WRITABLE_SECONDS / PAUSE_SECONDS / 2
        return [round(one.sent - self.cut, 1) for one in answers if not one.is_right and one not in lost]

    def pause(self, answers: list[Answer]) -> float:
        """Return how long it took until a request worked again."""
        return min(one.ended for one in answers if one.is_right and one.sent > self.cut) - self.cut


def deletes(site: Site, name: str) -> bool:
    """Confirm that the data of this name may be deleted, and return whether there was some."""
    recap = playbooks.play(site.inventory, "remove", variables={"service": name, "confirm": Path(site.inventory).name})
    return any(seen.changed for seen in recap.values())
