"""What `up` demands of real servers: off-site storage with its recovery sheet, and somebody who gets alerts."""

from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from freehold.connect import playbooks
from freehold.errors import UserError
from freehold.operations.backup import recovery_sheet
from freehold.state import secrets

WITHOUT = "topology_runs_without"
# By its word in WITHOUT: the group that uses it, its variable, and what its lack means.
SAFEGUARDS = {
    "offsite": ("postgres", "backup_offsite", "All data would be lost with the servers", "docs/operate/backups.md"),
    "alerts": ("alertmanager", "alertmanager_receivers", "Nobody would get alerts", "docs/operate/alerts.md"),
}


def _of(hosts: Mapping[str, Mapping[str, Any]], group: str) -> Mapping[str, Any]:
    return next((one for one in hosts.values() if group in one["group_names"]), {})


@contextmanager
def demanded(inventory: str) -> Iterator[None]:
    """Raise UserError before a block if a safeguard is neither set nor refused. After it, hand over a new sheet.

    The hosts of a lab or of Vagrant need none.
    """
    if secrets.file(inventory):
        yield
        return
    names = ("group_names", WITHOUT, "alertmanager_receivers", *recovery_sheet.VARIABLES)
    hosts = playbooks.variables(inventory, "all", *names)
    lacking = [word for word, (group, variable, *_) in SAFEGUARDS.items() if not _of(hosts, group).get(variable)]
    refused = next(iter(hosts.values()))[WITHOUT] or []
    if lines := [
        f"{effect}. Set {variable} in inventories/{inventory} ({page})."
        for word, (_, variable, effect, page) in SAFEGUARDS.items()
        if word in lacking and word not in refused
    ]:
        refusal = f"To accept that, add this line to group_vars/all/main.yml: {WITHOUT}: [{', '.join(lacking)}]"
        raise UserError("\n".join([*lines, refusal]))
    yield
    if recovery_sheet.gap(found := _of(hosts, "postgres")) == recovery_sheet.UNCONFIRMED:
        print("\nYou need the recovery sheet to get your data back if all servers are lost.")
        recovery_sheet.Sheet.of(inventory, found).hand_over(Path(found["topology_state_dir"]))
