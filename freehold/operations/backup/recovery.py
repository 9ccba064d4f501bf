"""`recover`: rebuild a platform on empty servers, from the recovery sheet and the off-site storage."""

import base64
import os
import shlex
from dataclasses import replace
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import yaml

from freehold import paths
from freehold.connect import playbooks
from freehold.connect.servers import controller_networks, network, survey
from freehold.errors import UserError, WrongValueError
from freehold.inventory.vault import password_file
from freehold.operations.backup import backups
from freehold.operations.backup.recovery_sheet import Sheet
from freehold.operations.backup.restore import confirmed
from freehold.operations.init import new_inventory, questions
from freehold.operations.platform import up
from freehold.paths import PASSWORD_FILE
from freehold.state import controller_state, secrets
from freehold.terminal.progress import notes, phase

# Ansible reads the files of a folder in the order of their names, and the last value of a variable counts.
OVERRIDES = "zz-recovered.yml"
HEAD = "---\n# Written by `freehold recover` for the new servers. These values override those in other files.\n"
ANYWHERE = "topology_ssh_from_anywhere"
WARNING = "The old servers must be off for good: the new ones will write their backups to the same off-site storage."


def recover(file: Path, hosts: list[str], user: str, vip: str, confirm: str, *, as_of: int = 0) -> None:
    """Restore the inventory and its state, point it to the new servers, and install the platform with the old data.

    With `as_of`, in seconds since 1970, the data is what the off-site storage had at that time.
    """
    sheet = Sheet.read(file)
    inventory, vip = sheet.inventory, vip and questions.virtual_ip(vip)
    if not hosts and not paths.inventory(inventory).is_dir():
        raise WrongValueError("hosts", f"must be given, because inventories/{inventory} does not exist here")
    if len({*hosts}) != len(hosts):
        raise WrongValueError("hosts", f"must name each server once (it is {', '.join(hosts)})")
    if as_of and sheet.has_sftp:
        raise WrongValueError(
            "as_of", "must be left out, because SFTP has no versions. Restore a snapshot there instead"
        )
    rewinds = (
        f" It is first put back to {backups.local(as_of)}; later backups remain only as versions." if as_of else ""
    )
    confirmed(inventory, confirm, WARNING + rewinds)
    if paths.inventory(inventory).is_dir():
        _check_inventory(sheet)
    if hosts:
        reports = survey(hosts, user)
        with phase("controller's state"):
            _unpack(inventory, controller_state.decrypt(_fetch(sheet, hosts[0], user, as_of), sheet.passphrase))
        _move(new_inventory.Wishes(inventory, hosts, user, "", vip, "", ""), reports)
    if as_of:
        _check_key(sheet)
    up.up(inventory, recover=True, as_of=as_of)
    restored = backups.Backups(inventory)
    first = restored.hosts[0]
    until = restored.ask([first], "recover-database")[0].get(first, "an unknown time")
    if errors := restored.ask(restored.with_registries, "recover-end")[1]:
        raise UserError("\n".join(errors))
    sheet.confirm(restored.state, sheet.code)
    print(f"\nThe databases have all transactions up to {until}.")
    backups.make(inventory, test=False)
    if password := os.environ.get(PASSWORD_FILE):
        print(f"For further commands: export {PASSWORD_FILE}={shlex.quote(password)}")


def _check_inventory(sheet: Sheet) -> None:
    """Refuse an existing inventory of the same name that belongs to another platform."""
    if (file := password_file(sheet.inventory)).exists():
        os.environ[PASSWORD_FILE] = str(file)
    if str(playbooks.first(sheet.inventory, "all[0]", "backup_passphrase")["backup_passphrase"]) != sheet.passphrase:
        raise UserError(
            f"inventories/{sheet.inventory} has another backup_passphrase than the sheet. Use a new project."
        )


def _check_key(sheet: Sheet) -> None:
    """Stop unless the inventory has the sheet's off-site storage. After a break-in, its own key has been revoked."""
    found = playbooks.first(sheet.inventory, "all[0]", "backup_offsite", "backup_passphrase")
    if names := sheet.differences(Sheet.of(sheet.inventory, found)):
        raise UserError(
            f"backup_offsite in inventories/{sheet.inventory} differs from the sheet in {', '.join(names)}. Copy the "
            f"sheet's values into the vault, and run this command again. The vault's password is in "
            f"{password_file(sheet.inventory)}."
        )


def _fetch(sheet: Sheet, host: str, user: str, as_of: int) -> str:
    """Return the encrypted state of the old controller. A new server downloads it."""
    with TemporaryDirectory() as folder:
        file = Path(folder, "place.yml")
        file.write_text(secrets.as_yaml({"backup_offsite": sheet.place}), encoding="utf-8")
        answer = playbooks.answer_of_server(host, user, "fetch_state", "-e", f"@{file}", "-e", f"recover_as_of={as_of}")
    if answer.get("failed") or answer.get("unreachable"):
        raise UserError(f"{host} cannot read the off-site storage: {answer.get('stderr') or answer.get('msg')}")
    return str(answer["msg"])


def _unpack(inventory: str, content: dict[str, Any]) -> None:
    """Write the files of the old controller. Existing ones stay as they are."""
    is_new = not paths.inventory(inventory).exists()
    if is_new and content["passwords"]:
        file, password = password_file(inventory), content["passwords"][0]
        if file.exists() and file.read_bytes().strip() != base64.b64decode(password):
            raise UserError(f"{file} has another vault password. Set {PASSWORD_FILE} to the name of a new file.")
        controller_state.write(file.parent, {file.name: (0o600, password)})
        os.environ[PASSWORD_FILE] = str(file)
    if is_new:
        controller_state.write(paths.inventory(inventory), content["inventory"])
    controller_state.write(playbooks.state_folder(inventory), content["state"])


def _move(wishes: new_inventory.Wishes, reports: list[dict[str, Any]]) -> None:
    """Give each host of the inventory the address and size of a new server."""
    names = ("memory_mb", "topology_vip", "keepalived_claim", "fleet_provider", ANYWHERE)
    old = dict(sorted(playbooks.variables(wishes.inventory, "all", *names).items()))
    first, folder = next(iter(old.values())), paths.inventory(wishes.inventory)
    if first["fleet_provider"] in ("aws", "lab"):
        raise UserError(f"{paths.short(folder)} is restored, and creates its own hosts. Continue without --hosts.")
    if len(old) != len(wishes.hosts):
        raise WrongValueError("hosts", f"must have a server for each of {', '.join(old)} (it has {len(wishes.hosts)})")
    vip, claim = wishes.vip or first["topology_vip"] or new_inventory.DNS, first["keepalived_claim"]
    _, addresses = network(wishes.hosts, wishes.user, reports, "" if claim or vip == new_inventory.DNS else vip)
    for name, reached, address, report in zip(old, wishes.hosts, addresses, reports, strict=True):
        size = new_inventory.size(report)
        size["memory_mb"] = min(size["memory_mb"], int(old[name]["memory_mb"]))
        login = {"ansible_host": reached, "ansible_user": wishes.user, "ansible_port": 22}
        _override(folder / "host_vars" / name, {"address": address, **login, **size})
        notes.print(f"{name} is now {reached}.")
    settings = new_inventory.variables(replace(wishes, vip=vip, claim=claim), addresses, reports, [])[0]
    resolvers = reports[0]["ansible_facts"]["ansible_dns"].get("nameservers", [])
    settings = {"topology_resolvers": resolvers, "topology_tier_networks": "{{ topology_own_addresses }}"} | settings
    del settings["topology_runs_without"]
    if not first[ANYWHERE]:
        logins = [report["survey"]["login"] for report in reports]
        settings["topology_controller_networks"] = controller_networks(logins)
    _override(folder / "group_vars/all", {name: value for name, value in settings.items() if "topology_" in name})


def _override(folder: Path, variables: dict[str, Any]) -> None:
    """Write variables into the folder of a host or group. Ansible ignores a file of the same name next to it."""
    if folder.is_file():
        folder.rename(f"{folder}.yml")
    folder.mkdir(parents=True, exist_ok=True)
    for file in (Path(f"{folder}{suffix}") for suffix in (".yml", ".yaml", ".json")):
        if file.is_file():
            file.rename(folder / f"before-recovery{file.suffix}")
    (folder / OVERRIDES).write_text(HEAD + yaml.safe_dump(variables, default_flow_style=False), encoding="utf-8")
