"""`freehold remove --project`: stop all services of a Compose project, and on request delete its data."""

from collections.abc import Mapping, Sequence
from typing import Any

from freehold import paths
from freehold.compose import record
from freehold.compose.check import uses
from freehold.compose.check.grants import OWNED
from freehold.connect import playbooks
from freehold.errors import UserError, WrongValueError
from freehold.locks import locked
from freehold.operations.backup.restore import confirmed
from freehold.operations.platform import converge
from freehold.terminal.hints import hint


def remove(inventory: str, project: str, *, delete_data: bool, confirm: str) -> None:
    """Take a project's services out of the inventory and apply that. After an interruption, it can run again.

    The record of what the project owns stays, because its secrets, keys and backups do.
    """
    file = record.file_of(inventory)
    projects, owners = record.read(file), record.owners(file)
    if project not in (known := sorted({*projects, *owners})):
        raise WrongValueError("service", f"must be a Compose project: {', '.join(known) or 'none'} (it is {project})")
    entries = projects.get(project, [])
    services = [one["name"] for one in entries]
    owner = owners.get(project) or _unrecorded(project, entries, {*known})
    used_by = playbooks.first(inventory, "app[0]", "topology_needs")["topology_needs"]["used_by"]
    # By store, the services outside the project that use it.
    stores = {
        (kind, name): [one for one in used_by[kind].get(name, []) if one not in services]
        for kind, names in owner.names.items()
        for name in names
        if kind != "service"
    }
    unused = [store for store, users in stores.items() if not users]
    lines = [f"This stops and removes {', '.join(services)}."] * bool(services)
    if delete_data and unused:
        lines.append(f"This deletes {_listed(unused)}. Messages are in no backup, and a volume's backups go with it.")
    if delete_data:
        lines += [f"It keeps {_listed([store])}, for {', '.join(users)}." for store, users in stores.items() if users]
    if services or (delete_data and unused):
        confirm = confirmed(inventory, confirm, "\n".join(lines + ["Its data stays."] * (not delete_data)))
    with locked(playbooks.state_folder(inventory) / "compose/.lock"):
        if (record.read(file).get(project, []), record.owners(file).get(project)) != (entries, owners.get(project)):
            raise UserError(f"{project} was deployed meanwhile. Nothing is removed. Run the command again.")
        # The file stays as it was if another service still calls one of these.
        with record.changed(file, project, [], {}, owner):
            playbooks.play(inventory, "validate")
        broken = converge.apply(inventory)
        if delete_data:
            _delete(inventory, unused, confirm)
    print(f"{project} does not run. Commit {paths.short(file)}.")
    if unused and delete_data:
        print(f"Deleted {_listed(unused)}.")
    elif unused:
        print("Its data stays, and its next deploy gets it back. To delete it:")
        print(f"    {hint('remove', project, project=True, delete_data=True, inventory=inventory)}")
    broken.report()


def _unrecorded(project: str, entries: Sequence[Mapping[str, Any]], projects: set[str]) -> record.Owner:
    """Return what a project owns whose last deploy recorded no owner: all that it uses under its own name."""
    names: dict[str, list[str]] = {}
    for kind, name in sorted({use[:2] for entry in entries for use in uses.of(entry) if use.kind in OWNED}):
        longest = max((one for one in projects if f"{name}-".startswith(f"{one}-")), key=len, default="")
        if kind == "service" or longest == project:
            names.setdefault(kind, []).append(name)
    return record.Owner(names=names)


def _listed(stores: Sequence[tuple[str, str]]) -> str:
    return ", ".join(f"the {OWNED[kind]} {name}" for kind, name in stores)


def _delete(inventory: str, stores: Sequence[tuple[str, str]], confirm: str) -> None:
    """Delete exactly these. A store of another kind with the same name may not be the project's."""
    for name in dict.fromkeys(name for _, name in stores):
        kinds = [kind for kind, its_name in stores if its_name == name]
        playbooks.play(inventory, "remove", variables={"service": name, "kinds": kinds, "confirm": confirm})
