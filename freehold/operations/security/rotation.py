"""`secrets rotate`: replace passwords and keys in three runs of site.yml. The vault has the step that is due.

See docs/decisions/0041-rotation-in-three-steps.md.
"""

import shutil
from collections.abc import Mapping
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from freehold import paths
from freehold.connect import playbooks
from freehold.errors import UserError
from freehold.inventory.vault import Vault
from freehold.locks import locked
from freehold.operations.backup import backups, recovery_sheet
from freehold.operations.backup.recovery_sheet import Sheet
from freehold.operations.platform import broken, changed_images, update
from freehold.sample import shop
from freehold.state import secrets
from freehold.terminal.hints import hint
from freehold.terminal.progress import console

VARIABLE = "topology_rotation"
# Keycloak generates its signing keys itself. The vault has only their name, and a new one makes the role replace them.
KEYS = "keycloak_keys_name"
# In the state folder: has the recovery sheet that waits for its confirmation.
NEXT = "rotation"
STEPS = {
    "accept": "servers accept the old and the new secrets",
    "switch": "clients use the new secrets",
    "forget": "servers accept only the new secrets, and all users must log in again",
}
# The server has one password per user. Clients log in as a spare user while it changes.
SPARE = (
    "etcd_autoscaler_password",
    "etcd_deploy_password",
    "etcd_replicas_password",
    "keycloak_database_password",
    "needs_secret",
    *shop.SPARE,
    "patroni_etcd_password",
)
# The server accepts two passwords.
BOTH = (
    *shop.BOTH,
    "swift_secret",
    "valkey_admin_password",
    "valkey_monitor_password",
    "valkey_node_password",
)
PASSPHRASE = "backup_passphrase"  # noqa: S105  (the name of a variable)
# Lists of earlier values, the newest first. A database that is restored to an earlier time has an earlier secret of
# Keycloak, and the key of existing backups comes from the first passphrase. OpenBao decrypts with all its secrets,
# and compose.yml keeps its key until the next deploy.
EARLIER = {
    "openbao_secret": "openbao_secrets_previous",
    "keycloak_admin_secret": "keycloak_admin_secrets_previous",
    PASSPHRASE: "backup_passphrases_previous",
    "topology_compose_key": "topology_compose_keys_previous",
}
# No request of a user needs these for a new connection.
AT_ONCE = (
    *EARLIER,
    "etcd_root_password",
    "grafana_oidc_client_secret",
    "haproxy_acme_account_secret",
    "keycloak_smoke_secret",
    "oauth2_proxy_client_secret",
    "oauth2_proxy_cookie_secret",
    *shop.AT_ONCE,
    "patroni_replication_password",
    "patroni_rewind_password",
    "rabbitmq_admin_password",
    "rabbitmq_erlang_cookie",
    "rabbitmq_monitor_password",
)
WAYS = {
    name: way
    for way, names in {"spare": SPARE, "both": BOTH, "others": shop.OTHERS, "at once": AT_ONCE}.items()
    for name in names
}
KEPT = {
    "alertmanager_smtp_password": "your mail provider issues it",
    "edge_dns_secret": "your registrar has its public key",
    "grafana_admin_password": "change it in Grafana",
    "grafana_secret_key": "Grafana's database is encrypted with it",
    "keepalived_claim_token": "your provider issues it",
}


def _lines(text: object) -> list[str]:
    return [line.strip() for line in str(text).splitlines() if line.strip()]


def _new_keys() -> dict[str, object]:
    # Random, so that an intruder cannot have given this name to a key of their own.
    return {KEYS: f"{datetime.now(UTC):%Y-%m-%d}-{secrets.random_text()[:16]}"}


def changes(step: str, values: Mapping[str, Any], plan: Mapping[str, Mapping[str, str]]) -> dict[str, object]:
    """Return what changes in a vault with these values before a step. `plan` has `old`, `new` and `way` by secret."""
    if step == "forget":
        return {VARIABLE: {"step": step}} | ({shop.TEMPORARY: None} if shop.TEMPORARY in values else {})
    found: dict[str, object] = {VARIABLE: {"step": step, "secrets": plan}}
    for name, one in plan.items():
        is_new = step == "switch" or one["way"] in ("spare", "at once")
        used, other = (one["new"], one["old"]) if is_new else (one["old"], one["new"])
        found[name] = used
        if others := shop.OTHERS.get(name):
            earlier = [key for key in _lines(values.get(others, "")) if key not in (used.strip(), other.strip())]
            found[others] = "\n".join([other, *earlier])
        if name in EARLIER and step == "accept":
            found[EARLIER[name]] = [other, *values.get(EARLIER[name], [])]
    return found


def _plan(inventory: str, vault: Vault) -> tuple[dict[str, dict[str, str]], dict[str, str]]:
    """Return the secrets to replace, and why each of the others stays."""
    names = (*WAYS, *KEPT, *shop.OTHERS.values(), *EARLIER.values(), "topology_services")
    hosts = list(playbooks.variables(inventory, "all", *names).values())
    services = hosts[0]["topology_services"]
    new, plan = secrets.random_values(), {}
    kept = {name: why for name, why in KEPT.items() if hosts[0][name]}

    def is_in_vault(name: str) -> bool:
        if name in EARLIER.values():
            return all(list(map(str, host[name])) == vault.values.get(name, []) for host in hosts)
        return all(str(host[name]) == vault.values.get(name, "") for host in hosts)

    for name, way in WAYS.items():
        users = [one["name"] for one in services if name in (*one["secrets"], *one["pre_deploy_secrets"])]
        if not any(host[name] for host in hosts):
            continue
        one = {"old": str(hosts[0][name]), "new": new[name], "way": way}
        if not (is_in_vault(name) and is_in_vault((shop.OTHERS | EARLIER).get(name, name))):
            kept[name] = f"its value is not written in {paths.short(vault.file)}"
        elif own := [user for user in users if user not in shop.SERVICES]:
            kept[name] = f"your service {own[0]} uses it"
        elif way == "spare" and users and not _logs_in_as_spare(inventory, services, name, one):
            kept[name] = f"your settings of {users[0]} have a fixed user name"
        else:
            plan[name] = one
    return plan, kept


def _logs_in_as_spare(inventory: str, services: list[dict[str, Any]], name: str, one: dict[str, str]) -> bool:
    """Return whether the settings of all services that use a password follow its rotation."""
    trial = changes("accept", {}, {name: {**one, "old": "old", "new": "new"}})
    found = playbooks.first(inventory, "all[0]", "topology_services", given=trial)
    pairs = zip(services, found["topology_services"], strict=True)
    return all(now["settings"] != then["settings"] for now, then in pairs if name in now["secrets"])


def _next_sheet(inventory: str, folder: Path, passphrase: str, code: str) -> Sheet | None:
    """Return the recovery sheet for a new passphrase once the user has it; None without off-site storage."""
    variables = playbooks.first(inventory, "all[0]", *recovery_sheet.VARIABLES)
    if not variables["backup_offsite"]:
        return None
    if (folder / recovery_sheet.FILE).exists():  # the user may have copied it
        passphrase = Sheet.read(folder / recovery_sheet.FILE).passphrase
    sheet = Sheet.of(inventory, variables | {PASSPHRASE: passphrase})
    folder.mkdir(mode=0o700, parents=True, exist_ok=True)
    file = sheet.write(folder)
    if not code:
        raise UserError(
            f"No secret is replaced yet, because the backups will need a new recovery sheet. Copy {paths.short(file)} "
            "to a safe place, next to the previous sheet. Then run, with the code in its last line: "
            f"{hint('secrets', 'rotate', confirm='CODE', inventory=inventory)}"
        )
    sheet.check(code)
    return sheet


def _begin(inventory: str, state: Path, code: str) -> None:
    """Write the first step into the vault."""
    vault = Vault(inventory)
    changed_images.refuse_waiting(inventory)
    plan, kept = _plan(inventory, vault)
    for name, why in sorted(kept.items()):
        console.print(f"{name} stays: {why}.")
    if not plan:
        raise UserError(f"{paths.short(vault.file)} has no secret that can be replaced.")
    sheet = None
    if PASSPHRASE in plan and (sheet := _next_sheet(inventory, state / NEXT, plan[PASSPHRASE]["new"], code)):
        plan[PASSPHRASE]["new"] = sheet.passphrase
    # Hosts must have the old secrets of the vault, and all must answer.
    broken.play(inventory, "site")
    if (now := Vault(inventory)).values != vault.values:
        raise UserError(f"{paths.short(vault.file)} was changed meanwhile. No secret is replaced yet: start again.")
    now.change(changes(next(iter(STEPS)), now.values, plan) | _new_keys())
    if sheet:
        sheet.confirm(state, code)
        shutil.rmtree(state / NEXT)


def _save_keys(inventory: str) -> None:
    """Take the vault to the off-site storage. Data that the new keys encrypt is there within a minute."""
    if playbooks.first(inventory, "postgres[0]", "backup_offsite")["backup_offsite"]:
        backups.make(inventory, test=False)


def _steps(inventory: str, state: Path, code: str, *, downtime: bool) -> Vault:
    """Do the steps that remain, and return the vault."""
    steps = list(STEPS)
    if not (was_interrupted := bool(Vault(inventory).values.get(VARIABLE))):
        _begin(inventory, state, code)
    vault = Vault(inventory)
    while rotation := vault.values.get(VARIABLE):
        if not isinstance(rotation, dict) or rotation.get("step") not in steps:
            raise UserError(f"{VARIABLE} in {paths.short(vault.file)} must have a step: {', '.join(steps)}.")
        number = steps.index(rotation["step"]) + 1
        console.print(f"Step {number} of {len(steps)}: {STEPS[rotation['step']]}.")
        broken.play(inventory, "site")
        if was_interrupted:
            # The interrupted run may have written files that no part has loaded, and this run found them unchanged.
            update.restart(inventory, downtime=downtime)
            was_interrupted = False
        if rotation["step"] == "accept":
            _save_keys(inventory)
        vault = Vault(inventory)  # somebody may have edited it meanwhile
        is_last = number == len(steps)
        vault.change({VARIABLE: None} if is_last else changes(steps[number], vault.values, rotation["secrets"]))
    return vault


def rotate(inventory: str, code: str = "", *, downtime: bool = False) -> None:
    """Begin a rotation, or continue the one in the vault. `code` is that of the new recovery sheet."""
    state = playbooks.state_folder(inventory)
    with locked(state / "locks" / "rotation"):
        vault = _steps(inventory, state, code, downtime=downtime)
    console.print(
        f"The new secrets are in {paths.short(vault.file)}. Give it to the other operators, and save it: "
        f"{hint('backup', inventory=inventory)}"
    )
