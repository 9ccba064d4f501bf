"""Read the key `waf` of the entries of `services` (docs/how-to/waf.md)."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

MODES = ("off", "report", "block")
KEYS = ("mode", "openapi", "ignore")
FIELD = r"[A-Za-z0-9_*\[\]-]+(\.[A-Za-z0-9_*\[\]-]+)*"
# These count the findings of the others. Without them, nothing would be blocked.
FRAME_RULES = ("901", "949")
COLLECTIONS = {"header": "REQUEST_HEADERS", "cookie": "REQUEST_COOKIES"}


def _target(field: str) -> str:
    """Return ModSecurity's variable for a field as `freehold waf report` names it."""
    place, _, name = field.partition(".")
    collection, name = (COLLECTIONS[place.lower()], name) if name and place.lower() in COLLECTIONS else ("ARGS", field)
    # ModSecurity's parser ends such an expression at some signs, and nginx reads backslashes.
    pattern = "".join({"*": "[^.]*", ".": "[.]", "[": "[[]", "]": "[]]"}.get(sign, sign) for sign in name)
    return f"{collection}:/^{pattern}$/"


def _read(service: Mapping[str, Any]) -> dict[str, Any]:
    name, given = service.get("name"), service.get("waf")
    given = given if isinstance(given, Mapping) else {"mode": given or "off"}
    # YAML reads `off` as false.
    mode = "off" if given.get("mode") is False else str(given.get("mode", "")).strip().lower()
    ignored = given.get("ignore") or []
    ignored = [str(one).strip() for one in (ignored if isinstance(ignored, list) else [ignored])]
    rules = [one for one in ignored if re.fullmatch("[0-9]{6}", one)]
    fields = [one for one in ignored if one not in rules and re.fullmatch(FIELD, one)]
    problems = [f"`waf` of {name} can have {', '.join(KEYS)} (it has {key})" for key in given if key not in KEYS]
    if mode not in MODES:
        problems.append(f"`waf.mode` of {name} must be one of {', '.join(MODES)} (it is {mode or 'missing'})")
    elif mode != "off" and not service.get("routes"):
        problems.append(f"`waf` of {name} has no effect without `routes`: remove it")
    problems += [
        f"`waf.ignore` of {name} must have fields such as json.text or rules such as 942100 (it has {one})"
        for one in ignored
        if one not in rules + fields or (one in rules and one.startswith(FRAME_RULES))
    ]
    return {
        "service": name,
        "mode": mode,
        "openapi": str(given.get("openapi") or "").strip(),
        "rules": rules,
        "targets": [_target(field) for field in fields],
        "problems": problems,
    }


def wafs(services: list[Mapping[str, Any]]) -> list[dict[str, Any]]:
    """Return the WAF of each service that has one, or a wrong one, with a message for each mistake in `problems`."""
    return [waf for waf in map(_read, services) if waf["mode"] != "off" or waf["problems"]]


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Any]:
        """Return them by name."""
        return {"wafs": wafs}
