"""One lab whose edge has everything on, with the shop and services that show what they get."""

import json
import ssl
from collections.abc import Callable, Iterator
from pathlib import Path

import httpx
import pytest

from freehold.lab.machine import run
from tests.support import images, watch
from tests.support.needs import converge, variables_file
from tests.support.site import Site

PROGRAM = ["python3", "/opt/program.py"]
SERVICES: list[dict[str, object]] = [
    {
        "name": "echo",
        "routes": [{"path": "/echo/"}, {"path": "/echo/public/", "cache": "everybody"}, {"host": "filtered.example"}],
        "waf": {
            "mode": "block",
            "openapi": "sample_shop/openapi.json",
            "ignore": ["json.files.*.code", "post[body]", "header.X-Filter", "cookie.draft"],
        },
    },
    {
        "name": "bare",
        "routes": [{"host": "bare.example"}],
    },
    {
        "name": "watched",
        "routes": [{"path": "/watched/"}, {"path": "/watched/cached/", "cache": "anonymous"}],
        "waf": "report",
        "limits": [
            {"path": "/watched/few", "max": 3, "seconds": 5},
            {"path": "/watched/api", "max": 2, "by": "token"},
            {"path": "/watched/errors", "max": 2, "count": "errors"},
            {"path": "/watched/single", "max": 1, "count": "connections", "by": "all"},
        ],
    },
    {
        "name": "lines",
        "kind": "tcp",
        "command": [*PROGRAM, "lines"],
        "publish": {"port": 7777, "allow": "0.0.0.0/0", "tls": "terminate", "proxy_protocol": True, "idle_seconds": 5},
    },
    {"name": "sealed", "kind": "tcp", "command": [*PROGRAM, "tls"], "publish": {"port": 7778, "allow": "0.0.0.0/0"}},
]
BAN_AFTER, BAN_SECONDS, BODY_SECONDS, FAILED_LOGINS = 30, (5, 600), 3, 5
# In ten seconds, and in one. They fit three hosts that share two cores, and serve about a hundred requests a second.
INSPECTIONS, NEW_CONNECTIONS = 50, 4
# Last numbers of addresses in the lab's network that no tier has.
PARTNER, ROUTER, PROXY, STRANGERS = 197, 198, 199, iter(range(200, 240))
STORES = {"postgres": 25432, "postgres_read": 25433, "rabbitmq": 25671}
ZONE = "shop.example"
# Only the router's network namespace sends packets to it.
ANNOUNCED = "192.0.2.80"
BGP_PASSWORD = "Only-for-the-lab 1"  # noqa: S105
SETTINGS = {
    "sample_shop_waf": "block",
    "sample_shop_cache": True,
    "topology_cached_buckets": {"pictures": 300},
    "edge_cache_size_mb": 64,
    "haproxy_requests_per_source": 2000,
    "haproxy_inspections_per_source": INSPECTIONS,
    "haproxy_uploads_per_source": 1000,
    "haproxy_ban_after": BAN_AFTER,
    "haproxy_ban_seconds": BAN_SECONDS,
    "haproxy_body_timeout_ms": BODY_SECONDS * 1000,
    "haproxy_failed_logins_per_source": FAILED_LOGINS,
    "firewall_new_connections_per_source": NEW_CONNECTIONS,
    "haproxy_http3": True,
    "haproxy_hsts_subdomains": True,
    "haproxy_redirects": {"WWW.example.com": "example.com", "old.example.org": "https://example.com/old/"},
    "topology_published": {
        store: {"port": port, "allow": [f"{{{{ lab_prefix }}}}.{PARTNER}"]} for store, port in STORES.items()
    },
    "topology_dns_zone": ZONE,
    "topology_dns_seconds": 2,
    "edge_dns_records": ["@ MX 10 mail.example.org."],
    "topology_bgp_address": ANNOUNCED,
    "edge_bgp_as": 65001,
    "edge_bgp_peers": [{"address": f"{{{{ lab_prefix }}}}.{ROUTER}", "as": 65000, "password": BGP_PASSWORD}],
    # The router stands for many clients, so the limit on new connections must not apply to it.
    "topology_trusted_proxies": [f"{{{{ lab_prefix }}}}.{number}" for number in (PROXY, ROUTER)],
}


def connect(site: Site, address: str | None = None) -> httpx.Client:
    """Return a client of the site, from another address of this machine if one is given."""
    context = ssl.create_default_context(cafile=site.authority)
    transport = httpx.HTTPTransport(verify=context, local_address=address)
    return httpx.Client(base_url=site.url, transport=transport, trust_env=False, timeout=30)


def until_served(client: httpx.Client, path: str) -> None:
    watch.wait_for(lambda: [] if (answer := client.get(path)).is_success else [answer.text], pause=0.5)


@pytest.fixture(scope="session")
def own_certificate(site: Site) -> Path:
    """Return a file with a key and a certificate for the name `sealed`, which the edge does not have."""
    if not (file := site.lab.state / "sealed.pem").exists():
        key = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc", "-keyout", "-")
        names = ("-subj", "/CN=sealed", "-addext", "subjectAltName=DNS:sealed")
        file.write_text(run("openssl", "req", "-x509", *key, *names), "utf-8")
    return file


@pytest.fixture(scope="session")
def variables(
    site: Site, own_certificate: Path, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[dict[str, object]]:
    """Switch everything on, and return the variables for that."""
    archive, program = tmp_path_factory.mktemp("edge") / "image.tar", Path(__file__).with_name("program.py")
    files = {"opt/program.py": program, "opt/own.pem": own_certificate}
    digest = images.variant(site.lab.state / "artifacts/orders.tar", archive, "echo", files)
    common = {"image": f"echo@{digest}", "archive": str(archive), "command": PROGRAM}
    common_limits = {"port": 8000, "memory_mb": 64, "drain_seconds": 1}
    entries = [{**common, **common_limits, **service} for service in SERVICES]
    given: dict[str, object] = {"services": "{{ topology_order_services + tested }}", "tested": entries, **SETTINGS}
    variables_file(site).write_text(json.dumps(given), "utf-8")
    try:
        converge()
        with connect(site) as client:
            until_served(client, "/echo/")
            until_served(client, "/watched/")
        yield given
    finally:
        variables_file(site).unlink()


@pytest.fixture
def client(site: Site, variables: dict[str, object]) -> Iterator[httpx.Client]:
    with connect(site) as opened:
        yield opened


@pytest.fixture
def stranger(site: Site) -> Iterator[Callable[..., str]]:
    """Return a function that gives this machine one more address in the lab's network, which no test has used."""
    bridge, added = json.loads(run("ip", "-json", "route", "get", site.vip))[0]["dev"], list[str]()

    def add(number: int = 0) -> str:
        added.append(f"{site.lab.prefix}.{number or next(STRANGERS)}")
        run("ip", "address", "add", f"{added[-1]}/32", "dev", bridge)
        return added[-1]

    yield add
    for address in added:
        run("ip", "address", "delete", f"{address}/32", "dev", bridge)
