"""Servers as a cloud rents them out, installed by the words of docs/how-to/existing-servers.md."""

from __future__ import annotations

import json
import os
import re
import shlex
import subprocess
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
import yaml

from freehold.lab import Lab, lab_name, machine
from freehold.lab import ssh as lab_ssh
from freehold.lab.hosts import HostSpec
from freehold.lab.volumes import Volume
from freehold.parts import PART
from tests.servers import habits
from tests.support import watch
from tests.support.site import ROOT

PAGE = ROOT / "docs/how-to/existing-servers.md"
EXAMPLES = "203.0.113.17,203.0.113.18,203.0.113.19"
# What the images of clouds have, and the lab's hosts do not: programs that configure the host, its names, its clock and
# its updates by themselves.
PACKAGES = "cloud-init locales needrestart rsyslog systemd-resolved systemd-timesyncd tzdata unattended-upgrades"
MEMORY_MB, DISK_MB = 4096, 12288
# How many servers the slow test has.
MANY = int(os.environ.get("FREEHOLD_SERVERS", "3"))
STATUS = ".venv/bin/freehold status --json --inventory production"
SETTLED = re.compile(r"changed=0 +unreachable=0 +failed=0")


def commands(heading: str) -> list[str]:
    """Return the commands below a heading of the page."""
    text = PAGE.read_text(encoding="utf-8").partition(f"\n## {heading}\n")[2].partition("\n## ")[0]
    found = re.findall(r"^    (\S.*)$", text, re.MULTILINE)
    assert found, heading
    return found


@pytest.fixture
def addresses(request: pytest.FixtureRequest) -> Iterator[list[str]]:
    """Return the addresses of servers that Freehold has never seen."""
    lab = Lab(lab_name())
    lab.prepare()
    specs = [
        HostSpec(
            name=f"server{number}",
            address=f"{lab.prefix}.{16 + number}",
            memory_mb=MEMORY_MB,
            cpus=2,
            image="base",
            # Podman needs a file system of its own here, as the lab's hosts are containers themselves.
            volumes=(Volume("images", DISK_MB, ("/var/lib/containers",)),),
        )
        for number in range(1, request.param + 1)
    ]

    def create(spec: HostSpec) -> None:
        lab.up(spec)
        install = f"apt-get update -q && DEBIAN_FRONTEND=noninteractive apt-get install -yq {PACKAGES}"
        lab.ssh(spec.address, f"sudo sh -c '{install} && ln -sf /usr/share/zoneinfo/Europe/Berlin /etc/localtime'")

    try:
        with ThreadPoolExecutor(len(specs)) as pool:
            list(pool.map(create, specs))
        yield [spec.address for spec in specs]
    finally:
        lab.destroy()


def check_refusals(lab: Lab, run: Callable[[str], str]) -> None:
    """Show that preflight finds a network without VRRP, and a virtual IP that is taken."""

    def refusal(options: str = "") -> str:
        return " ".join(run(f"! LC_ALL=C.UTF-8 .venv/bin/ansible-playbook ansible/preflight.yml {options}").split())

    nft = ("nsenter", "--net", f"--target={lab.host('server2').pid}", "nft")
    machine.run(*nft, "table ip provider { chain input { type filter hook input priority 0; ip protocol 112 drop; }; }")
    assert f"(VRRP, IP protocol 112) do not reach node2 ({lab.prefix}.18, no answer)." in refusal()
    machine.run(*nft, "delete table ip provider")
    assert f"topology_vip {lab.prefix}.1 is already in use" in refusal(f"-e topology_vip={lab.prefix}.1")


@pytest.mark.parametrize(
    ("addresses", "with_habits", "goes_on"),
    [
        pytest.param(1, True, False, id="one server, with habits"),
        pytest.param(1, False, True, id="one server", marks=pytest.mark.slow("7 minutes", "servers")),
        pytest.param(MANY, False, True, id="several servers", marks=pytest.mark.slow("15 minutes", "servers")),
        pytest.param(
            MANY, True, True, id="several servers, with habits", marks=pytest.mark.slow("15 minutes", "servers-habits")
        ),
    ],
    indirect=["addresses"],
)
def test_the_page_leads_to_a_system_that_takes_orders(
    addresses: list[str], with_habits: bool, goes_on: bool, tmp_path: Path
) -> None:
    """In a fresh clone, command by command. `make up` ends with orders.

    If the test goes on, a second run changes nothing, a backup works, and the status shows no problem.
    """
    lab = Lab(lab_name())
    clone = tmp_path / (habits.FOLDER if with_habits else "freehold")
    subprocess.run(["git", "clone", "--quiet", ROOT, clone], check=True)
    ssh = shlex.join([*lab_ssh.arguments(lab), "-i", str(lab.key)])
    environment = os.environ | {
        "ANSIBLE_SSH_COMMON_ARGS": ssh,
        "INVENTORY": "production",
        "ANSIBLE_INVENTORY": "inventories/production",
        "ANSIBLE_VAULT_PASSWORD_FILE": str(tmp_path / "password"),
    }
    # A user has none of these.
    for name in ("FREEHOLD_LAB", "FREEHOLD_ROOT", "FREEHOLD_INVENTORY", "FREEHOLD_LAYOUT", PART):
        environment.pop(name, None)

    def run(command: str) -> str:
        done = subprocess.run(
            ["bash", "-c", command], cwd=clone, env=environment, capture_output=True, text=True, check=False
        )
        assert done.returncode == 0, f"{command}\n{done.stdout[-6000:]}{done.stderr[-6000:]}"
        return done.stdout

    describe = commands("1. Describe your servers")
    answers = f" --user admin --domain none --vip {lab.prefix}.30 --alerts none"
    for command in describe:
        if "init" in command:
            run(command.replace(EXAMPLES, ",".join(addresses)) + answers)
        elif not command.startswith("export"):
            run(command)
    inventory = clone / "inventories/production"
    # The servers share the memory of this machine, and each sees all of it.
    hosts = inventory / "hosts.yml"
    hosts.write_text(re.sub(r"memory_mb: \d+", f"memory_mb: {MEMORY_MB}", hosts.read_text()))
    # `make up` also logs in to the hosts without Ansible.
    (inventory / "group_vars/all/ssh.yml").write_text(yaml.safe_dump({"ansible_ssh_common_args": ssh}))
    if with_habits:
        habits.change(inventory, addresses)
        run(".venv/bin/ansible-vault encrypt inventories/production/group_vars/all/vault.yml")
        environment |= habits.PROFILE
    for heading in ("3. Prepare the controller", "4. Check the servers", "5. Install"):
        if "Check" in heading and len(addresses) > 1 and not with_habits:
            check_refusals(lab, run)
        for command in commands(heading):
            printed = run(command)
        environment |= habits.PROXY if with_habits else {}  # the first of these steps has downloaded everything
    order = next(line for line in printed.splitlines() if line.strip().startswith("curl "))
    assert "202" in run(f"{order} --silent --output /dev/null --write-out '%{{http_code}}'")
    if goes_on:
        again = run("LC_ALL=C.UTF-8 .venv/bin/ansible-playbook ansible/site.yml")
        assert len(SETTLED.findall(again)) == len(addresses), again[-3000:]
        assert "platform (buckets) is done" in run("make backup")
        watch.wait_for(lambda: json.loads(run(f"{STATUS} || test $? = 1"))["problems"])
