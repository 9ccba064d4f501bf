"""The memory that the platform's own components may need on a host (docs/reference/inventory.md#memory)."""

from collections import ChainMap
from typing import Any

from ansible_collections.freehold.platform.plugins.plugin_utils.role_variables import read_role

from ansible.plugins.lookup import LookupBase
from freehold.model.components import COMPONENTS


class LookupModule(LookupBase):
    """Adds up `__ROLE_budget_mb` of the host's roles, except that of the services."""

    def run(self, terms: list[Any], variables: dict[str, Any] | None = None, **_: object) -> list[int]:
        """Return the sum in MiB."""
        given = variables or {}
        groups = {"all", *given["group_names"]}
        names = [name for name, one in COMPONENTS.items() if name != "service" and groups & set(one.groups)]
        roles = [read_role(self._loader, name, ("freehold.platform",)) for name in names]
        # Without facts, because a deploy gathers none and must get the same result as a converge.
        known = ChainMap[str, Any](
            {"ansible_facts": {}}, *(role.vars for role in roles), given, *(role.defaults for role in roles)
        )
        templar = self._templar.copy_with_new_env(available_variables=known)
        budgets = (known.get(f"__{name}_budget_mb", 0) for name in names)
        return [sum(int(templar.template(budget)) for budget in budgets)]
