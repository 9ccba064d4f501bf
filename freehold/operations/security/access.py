"""`access` prints who may use what, and `invite` gives an operator a first password."""

import json

from freehold.connect import playbooks, ssh
from freehold.errors import UserError, WrongValueError
from freehold.inventory import inventory_cache, resolved
from freehold.running import audit
from freehold.terminal.progress import notes, print_columns


def matrix(inventory: str) -> list[dict[str, str]]:
    """Return the rows that follow from an inventory."""
    return inventory_cache.of_playbook(
        inventory, "access", lambda: (_rows(inventory), resolved.platform(inventory).state_dir)
    )


def _rows(inventory: str) -> list[dict[str, str]]:
    answers = playbooks.answers(inventory, "all", "access").values()
    if failed := next((one for one in answers if one.get("failed")), None):
        raise playbooks.InventoryError(failed.get("msg") or "A variable is wrong. `freehold validate` names it.")
    return next(list(one["msg"]) for one in answers if "msg" in one)


def show(inventory: str, name: str, *, as_json: bool) -> None:
    """Print all rows, or those of a service, a person or a thing."""
    rows = matrix(inventory)
    chosen = [row for row in rows if name.strip().lower() in ("", row["who"].lower(), row["name"].lower())]
    if not chosen:
        known = ", ".join(dict.fromkeys(row["who"] for row in rows))
        raise WrongValueError("name", f"must be one of {known}, or something that they use (it is {name})")
    if as_json:
        print(json.dumps(chosen, indent=2))
        return
    keys = ("type", "who", "kind", "name", "may")
    print_columns([[key.upper() for key in keys], *([row[key] for key in keys] for row in chosen)])


def invite(inventory: str, name: str) -> None:
    """Print a temporary password for an operator."""
    hosts = playbooks.variables(inventory, "identity", "topology_people")
    values = next(iter(hosts.values()))
    emails = {one["name"]: one["email"] for one in values["topology_people"] if one["email"]}
    if not (email := emails.get(name.strip().lower())):
        known = ", ".join(emails) or "there is none"
        raise WrongValueError("name", f"must be in topology_operators with an email: {known} (it is {name})")
    audit.record(inventory, f"invited email={email}")
    problem: UserError = ssh.no_answer("No host of Keycloak answers over SSH.")
    invited = playbooks.extra_variables({"invited": email})
    for host in sorted(hosts):
        answer = playbooks.answers(inventory, host, "invite", f"--limit={host}", *invited)[host]
        if password := answer.get("temporary"):
            notes.print(f"{email} can log in with this password, and must then choose another:")
            print(password)
            return
        if not answer.get("unreachable"):
            problem = UserError(answer["msg"])
    raise problem
