"""Run the program that backs up and restores the volumes of services, on their hosts."""

import shlex

from freehold.connect import playbooks
from freehold.terminal.hints import hint

PROGRAM = "/usr/local/lib/freehold/replicas/volumes.py"


def hosts(inventory: str) -> dict[str, str]:
    """Return the host of each volume."""
    found = playbooks.first(inventory, "app[0]", "groups", "topology_services", "topology_needs")
    groups = {one["name"]: found["groups"].get(one["hosts"], []) for one in found["topology_services"]}
    return {
        name: host for name, users in found["topology_needs"]["used_by"]["volume"].items() for host in groups[users[0]]
    }


def ask(inventory: str, host: str, *words: str) -> tuple[str, str]:
    """Return what the program printed on a host, and its error if it failed."""
    said = playbooks.ask(inventory, host, "ansible.builtin.command", shlex.join([PROGRAM, *words]))[host]
    return said.get("stdout", ""), "" if said.get("rc") == 0 else str(said.get("stderr") or said.get("msg"))


def back_up(inventory: str) -> dict[str, dict[str, str]]:
    """Back up every volume. Return the error of each, or an empty text, by host and `PART PLACE`."""
    wanted, results = hosts(inventory), {}
    for host in sorted(set(wanted.values())):
        printed, error = ask(inventory, host, "back-up")
        error = error or f"This host does not have it yet. Run `{hint('converge', inventory=inventory)}` first."
        results[host] = {
            f"volume-{name} buckets": "" if name in printed.split() else error
            for name in wanted
            if wanted[name] == host
        }
    return results
