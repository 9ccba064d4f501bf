"""Servers as a cloud rents them out, installed by the words of docs/start/servers.md."""

import json
import re
import shutil
from collections.abc import Callable
from pathlib import Path

import pytest

from freehold.lab import machine
from freehold.lab.hosts import HostSpec
from tests import ROOT
from tests.integration.servers import habits
from tests.integration.servers.controller import Controller, commands
from tests.integration.servers.provider import Profile, Provider
from tests.support import watch

# One address next to the public one, like DigitalOcean's anchor address, and one on an interface of its own.
# The network of a lab's server stays through a reboot.
DEAD_ENDS = Profile(
    boot="""
        ip address replace {spare}.{number}/25 dev eth0
        test -e /sys/class/net/eth2 || ip link add eth2 up type veth peer name nowhere
        ip link set nowhere up
        ip address replace {spare}.$((128 + {number}))/25 dev eth2
    """,
    dropped=("arp daddr ip {spare}.0/24", "ip daddr {spare}.0/24"),
)
SETTLED = re.compile(r"changed=0 +unreachable=0 +failed=0")
# The checks of `status --go-live` that an inventory with the shop, without a domain and without alerts fails.
LEFT_TO_DO = {"certificate", "backups", "protected backups", "alert receivers", "dead man's switch", "sample shop"}


def check_refusals(provider: Provider, run: Callable[[str], str]) -> None:
    """Show that preflight finds a network without VRRP, and a virtual IP that is taken."""

    def refusal(options: str = "") -> str:
        return " ".join(run(f"! LC_ALL=C.UTF-8 .venv/bin/ansible-playbook ansible/preflight.yml {options}").split())

    nft = ("nsenter", "--net", f"--target={provider.lab.host('server18').pid}", "nft")
    machine.run(*nft, "table ip provider { chain input { type filter hook input priority 0; ip protocol 112 drop; }; }")
    assert f"(VRRP, IP protocol 112) do not reach node2 ({provider.private}.18, no answer)." in refusal()
    machine.run(*nft, "delete table ip provider")
    with provider.neighbour(200) as taken:
        assert f"topology_vip {taken} is already in use" in refusal(f"-e topology_vip={taken}")


def failed_checks(run: Callable[[str], str]) -> set[str]:
    """Return what `status --go-live` finds wrong. It must do each check that the checklist names."""
    checks = json.loads(run("freehold status --go-live --json || true"))["checks"]
    listed = re.findall(r"^\| (.+?) \|", (ROOT / "docs/start/go-live.md").read_text(encoding="utf-8"), re.MULTILINE)
    assert [check["name"] for check in checks] == listed[1:]
    return {check["name"] for check in checks if check["problem"]}


@pytest.mark.slow("fifteen minutes", "servers")
@pytest.mark.parametrize(("provider", "servers"), [(DEAD_ENDS, 3)], indirect=True, ids=["with habits"])
def test_the_page_leads_to_a_system_that_takes_orders(
    provider: Provider, servers: list[HostSpec], tmp_path: Path
) -> None:
    """In a fresh clone, command by command, by a user with habits of their own.

    After a reboot of all servers, the platform takes orders without the controller's help, and `freehold up` changes
    nothing.
    """
    addresses, controller = [server.address for server in servers], Controller(provider.lab, tmp_path, habits.FOLDER)
    run = controller.run
    for address in addresses:
        assert provider.lab.ssh(address, "ip -4 -oneline address").count(f" {provider.spare}.") == 2
    # A free virtual IP would give the right network away.
    (claim := tmp_path / "claim").write_text("#!/bin/sh\n")
    controller.environment["CLAIM_TOKEN"] = "none"  # noqa: S105
    controller.describe(addresses, f"--domain none --vip {provider.public}.30 --claim {claim}")
    assert controller.addresses() == [one.replace(provider.public, provider.private) for one in addresses]
    shutil.rmtree(controller.inventory)
    controller.describe(addresses, f"--domain none --vip {provider.private}.30")
    for command in commands("3. Prepare the controller"):
        run(command)
    check_refusals(provider, run)
    habits.change(controller.inventory, addresses)
    run(".venv/bin/ansible-vault encrypt inventories/production/group_vars/all/vault.yml")
    controller.environment |= habits.PROFILE | habits.PROXY
    for command in commands("4. Check the servers"):
        run(command)
    order = controller.install()
    assert run(order) == "202"
    assert "platform (buckets) is done" in run("freehold backup")
    watch.wait_for(controller.problems)
    assert "reboot" in failed_checks(run)
    provider.reboot(servers)
    watch.wait_for(lambda: [] if (status := run(f"({order}) 2>&1 || true")) == "202" else [status])
    watch.wait_for(controller.problems)
    assert run(controller.install()) == "202"
    assert len(SETTLED.findall((controller.clone / ".state/production/log/site.log").read_text())) == len(servers)
    assert "test (buckets) is done" in run("freehold backup --test")
    # Alerts about the reboot may still fire.
    assert failed_checks(run) - {"health"} == LEFT_TO_DO
