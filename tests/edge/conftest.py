"""One lab whose edge has everything on, with the shop and two services that show what they get."""

from __future__ import annotations

import json
import ssl
from collections.abc import Iterator
from pathlib import Path

import httpx
import pytest

from tests.support import images
from tests.support.needs import converge, eventually, variables_file
from tests.support.site import Site

SERVICES = [
    {
        "name": "echo",
        "routes": [{"path": "/echo/"}],
        "waf": {"mode": "block", "ignore": ["json.files.*.code", "post[body]", "header.X-Filter", "cookie.draft"]},
    },
    {"name": "watched", "routes": [{"path": "/watched/"}], "waf": "report"},
]
SETTINGS = {"sample_shop_waf": "block"}


def connect(site: Site, address: str | None = None) -> httpx.Client:
    """Return a client of the site, from another address of this machine if one is given."""
    context = ssl.create_default_context(cafile=site.authority)
    transport = httpx.HTTPTransport(verify=context, local_address=address)
    return httpx.Client(base_url=site.url, transport=transport, trust_env=False, timeout=30)


@pytest.fixture(scope="session")
def variables(site: Site, tmp_path_factory: pytest.TempPathFactory) -> Iterator[dict[str, object]]:
    """Switch everything on, and return the variables for that."""
    archive, program = tmp_path_factory.mktemp("edge") / "image.tar", Path(__file__).with_name("program.py")
    digest = images.variant(site.lab.state / "artifacts/orders.tar", archive, "echo", {"opt/program.py": program})
    common = {"image": f"echo@{digest}", "archive": str(archive), "command": ["python3", "/opt/program.py"]}
    common_limits = {"port": 8000, "memory_mb": 64, "drain_seconds": 1}
    entries = [{**common, **common_limits, **service} for service in SERVICES]
    given: dict[str, object] = {"services": "{{ topology_order_services + tested }}", "tested": entries, **SETTINGS}
    variables_file(site).write_text(json.dumps(given), "utf-8")
    try:
        converge()
        with connect(site) as client:
            eventually(client, "/echo/", "number")
            eventually(client, "/watched/", "number")
        yield given
    finally:
        variables_file(site).unlink()


@pytest.fixture
def client(site: Site, variables: dict[str, object]) -> Iterator[httpx.Client]:
    with connect(site) as opened:
        yield opened
