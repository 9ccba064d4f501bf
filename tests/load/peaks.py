"""`python -m tests.load.peaks COMMAND` compares the limits of all units with their peaks while a shell command runs.

The lab cannot enforce these limits, so only this shows one that is too low. It fails if a unit comes close to one.
"""

import json
import math
import re
import shlex
import subprocess
import sys
from pathlib import Path
from typing import Any, NamedTuple

from freehold.connect import ssh
from tests.support import site

CLOSE = 0.8
SAMPLER = Path(__file__).with_name("peak_sampler.py")


class Use(NamedTuple):
    """A peak, and its limit."""

    peak: float
    limit: float

    def __str__(self) -> str:
        return f"{self.peak:g}" if self.limit == math.inf else f"{self.peak:g} of {self.limit:g}"


def uses(unit: dict[str, Any]) -> tuple[Use, Use, Use]:
    """Return the memory in MB, the tasks and the cores of what the sampler says about a unit."""
    quota = re.fullmatch(r"([\d.]+)(m?)s", unit["CPUQuotaPerSecUSec"])
    return (
        Use(round(unit.get("kb", 0) / 1024), float(unit["MemoryMax"]) / 2**20),
        Use(unit.get("tasks", 0), float(unit["TasksMax"])),
        Use(
            round(unit.get("millicores", 0) / 1000, 2),
            float(quota[1]) / (1000 if quota[2] else 1) if quota else math.inf,
        ),
    )


def main(command: str) -> int:
    remote = ssh.as_root("python3", "-c", SAMPLER.read_text(encoding="utf-8"))
    samplers = [
        subprocess.Popen(ssh.command(log_in, remote), stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        for log_in in site.load().log_ins.values()
    ]
    status = subprocess.run(["sh", "-ec", command], check=False).returncode
    found: dict[str, list[tuple[Use, Use, Use]]] = {}
    for sampler in samplers:
        printed = sampler.communicate()[0]
        status = status or sampler.returncode
        for name, unit in json.loads(printed or "{}").items():
            found.setdefault(re.sub(r"(@\d+)?\.service", "", name), []).append(uses(unit))
    print("| unit | MB | tasks | cores |\n|---|---|---|---|")
    close = []
    for name, instances in sorted(found.items()):
        worst = [max(kind, key=lambda use: (use.peak / use.limit, use.peak)) for kind in zip(*instances, strict=True)]
        print(f"| `{name}` | {' | '.join(map(str, worst))} |")
        close += [name] * any(use.peak > CLOSE * use.limit for use in worst)
    print(f"Over {CLOSE:.0%} of a limit: {', '.join(close) or 'none'}")
    return status or bool(close)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1] if len(sys.argv) == 2 else shlex.join(sys.argv[1:])))
