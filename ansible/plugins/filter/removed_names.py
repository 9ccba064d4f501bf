"""Names that an inventory must not have any more."""

from typing import Any

from freehold.upgrade import removed_names


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Any]:
        """Return them by name."""
        return {"removed_names": removed_names.problems}
