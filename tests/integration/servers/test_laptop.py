"""The four commands of the README lead from an empty folder to an application, without root or an engine."""

import json
import re
import shlex
from pathlib import Path

import pytest

from freehold.lab import hosts, machine
from freehold.lab.hosts import HostSpec
from freehold.lab.podman import podman
from freehold.sample import image_bases
from tests import ROOT
from tests.integration.servers import laptop as laptops
from tests.integration.servers.controller import ANSWERS, EXAMPLES, PAGE, commands
from tests.integration.servers.provider import Provider
from tests.support import watch
from tests.system.applications import images

DOMAIN, FOLDER, VARIABLES = "shop.example.com", "platform", "inventories/production/group_vars/all"
# Ansible reads vault.yml later, so the secrets that it has stay.
ADD_SHOP = f"""
    sed -i '/^sample_shop_enabled:/s/false/true/' {VARIABLES}/main.yml
    sed -i -E 's/# (valkey:|rabbitmq:)/\\1/' inventories/production/hosts.yml
    freehold secrets > {VARIABLES}/shop.yml
"""


def restrict(laptop: laptops.Laptop, *addresses: str) -> None:
    settings = {"topology_ssh_from_anywhere": False, "topology_controller_networks": [f"{one}/32" for one in addresses]}
    laptop.run(f"echo {shlex.quote(json.dumps(settings))} > {VARIABLES}/restricted.yml", FOLDER)


def check_lock_out(provider: Provider, server: HostSpec, laptop: laptops.Laptop, address: str) -> None:
    """Show that only the laptop can log in, and that the manual's line for the console lets this machine in."""
    here = f"{provider.public}.1"
    with pytest.raises(machine.LabError):
        provider.lab.ssh(server.address, "true")
    (typed,) = re.findall(r"`(nft insert .*?)`", PAGE.read_text(encoding="utf-8"))
    podman("exec", hosts.container_of(provider.lab, server.name), *typed.replace("203.0.113.99", here).split())
    provider.lab.ssh(server.address, "true")
    restrict(laptop, address, here)
    laptop.run("freehold converge", FOLDER)
    provider.lab.ssh(server.address, "true")


@pytest.mark.slow("ten minutes", "laptop")
@pytest.mark.parametrize("servers", [1], indirect=True)
def test_four_commands_put_an_application_online(provider: Provider, servers: list[HostSpec], tmp_path: Path) -> None:
    """The site has a private address, so that no server asks a public authority for a certificate."""
    (server,), vip = servers, f"{provider.private}.30"
    install, init, up, deploy, *_ = commands("Put your application online", ROOT / "README.md")
    images.build("python")
    with laptops.opened(provider.lab, address := f"{provider.public}.100", tmp_path) as laptop:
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
        # The sample shop needs no root either. The lab's base image stands in for the published one with Python.
        base = laptop.offer(provider.lab.description()["images"]["base"], "library/python:3")
        laptop.run(ADD_SHOP, FOLDER)
        restrict(laptop, address)
        assert "Send an order" in laptop.run(f"{image_bases.VARIABLE}={base} {up}", FOLDER)
        check_lock_out(provider, server, laptop, address)
