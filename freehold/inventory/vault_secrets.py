"""Get a secret for a command from the vault, without a playbook, if Ansible would compute the same value."""

from collections.abc import Callable, Mapping
from dataclasses import replace
from typing import Any

from freehold.connect import playbooks
from freehold.errors import UserError
from freehold.inventory import inventory_cache, resolved
from freehold.inventory.inventory_cache import Part, Variables
from freehold.inventory.vault import Vault


def read[T](
    inventory: str, part: Part, evaluated: Callable[[Variables], T], from_vault: Callable[[Any, Mapping[str, Any]], T]
) -> tuple[Any, T]:
    """Return the facts of a part, and a secret that belongs to them.

    `evaluated` takes the secret from the part's variables. `from_vault` computes it from the facts and the vault.
    The cache keeps only whether both agree. They do not if the secret is a lookup, or is set in another file.
    """
    fresh: list[T] = []

    def reduce(hosts: Variables) -> dict[str, Any]:
        facts = part.reduce(hosts)
        fresh.append(evaluated(hosts))
        try:
            is_in_vault = from_vault(facts, Vault(inventory).values) == fresh[0]
        except UserError, LookupError, ValueError, AttributeError:
            is_in_vault = False
        return {"facts": facts, "is_in_vault": is_in_vault}

    # With the platform, which the caller needs next: one playbook evaluates both.
    kept, _ = inventory_cache.read(inventory, replace(part, reduce=reduce), resolved.PLATFORM)
    if fresh:
        return kept["facts"], fresh[0]
    if kept["is_in_vault"]:
        return kept["facts"], from_vault(kept["facts"], Vault(inventory).values)
    return kept["facts"], evaluated(playbooks.variables(inventory, "all", *part.variables, given=part.given))
