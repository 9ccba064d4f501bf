"""Read `haproxy_redirects` (docs/reference/edge.md)."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

NAME = r"[a-z0-9-]{1,63}(?:\.[a-z0-9-]{1,63})*"
TARGET = re.compile(rf"(?:https://)?({NAME})(:[0-9]{{1,5}})?((?:/[A-Za-z0-9._~-]+)*)/?", re.IGNORECASE | re.ASCII)


def edge_redirects(given: Mapping[Any, Any]) -> dict[str, Any]:
    """Return the start of the new address for each host name in `targets`, and each mistake in `problems`."""
    wanted = {str(name).strip().lower(): str(target).strip() for name, target in given.items()}
    targets, problems = {}, []
    for name, target in wanted.items():
        if not re.fullmatch(NAME, name):
            problems.append(f"each key must be a host name such as www.example.com (it has {name})")
        elif not (found := TARGET.fullmatch(target)):
            problems.append(f"{name} must lead to an address such as https://example.com/shop (it is {target})")
        elif found[1].lower() in wanted:
            problems.append(f"{name} must lead to a name that is not redirected itself (it is {target})")
        else:
            targets[name] = f"https://{found[1].lower()}{found[2] or ''}{found[3]}"
    return {"targets": targets, "problems": problems}


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Any]:
        """Return them by name."""
        return {"edge_redirects": edge_redirects}
