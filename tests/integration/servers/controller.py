"""A user who types the commands of docs/start/servers.md."""

import json
import os
import re
import shlex
import subprocess
from pathlib import Path

import yaml

from freehold.dev.full import TOPIC
from freehold.lab import Lab
from freehold.lab import ssh as lab_ssh
from tests import ROOT

PAGE = ROOT / "docs/start/servers.md"
EXAMPLES = "203.0.113.17,203.0.113.18,203.0.113.19"
MEMORY_MB = 4096
ANSWERS = "--user admin --alerts none --offsite none"


def commands(heading: str, page: Path = PAGE) -> list[str]:
    """Return the commands below a heading of a page."""
    text = page.read_text(encoding="utf-8").partition(f"\n## {heading}\n")[2].partition("\n## ")[0]
    found = re.findall(r"^    (\S.*)$", text, re.MULTILINE)
    assert found, heading
    return found


def order_command(printed: str) -> str:
    """Return the order that `freehold up` has suggested, as a command that prints only the status."""
    order = next(line for line in printed.splitlines() if line.strip().startswith("curl "))
    return f"{order} --silent --output /dev/null --write-out '%{{http_code}}'"


class Controller:
    """A fresh clone, on a machine that can log in to the servers and has nothing else."""

    def __init__(self, lab: Lab, folder: Path, name: str = "freehold") -> None:
        self.folder, self.clone = folder, folder / name
        self.inventory = self.clone / "inventories/production"
        subprocess.run(["git", "clone", "--quiet", ROOT, self.clone], check=True)
        self.ssh = shlex.join([*lab_ssh.arguments(lab), "-i", str(lab.key)])
        of_tests = ("FREEHOLD_LAB", "FREEHOLD_ROOT", "FREEHOLD_INVENTORY", "FREEHOLD_LAYOUT", TOPIC)
        self.environment = {name: value for name, value in os.environ.items() if name not in of_tests} | {
            "ANSIBLE_SSH_COMMON_ARGS": self.ssh,
            "FREEHOLD_INVENTORY": "production",
            "PYTHONDONTWRITEBYTECODE": "",  # or each process of Ansible compiles its modules again
            "PATH": f"{self.clone / '.venv/bin'}:{os.environ['PATH']}",
            "ANSIBLE_VAULT_PASSWORD_FILE": str(folder / "password"),
        }
        self.run(*commands("Get the command"))

    def run(self, command: str) -> str:
        done = subprocess.run(
            ["bash", "-c", command], cwd=self.clone, env=self.environment, capture_output=True, text=True, check=False
        )
        assert done.returncode == 0, f"{command}\n{done.stdout[-6000:]}{done.stderr[-6000:]}"
        return done.stdout

    def describe(self, addresses: list[str], answers: str) -> None:
        """Do the first step of the page, with options that say how users reach the site."""
        self.environment["ANSIBLE_INVENTORY"] = "inventories/production"
        for command in commands("1. Describe your servers"):
            if "init" in command:
                self.run(f"{command.replace(EXAMPLES, ','.join(addresses))} {ANSWERS} --sample-shop {answers}")
            elif not command.startswith("export"):
                self.run(command)
        # The servers share the memory of this machine, and each sees all of it.
        hosts = self.inventory / "hosts.yml"
        hosts.write_text(re.sub(r"memory_mb: \d+", f"memory_mb: {MEMORY_MB}", hosts.read_text()))
        # `freehold up` also logs in to the hosts without Ansible.
        (self.inventory / "group_vars/all/ssh.yml").write_text(yaml.safe_dump({"ansible_ssh_common_args": self.ssh}))

    def install(self) -> str:
        """Do the last step of the page, which includes those before it, and return the command for an order."""
        (command,) = commands("5. Install")
        return order_command(self.run(command))

    def addresses(self) -> list[str]:
        """Return the addresses by which the servers reach each other."""
        return re.findall(r"\baddress: ([\d.]+)", (self.inventory / "hosts.yml").read_text())

    def problems(self) -> list[str]:
        """Return what `freehold status` finds wrong."""
        printed = self.run("freehold status --json || test $? = 1")
        return list(json.loads(printed)["problems"])
