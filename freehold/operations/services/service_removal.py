"""`remove`: stop a service that is no longer in the inventory, and on request delete its data."""

from freehold.connect import playbooks
from freehold.errors import UserError
from freehold.operations.backup import restore
from freehold.operations.platform import converge
from freehold.terminal.hints import hint
from freehold.terminal.progress import notes


def remove(inventory: str, service: str, *, delete_data: bool, confirm: str) -> None:
    """Apply the inventory, and with `delete_data` delete what has the service's name and is no longer needed.

    Raises:
        UserError: the inventory still has the service, so nothing would be removed.
    """
    found = playbooks.first(inventory, "app[0]", "topology_services", "topology_needs", "topology_compose_projects")
    projects = found["topology_compose_projects"] or {}
    if service in projects:
        whole = hint("remove", service, project=True, inventory=inventory)
        notes.print(f"The Compose project {service} keeps running. To remove it instead: {whole}")
    is_listed = service in (one["name"] for one in found["topology_services"])
    if not delete_data:
        if any(service == one["name"] for entries in projects.values() for one in entries):
            raise UserError(f"Remove {service} from its Compose file, and deploy that.")
        if is_listed:
            raise UserError(f"First remove {service} from `services` in inventories/{inventory}.")
        if service in projects:
            raise UserError("Nothing is changed.")
        broken = converge.apply(inventory)
        print(f"{service} does not run. Its data stays. To delete it:")
        print(f"    {hint('remove', service, delete_data=True, inventory=inventory)}")
        broken.report()
        return
    users = {kind: names[service] for kind, names in found["topology_needs"]["used_by"].items() if service in names}
    kept = "".join(f"\nIts {kind} stays, for {', '.join(names)}." for kind, names in users.items())
    warning = (
        f"This deletes the database, Valkey, virtual host, bucket, client and volume with the name {service}, even if "
        f"they were made by hand. Messages are in no backup.{kept}"
    )
    name = restore.confirmed(inventory, confirm, warning)
    broken = converge.apply(inventory)
    recap = playbooks.play(inventory, "remove", variables={"service": service, "confirm": name})
    if any(host.changed for host in recap.values()):
        print(f"The data of {service} is deleted.")
    else:
        print(f"Nothing was deleted: no unused data has the name {service}.")
    broken.report()
