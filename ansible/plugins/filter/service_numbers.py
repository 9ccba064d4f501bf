"""A number for each entry of `services` that has none."""

from __future__ import annotations

from typing import Any

from freehold.service_data.service_numbers import numbered


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Any]:
        """Return them by name."""
        return {"numbered": numbered}
