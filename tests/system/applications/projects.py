"""Copies of the projects in the folder `compose`, which tests deploy and change as their owners would."""

import os
import re
import shutil
import ssl
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import httpx
import yaml

from freehold import paths
from freehold.compose import record
from freehold.sample.token import trust
from freehold.state import converged
from tests.support.commands import freehold
from tests.support.site import Site
from tests.system.applications import images

SOURCES = Path(__file__).with_name("compose")
# The files of each project have the first text wherever the second deploy changes something.
FIRST, SECOND = "release-1", "release-2"
DEPLOY_SECONDS = 1500


class _ToAddress(httpx.HTTPTransport):
    """Sends requests to one address, as a DNS record would. The certificate must be valid for the URL's host name."""

    def __init__(self, address: str, context: ssl.SSLContext) -> None:
        super().__init__(verify=context)
        self._address = address

    def handle_request(self, request: httpx.Request) -> httpx.Response:
        url, extensions = request.url.copy_with(host=self._address), {"sni_hostname": request.url.host}
        extensions = {**request.extensions, **extensions}
        sent = httpx.Request(request.method, url, headers=request.headers, stream=request.stream, extensions=extensions)
        return super().handle_request(sent)


@dataclass
class Project:
    """A Compose project. `release` is that of its last deploy."""

    site: Site
    name: str
    release: str = ""

    @property
    def domain(self) -> str:
        """Return the host name that users open."""
        return f"{self.name}.example.com"

    @property
    def folder(self) -> Path:
        """Return the copy's folder. It is the same in each run, because the inventory records it as the source."""
        return paths.cache_folder() / "applications" / self.site.lab.name / self.name

    def deploy(self, release: str) -> None:
        """Deploy the files of a release."""
        print(freehold(*self.prepare(release), seconds=DEPLOY_SECONDS))
        self.release = release

    def prepare(self, release: str) -> list[str]:
        """Copy the files of a release, and return the words of the command that deploys them."""
        self.delete_copy()
        shutil.copytree(SOURCES / self.name, self.folder, ignore=shutil.ignore_patterns("__pycache__"))
        texts = {file: file.read_text("utf-8") for file in self.folder.rglob("*") if file.is_file()}
        for file, text in texts.items():
            file.write_text(text.replace(FIRST, release), "utf-8")
        for image in set(re.findall(rf"{images.REPOSITORY}/(\w+)", "".join(texts.values()))):
            images.build(image)
        file = record.file_of(inventory := self.site.inventory)
        if self.name not in record.owners(file):
            # The lab remembers the services of an earlier run. Without this record, they would be another's.
            keys = yaml.safe_load((self.folder / "compose.yaml").read_bytes())["services"]
            was_converged = converged.checksum(inventory) == converged.last(inventory)
            with record.changed(file, self.name, [], {f"{self.name}-{key}": [] for key in keys}):
                pass
            if was_converged:  # no host reads that record, and a user's first deploy would not run all roles
                converged.note(inventory, converged.checksum(inventory))
        return ["deploy", f"--compose={self.folder}", f"--domain={self.domain}", "--yes"]

    def delete_copy(self) -> None:
        """Delete the folder, if there is one."""
        if self.folder.exists():
            shutil.rmtree(self.folder)

    def browser(self, seconds: float = 30) -> httpx.Client:
        """Return a client without cookies for the project's domain."""
        transport = _ToAddress(self.site.vip, trust(self.site.authority))
        return httpx.Client(
            base_url=f"https://{self.domain}", transport=transport, timeout=seconds, follow_redirects=True
        )

    def replicas(self) -> list[tuple[str, str]]:
        """Return the key in the Compose file and the host of each running replica."""
        return [
            (key, host)
            for host in self.site.groups["app"]
            if self.site.lab.host(host).running
            for key in re.findall(
                rf"(?m)^{self.name}-(.+)-\d+$", self.site.ask(host, "sudo podman ps --format '{{.Names}}'")
            )
        ]

    def volume_hosts(self) -> set[str]:
        """Return the hosts that have the project's volumes."""
        entries = record.read(record.file_of(self.site.inventory))[self.name]
        names = {entry["name"] for entry in entries if entry.get("volumes")}
        return {host for key, host in self.replicas() if f"{self.name}-{key}" in names}


@contextmanager
def removed_afterwards(site: Site, *names: str) -> Iterator[None]:
    """Take these projects out of the inventory, unless FREEHOLD_KEEP is set. The next converge stops them."""
    try:
        yield
    finally:
        if not os.environ.get("FREEHOLD_KEEP"):
            file = record.file_of(site.inventory)
            for name in names:
                Project(site, name).delete_copy()
                with record.changed(file, name, [], {}):
                    pass
            if record.owners(file).keys() <= set(names):
                file.unlink()
