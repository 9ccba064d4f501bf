"""A registry on this machine that serves base images under their usual short names."""

import json
import socket
import subprocess
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path

from freehold import prerequisites
from freehold.terminal.progress import Phase
from tests.support import ports, watch
from tests.support.archives import push


@contextmanager
def served(archives: Mapping[str, Path], folder: Path) -> Iterator[Path]:
    """Serve OCI archives by names such as python:3.13-slim, and yield the registries.conf that leads to them."""
    program = prerequisites.unpack("docker-registry", Phase("registry"), folder / "unpack.log")
    (port,) = ports.free(1)
    address, config, settings = f"127.0.0.1:{port}", folder / "registry.yml", folder / "registries.conf"
    storage = {"filesystem": {"rootdirectory": str(folder / "registry")}}
    config.write_text(json.dumps({"version": "0.1", "storage": storage, "http": {"addr": address}}), "utf-8")
    # Distributions have aliases for some short names. The wildcard catches those.
    settings.write_text(
        'unqualified-search-registries = ["registry.example.com"]\n'
        f'[[registry]]\nprefix = "registry.example.com"\nlocation = "{address}/library"\ninsecure = true\n'
        f'[[registry]]\nprefix = "*.io"\nlocation = "{address}"\ninsecure = true\n',
        "utf-8",
    )

    def silence() -> list[str]:
        with socket.socket() as line:
            return [f"{address} does not answer"] if line.connect_ex(("127.0.0.1", port)) else []

    with (
        (folder / "registry.log").open("wb") as log,
        subprocess.Popen([program, "serve", config], stdout=log, stderr=log) as registry,
    ):
        try:
            watch.wait_for(silence, pause=0.2)
            for name, archive in archives.items():
                push(archive, f"{address}/library/{name}")
            yield settings
        finally:
            registry.terminate()
