"""Runs ansible/deploy.yml, ansible/lab.yml, ansible/scale.yml and ansible/site.yml as an operator does."""

import json
import os
import re
import subprocess
import time
from pathlib import Path

from freehold.connect import playbooks
from freehold.connect.events import HostRecap
from tests import ROOT


def run(services: str, image: str, archive: Path | None = None, /, **variables: object) -> tuple[int, str]:
    """Deploy an image to services, from an archive if one is given; return the playbook's exit status and output."""
    given = {"service": services, "image": image, **variables} | ({"archive": str(archive)} if archive else {})
    printed = _play("deploy", ("-e", json.dumps(given)))
    return printed.returncode, printed.stdout + printed.stderr


def scale(**variables: object) -> tuple[int, str]:
    """Run scale.yml; return the playbook's status and all that it printed."""
    printed = _play("scale", ("-e", json.dumps(variables)))
    return printed.returncode, printed.stdout + printed.stderr


def make_hosts(*names: str) -> None:
    """Have the provider make hosts of the inventory; raises AssertionError with what was printed."""
    printed = _play("lab", ("--limit", ",".join(names)))
    assert printed.returncode == 0, printed.stdout + printed.stderr


def validate() -> None:
    """Check the inventory as `make up` does; raises AssertionError with what was printed."""
    printed = _play("validate", ())
    assert printed.returncode == 0, complaint(printed.stdout + printed.stderr)


def recap(output: str) -> dict[str, HostRecap]:
    """Return the counts by host that ansible-playbook printed at its end."""
    line = r"(?m)^(\S+) +: ok=(\d+) +changed=(\d+) +unreachable=(\d+) +failed=(\d+) +skipped=(\d+)"
    return {host: HostRecap(*map(int, counts)) for host, *counts in re.findall(line, output)}


def converge(*arguments: str) -> tuple[dict[str, HostRecap], float, str]:
    """Return each host's recap of site.yml, the seconds that it took, and all that it printed."""
    start = time.monotonic()
    printed = _play("site", arguments)
    return recap(printed.stdout), time.monotonic() - start, printed.stdout + printed.stderr


def complaint(printed: str) -> str:
    """Return why a playbook failed, and then its last words. Summaries show only the beginning of a message."""
    failures = [found[0] for found in re.finditer(r"^(?:fatal|failed): .*(?:\n .*)*", printed, re.MULTILINE)]
    return "\n".join([*failures[-1:], printed[-4000:]])


def _play(name: str, arguments: tuple[str, ...]) -> subprocess.CompletedProcess[str]:
    inventory = os.environ.get("FREEHOLD_INVENTORY", "lab")
    command = ["ansible-playbook", "-i", f"inventories/{inventory}", *arguments, f"ansible/{name}.yml"]
    return subprocess.run(command, capture_output=True, text=True, check=False, env=playbooks.environment(), cwd=ROOT)
