"""`deploy-keys`: add, list and revoke the keys with which CI jobs release on the hosts."""

import re
import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

import yaml
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat, PublicFormat

from freehold import files, paths
from freehold.connect import playbooks, ssh
from freehold.deploy import key_secret
from freehold.errors import UserError, WrongValueError
from freehold.inventory import resolved
from freehold.model import deploy_keys
from freehold.model.deploy_keys import GROUPS, VARIABLE, DeployKey
from freehold.state import converged, secrets
from freehold.terminal.hints import hint
from freehold.terminal.progress import CommandError, notes, print_columns

HEAD = "---\n# Written by `freehold deploy-keys`. Commit it: it has only public keys.\n"
NETWORKS, ANYWHERE = "topology_deploy_networks", "topology_ssh_from_anywhere"
HOST_KEYS = "cd /etc/ssh && cat ssh_host_ed25519_key.pub || cat ssh_host_ecdsa_key.pub || cat ssh_host_rsa_key.pub"
ASK_SECONDS = 20


def file_of(inventory: str) -> Path:
    """Return the file with the keys."""
    return paths.inventory(inventory) / "group_vars/all/deploy_keys.yml"


def _entries(inventory: str) -> list[dict[str, Any]]:
    if not (file := file_of(inventory)).exists():
        return []
    try:
        content = yaml.safe_load(file.read_bytes()) or {}
    except yaml.YAMLError:
        content = None
    if not isinstance(content, dict) or content.keys() - {VARIABLE}:
        raise UserError(f"{paths.short(file)} must be YAML with only {VARIABLE}. Restore or rename it.")
    _checked(content.get(VARIABLE))
    return content.get(VARIABLE) or []


def _checked(entries: object) -> list[DeployKey]:
    keys, problems = deploy_keys.read(entries)
    if problems:
        raise UserError(f"{VARIABLE}: {'; '.join(problems)}.")
    return keys


def _own(inventory: str) -> tuple[list[dict[str, Any]], bool]:
    """Return the entries of the file, and whether a network is open for jobs. Refuse keys from another file."""
    entries, found = _entries(inventory), playbooks.first(inventory, "app[0]", VARIABLE, NETWORKS, ANYWHERE)
    if _checked(found[VARIABLE] or []) != _checked(entries):
        raise UserError(f"Another file sets {VARIABLE}. Move it to {paths.short(file_of(inventory))}.")
    return entries, bool(found[NETWORKS] or found[ANYWHERE])


def _write(inventory: str, entries: Sequence[Mapping[str, Any]]) -> None:
    if entries:
        files.replace(file_of(inventory), HEAD + secrets.as_yaml({VARIABLE: entries}))
    else:
        file_of(inventory).unlink(missing_ok=True)


def _apply(inventory: str, entries: Sequence[Mapping[str, Any]], otherwise: str) -> None:
    was_converged = converged.checksum(inventory) == converged.last(inventory)
    _write(inventory, entries)
    written = converged.checksum(inventory)
    try:
        playbooks.play(inventory, "deploy_keys")
    except CommandError as error:
        raise UserError(
            f"{error}\n{otherwise} Run `{hint('converge', inventory=inventory)}` to apply it there."
        ) from None
    if was_converged:  # so that the next deploy need not run all roles
        converged.note(inventory, written)


def show(inventory: str) -> None:
    """Print the keys."""
    if not (keys := _checked(_entries(inventory))):
        print("There is no deploy key.")
        return
    rows = ([one.name, one.project or ",".join(one.services), one.repository, one.public_key] for one in keys)
    print_columns([["NAME", "RELEASES", "REPOSITORY", "PUBLIC KEY"], *rows])


def _scope(inventory: str, given: str) -> dict[str, Any]:
    known, names = resolved.services(inventory), given.split(",")
    projects = dict.fromkeys(one.project for one in known.values() if one.project)
    if given in projects:
        return {"project": given}
    if set(names) - known.keys():
        choices = ", ".join([*projects, *known])
        raise WrongValueError(
            "service", f"must be a Compose project or services: {choices} (it is {given or 'missing'})"
        )
    return {"services": sorted(set(names))}


def _hosts(inventory: str) -> dict[str, key_secret.Host]:
    """Return the hosts with the keys that they report through this controller's own, verified connections."""
    platform, hosts = resolved.platform(inventory), {}
    log_ins = {host: log_in for group in GROUPS for host, log_in in platform.log_ins(group).items()}
    for name, done in ssh.ask_all(log_ins, HOST_KEYS, seconds=ASK_SECONDS).items():
        if not (key := re.search(r"(?m)^(ssh-\w+|ecdsa-[\w-]+) [A-Za-z0-9+/=]+", done.stdout)):
            notes.print(f"{name}: {ssh.last_words(done)}. Jobs with this key will not use it.")
            continue
        program, *words = platform.hosts[name].log_in
        printed = subprocess.run([program, "-G", *words], capture_output=True, text=True, check=True).stdout
        settings = dict(re.findall(r"(?m)^(hostname|port) (.*)$", printed))
        groups = [group for group in GROUPS if name in platform.group(group)]
        hosts[name] = key_secret.Host(settings["hostname"], int(settings["port"]), key[0], groups)
    for group in ("app", "registry"):
        if not any(group in one.groups for one in hosts.values()):
            raise ssh.no_answer(f"No host of the group {group} answers over SSH.")
    return hosts


def add(inventory: str, given: str, name: str) -> None:
    """Create a key, and print the job's secret. It replaces a key with the same name and rights."""
    scope, (entries, has_networks) = _scope(inventory, given), _own(inventory)
    name, private = name or given.partition(",")[0], Ed25519PrivateKey.generate()
    public = private.public_key().public_bytes(Encoding.OpenSSH, PublicFormat.OpenSSH).decode()
    new = {"name": name, **scope, "public_key": public}
    old = next((one for one in entries if one["name"] == name), {})
    if old and len({one.repository for entry in (old, new) for one in _checked([entry])}) > 1:
        raise WrongValueError("name", f"must not be that of a key for something else (it is {name})")
    text = private.private_bytes(Encoding.PEM, PrivateFormat.OpenSSH, NoEncryption()).decode()
    secret = key_secret.Secret(text, _hosts(inventory))
    entries = [*(one for one in entries if one is not old), old | new]
    try:
        _apply(inventory, entries, "The new key is missing on each host that failed.")
    finally:  # the other hosts have it
        notes.print(f"Store this line in your CI as the secret {key_secret.VARIABLE}. It is not kept here:")
        print(secret.text(), flush=True)
    notes.print(f"{'Replaced' if old else 'Added'} the key {name}. Commit {paths.short(file_of(inventory))}.")
    if not has_networks:
        notes.print(
            f"The firewall admits only topology_controller_networks. For other runners, set {NETWORKS} "
            "(docs/deploy/releases.md#release-from-ci)."
        )


def revoke(inventory: str, name: str) -> None:
    """Remove a key from the inventory and the hosts."""
    entries, _ = _own(inventory)
    if name not in (names := [one["name"] for one in entries]):
        raise WrongValueError(
            "service", f"must be a key: {', '.join(names) or 'there is none'} (it is {name or 'missing'})"
        )
    others = [one for one in entries if one["name"] != name]
    _apply(inventory, others, f"The key {name} still works on each host that failed.")
    print(f"Revoked the key {name}. Commit {paths.short(file_of(inventory))}.")
