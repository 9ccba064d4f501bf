"""The values of an entry of `services` that would not stay text in a configuration file."""

from __future__ import annotations

from typing import Any

from freehold.service_data.service_texts import text_problems


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Any]:
        """Return them by name."""
        return {"text_problems": text_problems}
