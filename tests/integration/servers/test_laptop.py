"""The four commands of the README lead from an empty folder to an application, without root or an engine."""

import json
import shlex
from pathlib import Path

import pytest

from freehold.lab.hosts import HostSpec
from freehold.sample import image_bases
from tests import ROOT
from tests.integration.servers import laptop as laptops
from tests.integration.servers.controller import ANSWERS, EXAMPLES, commands
from tests.integration.servers.provider import Provider
from tests.support import watch
from tests.system.applications import images

DOMAIN, FOLDER = "shop.example.com", "platform"


@pytest.mark.slow("15 minutes", "laptop")
@pytest.mark.parametrize("servers", [1], indirect=True)
def test_four_commands_put_an_application_online(provider: Provider, servers: list[HostSpec], tmp_path: Path) -> None:
    """The site has a private address, so that no server asks a public authority for a certificate."""
    (server,), vip = servers, f"{provider.private}.30"
    install, init, up, deploy, *_ = commands("Put your application online", ROOT / "README.md")
    images.build("python")
    with laptops.opened(provider.lab, f"{provider.public}.100", tmp_path) as laptop:
        web = {"image": laptop.offer(f"{images.REPOSITORY}/python", "acme/shop:1"), "ports": ["8000:8000"]}
        web["command"] = ["python3", "-m", "http.server", "--directory", "/etc/apt"]
        laptop.run(f"echo {shlex.quote(json.dumps({'name': 'shop', 'services': {'web': web}}))} > compose.yaml", "shop")

        answers = f"{ANSWERS} --domain none --vip {vip}"
        for command in (install, f"{init.replace(EXAMPLES, server.address)} {answers}", up, deploy):
            print(laptop.run(command, FOLDER))

        page = f"curl --silent --fail --insecure --resolve {DOMAIN}:443:{vip} https://{DOMAIN}/"
        assert "apt.conf.d" in provider.lab.ssh(server.address, page)
        # From the application's folder, too.
        watch.wait_for(lambda: [] if "GET / " in (log := laptop.run("freehold logs web", "shop")) else [log])
        for command in ("status", "history", "restart shop", "backup", "preflight"):
            print(laptop.run(f"freehold {command}", FOLDER))


@pytest.mark.slow("10 minutes", "laptop")
@pytest.mark.parametrize("servers", [1], indirect=True)
def test_the_sample_shop_needs_no_root(provider: Provider, servers: list[HostSpec], tmp_path: Path) -> None:
    """The lab's base image stands in for the published one with Python. `up` ends with orders."""
    install, init, up, *_ = commands("Put your application online", ROOT / "README.md")
    with laptops.opened(provider.lab, f"{provider.public}.100", tmp_path) as laptop:
        base = laptop.offer(provider.lab.description()["images"]["base"], "library/python:3")
        laptop.run(install, FOLDER)
        answers = f"{ANSWERS} --domain none --vip {provider.private}.30 --sample-shop"
        laptop.run(f"{init.replace(EXAMPLES, servers[0].address)} {answers}", FOLDER)
        assert "Send an order" in laptop.run(f"{image_bases.VARIABLE}={base} {up}", FOLDER)
