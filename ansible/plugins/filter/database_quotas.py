"""The databases that freehold_agent/postgres/quota.py watches."""

from collections import Counter
from collections.abc import Mapping, Sequence
from typing import Any

from freehold.model.passwords import SPARE

KEYCLOAK = "keycloak"


def database_quotas(
    databases: Sequence[Mapping[str, Any]], quotas_mb: Mapping[str, int], default_mb: int
) -> list[dict[str, Any]]:
    """Return each database but Keycloak's, with its quota and the roles that no other database has."""
    roles = {one["name"]: list(dict.fromkeys([one["owner"], *one.get("users", [])])) for one in databases}
    uses = Counter(role for each in roles.values() for role in each)
    # `quotas_mb` can name a database or its need.
    own = {one["name"]: quotas_mb[one["need"]] for one in databases if one.get("need") in quotas_mb} | dict(quotas_mb)
    return [
        {
            "name": name,
            "roles": [role + end for role in each if uses[role] == 1 for end in ("", SPARE)],
            "quota_mb": int(own.get(name, default_mb)),
        }
        for name, each in roles.items()
        if name != KEYCLOAK
    ]


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Any]:
        """Return them by name."""
        return {"database_quotas": database_quotas}
