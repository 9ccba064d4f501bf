"""The values of an entry of `services` that would not stay text in a configuration file."""

from __future__ import annotations

import sys
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[3]))
from freehold.service_data.service_texts import text_problems


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Any]:
        """Return them by name."""
        return {"text_problems": text_problems}
