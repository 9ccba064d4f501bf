"""Names that inventories of earlier versions have. Each is refused with its step, because it would have no effect."""

import re
from collections.abc import Collection, Iterator
from pathlib import Path

VARIABLES = {
    "loki_memory_mb": "victorialogs_memory_mb",
    "loki_retention_days": "victorialogs_retention_days",
    "loki_retention_mb": "victorialogs_retention_mb",
    "topology_loki_hosts": "topology_logs_hosts",
}
SHORT_PLUGIN = re.compile(rb"""(?m)^plugin: *["']?(added_hosts|lab_hosts|lab_state)\b""")


def problems(groups: Collection[str], variables: Collection[str] = ()) -> list[str]:
    """Return the step for each removed name among these names of groups and of variables."""
    found = [f"Rename the variable {old} to {new}." for old, new in VARIABLES.items() if old in variables]
    if "loki" in groups:
        found.append(
            "Rename the group loki to logs, also in group_vars and topology_access. If the inventory has the line "
            "`loki: *logs`, only delete that."
        )
    return found


def plugin_problems(inventory: Path) -> Iterator[str]:
    """Yield the step for each file that names a plugin without its collection. Ansible cannot read these."""
    for file in sorted(inventory.glob("*.y*ml")):
        if found := SHORT_PLUGIN.search(file.read_bytes()):
            yield f"{file}: write `plugin: freehold.platform.{found[1].decode()}`."
