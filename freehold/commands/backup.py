"""The commands for backups and restores."""

from pathlib import Path

import rich_click as click

from freehold.commands import application
from freehold.commands.command import BACKUPS, Panel
from freehold.commands.options import ADDRESSES, CONFIRM, HOST_NAME, INVENTORY, JSON, USER
from freehold.commands.parameters import Argument, OneOf, Option, Text
from freehold.model.forms import NAME_PATTERN
lazy from freehold.operations.backup import backups, recovery, restore, service_database

COMMANDS = Panel(BACKUPS)


@COMMANDS.command(
    "backup",
    params=[
        Option(["--test"], is_flag=True, help="Also test a restore from each place."),
        Option(["--sheet"], is_flag=True, help="Only write the recovery sheet."),
        Option(["--confirm"], example="CODE", is_usual=False, help="Only confirm the recovery sheet, by its code."),
        INVENTORY,
    ],
)
def _backup(inventory: str, test: bool, sheet: bool, confirm: str) -> None:
    """Back up everything now, and write the recovery sheet if you have not confirmed it."""
    if confirm:
        backups.confirm(inventory, confirm)
    elif sheet:
        backups.write_sheet(backups.Backups(inventory))
    else:
        backups.make(inventory, test=test)


@COMMANDS.command("backups", params=[JSON, INVENTORY])
def _backups(inventory: str, as_json: bool) -> int:
    """Show the age and size of the backups, and the last tested restore.

    It also tests whether the off-site storage keeps what a host deletes. The exit status is 1 if a place has no backup
    or cannot be read.
    """
    return backups.show(inventory, as_json=as_json)


@COMMANDS.command(
    "restore",
    params=[
        Option(["--to"], example="2027-01-05 14:30", help="Time, by default in your zone."),
        application.ServiceOption(
            type=Text("name", r"[A-Za-z0-9][A-Za-z0-9._-]*", "be the name of a service, such as shop"),
            example="shop",
            is_usual=False,
            help="Replace only the database of this service. All others keep running.",
        ),
        Option(
            ["--undo"],
            example="shop_until_20270105_150000",
            is_usual=False,
            help="Put back this database, which a restore of the service has replaced.",
        ),
        Option(["--in-place"], is_flag=True, help="Replace the running databases."),
        Option(
            ["--valkey"],
            type=Text("name", f"({NAME_PATTERN})?", "be the name of a service's Valkey, such as shop"),
            example="shop",
            is_usual=False,
            help="Replace the keys of this service's Valkey instead.",
        ),
        Option(
            ["--volume"],
            type=Text("name", f"({NAME_PATTERN})?", "be the name of a volume, such as uploads"),
            example="uploads",
            is_usual=False,
            help="Replace the files of this volume instead.",
        ),
        Option(
            ["--from", "place"],
            type=OneOf("place", lambda: ("buckets", "offsite")),
            example="offsite",
            is_usual=False,
            help="Read only this place: buckets or offsite.",
        ),
        Option(["--host"], type=HOST_NAME, example="node2", is_usual=False, help="Data host for the copy."),
        Option(
            ["--remove"],
            type=OneOf("what", lambda: ("copy", "old")),
            example="copy",
            is_usual=False,
            help="Only delete the copy (copy), or the data folders from before restores and upgrades (old). "
            "With a service, old means its replaced databases.",
        ),
        CONFIRM,
        INVENTORY,
    ],
)
def _restore(
    *,
    inventory: str,
    to: str,
    service: str,
    undo: str,
    in_place: bool,
    valkey: str,
    volume: str,
    place: str,
    host: str,
    remove: str,
    confirm: str,
) -> None:
    """Restore PostgreSQL to a point in time, as a read-only copy, in place, or only the database of one service."""
    if service or undo:
        if in_place or valkey or volume or host:
            raise click.UsageError("A service's database is restored alone. Leave out the options of other restores.")
        _restore_service(
            inventory=inventory, service=service, to=to, undo=undo, remove=remove, place=place, confirm=confirm
        )
        return
    if bool(to) == bool(remove):
        raise click.UsageError("Give either a time, or what to remove.")
    if valkey and (remove or host):
        raise click.UsageError("A Valkey has no copy: give only its name and a time.")
    if volume and (valkey or remove or host or place):
        raise click.UsageError("For a volume, give only its name and a time.")
    if volume:
        restore.volume(inventory, volume, restore.moment(to), confirm)
    elif valkey:
        restore.valkey(inventory, valkey, restore.moment(to), place, confirm)
    elif remove:
        restore.remove(inventory, remove, confirm)
    elif in_place:
        restore.in_place(inventory, restore.moment(to), place, confirm)
    else:
        restore.copy(inventory, restore.moment(to), place, host)


def _restore_service(
    *, inventory: str, service: str, to: str, undo: str, remove: str, place: str, confirm: str
) -> None:
    if not service:
        raise click.UsageError("To undo a restore, also name its service.")
    if sum(map(bool, (to, undo, remove))) != 1 or remove == "copy" or (place and not to):
        raise click.UsageError("For a service, give either a time, or what to undo, or remove old.")
    if to:
        service_database.restore(inventory, service, restore.moment(to), place, confirm)
    elif undo:
        service_database.undo(inventory, service, undo, confirm)
    else:
        service_database.remove(inventory, service, confirm)


@COMMANDS.command(
    "recover",
    params=[
        Argument(
            ["sheet"],
            type=click.Path(dir_okay=False, resolve_path=True, path_type=Path),
            example="recovery-sheet.yml",
            help="File with the recovery sheet.",
        ),
        Option(
            ["--hosts"],
            type=ADDRESSES,
            example="203.0.113.17,203.0.113.18,203.0.113.19",
            help="Addresses of the new servers. Not needed if you have the inventory, and it describes them.",
        ),
        USER,
        Option(["--vip"], example="203.0.113.20", help="New virtual IP, or dns. By default, the old one."),
        Option(
            ["--as-of"],
            example="2027-01-05 14:30",
            is_usual=False,
            help="First put the off-site storage back to this time, from its versions. By default in your zone.",
        ),
        CONFIRM,
    ],
)
def _recover(*, sheet: Path, hosts: str, user: str, vip: str, as_of: str, confirm: str) -> None:
    """Rebuild a lost platform on empty servers, from its recovery sheet and the off-site storage.

    After an interruption, run it again: it continues where it stopped.
    """
    moment = int(restore.moment(as_of, "as_of")) if as_of else 0
    recovery.recover(sheet, hosts.replace(",", " ").split(), user, vip, confirm, as_of=moment)
