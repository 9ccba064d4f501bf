#!/usr/bin/python3 -IS
"""Give a container the limits of its unit, so that programs can size their heaps and pools by them.

A container sees only its own cgroup, which is below that of its unit. Podman passes the OCI configuration through this
hook. Its options --memory and --cpus would keep a container from starting on a host without these controllers.
"""

import json
import os
import sys

CGROUPS = "/sys/fs/cgroup"


def _words(folder: str, name: str) -> list[str]:
    try:
        with open(f"{folder}/{name}", encoding="ascii") as file:
            return file.read().split()
    except FileNotFoundError:
        return []


def limits(cgroup: str) -> dict[str, dict[str, int]]:
    """Return the OCI resources for a container that Podman starts from this cgroup. Only services have any."""
    start, end, _ = f"{cgroup}/".partition(".service/")
    unit = f"{CGROUPS}{start}.service"
    found: dict[str, dict[str, int]] = {}
    if not (end and os.path.basename(unit).startswith("svc-")):
        return {}
    if own := _words(unit, "memory.max"):
        # The slice has the limit that services share.
        sizes = [int(size) for size in own + _words(os.path.dirname(unit), "memory.max") if size != "max"]
        found |= {"memory": {"limit": min(sizes)}} if sizes else {}
    if (cpu := _words(unit, "cpu.max")) and cpu[0] != "max":
        found["cpu"] = {"quota": int(cpu[0]), "period": int(cpu[1])}
    return found


def main() -> None:
    """Change the configuration on its way from standard input to standard output."""
    container = json.load(sys.stdin)
    with open("/proc/self/cgroup", encoding="utf-8") as file:
        cgroup = file.read().rpartition("0::")[2].strip()
    for name, values in limits(cgroup).items():
        container["linux"].setdefault("resources", {}).setdefault(name, {}).update(values)
    json.dump(container, sys.stdout)


if __name__ == "__main__":
    main()
