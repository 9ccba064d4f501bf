"""The filters for users and passwords while `freehold secrets rotate` runs."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from freehold.model.passwords import login_name, unused_spares, valid_passwords, with_spares


def with_other_keys(service: Mapping[str, Any], others: Mapping[str, str]) -> dict[str, Any]:
    """Return a service that also gets the other keys for its keys. `others` has their names, or empty texts."""
    names = service["secrets"]
    if not isinstance(names, list):  # refused later, with a better message
        return dict(service)
    more = [other for key, other in others.items() if other and key in names]
    return {**service, "secrets": [*names, *(name for name in more if name not in names)]}


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Any]:
        """Return them by name."""
        return {one.__name__: one for one in (valid_passwords, with_spares, login_name, unused_spares, with_other_keys)}
