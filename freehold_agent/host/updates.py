#!/usr/bin/python3 -I
"""Find the packages of this host that wait for an update, and the reasons why it needs a restart.

The module `host_update` uses this. A timer also runs this file as a program on every host, which writes metrics:

    pending-updates FILE

With `--restart` instead of a file, it prints the reasons for a restart as JSON.
"""

from __future__ import annotations

import contextlib
import glob
import json
import os
import re
import sys
from typing import Any

from ..files import replace
from ..processes import run

# Debian's packages create the first file, and `freehold update` both. A boot removes them.
REBOOT, RESTART = "/run/reboot-required", "/run/freehold-restart-required"
# Exists from the start of this host's update until the host is back in all clusters. It lists the units to start.
UNFINISHED = "/var/lib/freehold/update-unfinished"
UPGRADE = re.compile(r"^Inst (\S+) \[(\S+)\] \((\S+) (.*)\)", re.MULTILINE)
REPLACED = re.compile(r"^\S+ ..x. \S+ \S+ \S+ +(/usr/.*) \(deleted\)$", re.MULTILINE)


def upgrades(simulation: str) -> dict[str, dict[str, Any]]:
    """Return the packages that a simulation of apt upgrades, each with `installed`, `version` and `security`."""
    return {
        name: {"installed": installed, "version": version, "security": "security" in sources.lower()}
        for name, installed, version, sources in UPGRADE.findall(simulation)
    }


def pending() -> dict[str, dict[str, Any]]:
    """Return the packages that apt can upgrade without removing any. Raises OSError if apt fails."""
    return upgrades(run("apt-get", "--simulate", "--with-new-pkgs", "upgrade", env={**os.environ, "LC_ALL": "C"}))


def replaced_files() -> list[str]:
    """Return the programs and libraries that services still run, although an update has replaced them."""
    found: set[str] = set()
    for process in glob.glob("/proc/[0-9]*"):
        # A process may end meanwhile.
        with contextlib.suppress(OSError), open(f"{process}/cgroup", encoding="utf-8") as cgroup:
            # Logins end by themselves, and containers have their own files.
            if not re.search("/user[.]slice/|libpod", cgroup.read()):
                with open(f"{process}/maps", encoding="utf-8", errors="replace") as maps:
                    found.update(REPLACED.findall(maps.read()))
    return sorted(os.path.basename(path) for path in found)


def booted() -> float:
    """Return when the first process started."""
    with open("/proc/stat", encoding="ascii") as machine, open("/proc/1/stat", encoding="utf-8") as first:
        start = next(int(line.split()[1]) for line in machine if line.startswith("btime "))
        return start + int(first.read().rpartition(") ")[2].split()[19]) / os.sysconf("SC_CLK_TCK")


def restart_reasons() -> list[str]:
    """Return why this host must restart its services or reboot."""
    files = replaced_files()
    more = f" and {len(files) - 3} more" if len(files) > 3 else ""
    reasons = {
        "a new kernel is installed": any(os.stat(file).st_ctime > booted() for file in glob.glob("/boot/vmlinuz-*")),
        "a reboot was requested": os.path.exists(REBOOT),
        "a restart was requested": os.path.exists(RESTART),
        f"services run old versions of {', '.join(files[:3])}{more}": bool(files),
    }
    return [reason for reason, holds in reasons.items() if holds]


def metrics() -> str:
    """Return the metrics in Prometheus's text format."""
    security = [one["security"] for one in pending().values()]
    return (
        "# HELP host_updates_pending Packages that wait for an update.\n"
        "# TYPE host_updates_pending gauge\n"
        f'host_updates_pending{{kind="security"}} {sum(security)}\n'
        f'host_updates_pending{{kind="other"}} {len(security) - sum(security)}\n'
        "# HELP host_restart_needed Whether the host runs a kernel or programs that an update has replaced.\n"
        "# TYPE host_restart_needed gauge\n"
        f"host_restart_needed {int(bool(restart_reasons()))}\n"
    )


def main(output: str) -> None:
    """Write the metrics, or print the reasons for a restart."""
    if output == "--restart":
        print(json.dumps({"reasons": restart_reasons(), "unfinished": os.path.exists(UNFINISHED)}))
    else:
        replace(output, metrics())


if __name__ == "__main__":
    main(sys.argv[1])
