"""What the tests of this folder add to the inventory."""

import json
import time
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager
from copy import deepcopy
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from tests.support import images
from tests.support.commands import freehold
from tests.support.needs import variables_file
from tests.support.site import Site

PROGRAMS = Path(__file__).with_name("programs")
LONG_SECONDS = 2400
IDLE = {"command": ["sleep", "infinity"], "drain_seconds": 1, "memory_mb": 96}


@dataclass
class Declared:
    """Entries of `services` by name, and other variables. `stack` ends with the tests."""

    site: Site
    folder: Path
    stack: ExitStack
    entries: dict[str, dict[str, Any]] = field(default_factory=dict)
    variables: dict[str, Any] = field(default_factory=dict)
    began: int = field(default_factory=lambda: int(time.time()))

    def image(self, name: str, added: Mapping[str, Path] | None = None, **settings: object) -> dict[str, str]:
        """Return the keys of an entry for the sample shop's image with more files and other settings."""
        archive = self.folder / f"{name}.tar"
        digest = images.variant(self.site.lab.state / "artifacts/orders.tar", archive, name, added, **settings)
        return {"image": f"{name}@{digest}", "archive": str(archive)}

    def write(self) -> None:
        """Put it into the inventory."""
        added = [{"name": name, **entry} for name, entry in self.entries.items()]
        variables = {"services": "{{ topology_order_services + added }}", "added": added, **self.variables}
        variables_file(self.site).write_text(json.dumps(variables), "utf-8")

    def apply(self) -> None:
        """Put it into the inventory, and converge."""
        self.write()
        freehold("converge", seconds=LONG_SECONDS)

    @contextmanager
    def trying(self, name: str, **keys: object) -> Iterator[None]:
        """Have other keys of an entry in the inventory, for a command that must refuse them."""
        before = deepcopy(self.entries[name])
        self.entries[name] |= keys
        self.write()
        try:
            yield
        finally:
            self.entries[name] = before
            self.write()


@contextmanager
def opened(site: Site, folder: Path) -> Iterator[Declared]:
    """Yield nothing but the shop. Afterwards all else leaves the inventory, so the next converge stops it."""
    with ExitStack() as stack:
        stack.callback(variables_file(site).unlink, missing_ok=True)
        yield Declared(site, folder, stack)
