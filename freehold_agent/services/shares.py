"""How many replicas a host runs of a service whose replicas come and go."""

from __future__ import annotations

from collections.abc import Container, Mapping
from typing import Any

from .host import LOCKS


def share(replicas: int, hosts: list[str], host: str, away: Container[str] = ()) -> int:
    """Return how many replicas of a service a host has, by the same rule as ansible/plugins/filter/scaling.py."""
    here = [one for one in hosts if one == host or one not in away]
    each, more = divmod(replicas, len(here))
    return each + (here.index(host) < more)


def wanted(entry: Mapping[str, Any], host: str, spread: Mapping[str, Any]) -> int:
    """Return that number for an item of `keeper_services`, and for the result of Record.spread."""
    if entry.get("is_singleton"):
        return int((LOCKS / entry["name"]).exists())
    total = min(max(spread["replicas"].get(entry["name"], entry["min"]), entry["min"]), entry["max"])
    return min(share(total, entry["hosts"], host, spread["away"]), share(entry["max"], entry["hosts"], host))
