"""The path of a program that is downloaded only when a host needs it."""

from __future__ import annotations

import sys
from pathlib import Path
from typing import Any

from ansible.plugins.lookup import LookupBase

sys.path.insert(0, str(Path(__file__).resolve().parents[3]))
from freehold import artifacts


class LookupModule(LookupBase):
    """Takes names of artifacts."""

    def run(self, terms: list[Any], variables: object = None, **_: object) -> list[str]:
        """Return their verified files."""
        return [str(artifacts.obtain(str(name))) for name in terms]
