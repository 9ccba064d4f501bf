"""Servers as a cloud rents them out, installed by the words of docs/start/servers.md."""

import json
import os
import re
from collections.abc import Callable
from pathlib import Path

import pytest

from freehold.lab import machine
from freehold.lab.hosts import HostSpec
from tests import ROOT
from tests.integration.servers import habits
from tests.integration.servers.controller import Controller, commands, order_command
from tests.integration.servers.provider import Provider
from tests.support import watch

# How many servers the slow test has.
MANY = int(os.environ.get("FREEHOLD_SERVERS", "3"))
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


@pytest.mark.parametrize(
    ("servers", "with_habits", "goes_on"),
    [
        pytest.param(
            1, True, False, id="one server, with habits", marks=pytest.mark.slow("7 minutes", "servers-habits")
        ),
        pytest.param(1, False, True, id="one server", marks=pytest.mark.slow("7 minutes", "servers")),
        pytest.param(MANY, False, True, id="several servers", marks=pytest.mark.slow("15 minutes", "servers")),
        pytest.param(
            MANY, True, True, id="several servers, with habits", marks=pytest.mark.slow("15 minutes", "servers-habits")
        ),
    ],
    indirect=["servers"],
)
def test_the_page_leads_to_a_system_that_takes_orders(
    provider: Provider, servers: list[HostSpec], with_habits: bool, goes_on: bool, tmp_path: Path
) -> None:
    """In a fresh clone, command by command. `make up` ends with orders.

    If the test goes on, a second run changes nothing, a backup works, and the status shows no problem. After a reboot
    of all servers, the platform takes orders without the controller's help, and `make up` still changes nothing.
    """
    lab, addresses = provider.lab, [server.address for server in servers]
    controller = Controller(lab, tmp_path, habits.FOLDER if with_habits else "freehold")
    run = controller.run
    controller.describe(addresses, f"--domain none --vip {provider.private}.30")
    if with_habits:
        habits.change(controller.inventory, addresses)
        run(".venv/bin/ansible-vault encrypt inventories/production/group_vars/all/vault.yml")
        controller.environment |= habits.PROFILE
    for heading in ("3. Prepare the controller", "4. Check the servers", "5. Install"):
        if "Check" in heading and len(addresses) > 1 and not with_habits:
            check_refusals(provider, run)
        for command in commands(heading):
            printed = run(command)
        # The first of these steps has downloaded everything.
        controller.environment |= habits.PROXY if with_habits else {}
    assert "202" in run(order_command(printed))
    if goes_on:
        again = run("LC_ALL=C.UTF-8 .venv/bin/ansible-playbook ansible/site.yml")
        assert len(SETTLED.findall(again)) == len(addresses), again[-3000:]
        assert "platform (buckets) is done" in run("freehold backup")
        watch.wait_for(controller.problems)
        assert "reboot" in failed_checks(run)
        provider.reboot(servers)
        order = order_command(printed)
        watch.wait_for(lambda: [] if (status := run(f"({order}) 2>&1 || true")) == "202" else [status])
        watch.wait_for(controller.problems)
        assert "202" in run(order_command(run("freehold up")))
        assert len(SETTLED.findall((controller.clone / ".state/production/log/site.log").read_text())) == len(servers)
        assert "test (buckets) is done" in run("freehold backup --test")
        # Alerts about the reboot may still fire.
        assert failed_checks(run) - {"health"} == LEFT_TO_DO | ({"zones"} if len(servers) == 1 else set())
