"""The limits of a container's unit, for replicas and single runs alike (docs/reference/inventory.md#memory)."""

from __future__ import annotations

# All containers without a memory limit share the limit of this slice. Its name starts like those that systemd gives to
# the slices of other replicas, so Service.cgroups finds both.
SHARED_SLICE = "system-svc_shared.slice"


def unit_limits(memory_mb: float, cpus: float, confinement: str = "strict") -> dict[str, object]:
    """Return the settings of systemd for the keys `memory_mb` and `cpus`. 0 means no limit of its own."""
    return {
        **({"MemoryMax": f"{memory_mb}M"} if memory_mb else {"Slice": SHARED_SLICE}),
        "MemorySwapMax": 0,
        **({"CPUQuota": f"{int(cpus * 100)}%"} if cpus else {}),
        # Threads count too, and a large server has many.
        "TasksMax": 512 if memory_mb and confinement == "strict" else 4096,
    }
