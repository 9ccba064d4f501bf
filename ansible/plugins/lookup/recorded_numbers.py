"""The entries of `services`, after their numbers were recorded in the state folder."""

from typing import Any

from ansible.plugins.lookup import LookupBase
from freehold.state import service_numbers


class LookupModule(LookupBase):
    """Takes entries that all have a number, and the state folder. Check mode records nothing."""

    def run(self, terms: list[Any], variables: dict[str, Any] | None = None, **_: object) -> list[Any]:
        """Return the entries."""
        services, folder = terms
        if not (variables or {}).get("ansible_check_mode"):
            service_numbers.record(services, str(folder))
        return list(services)
