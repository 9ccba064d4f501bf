"""Check whether two inventories share a state folder, and with it the CA's key."""

from collections.abc import Callable
from pathlib import Path

from freehold.state.state_folders import warning


def state_folder_warning(inventory_dir: str) -> str:
    """Return a warning if an inventory shares its state folder with another one, else an empty text."""
    return warning(Path(inventory_dir))


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Callable[[str], str]]:
        """Return them by name."""
        return {"state_folder_warning": state_folder_warning}
