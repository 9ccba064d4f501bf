"""The secret keys of buckets."""

from __future__ import annotations

import hashlib
from collections.abc import Callable, Iterable, Mapping
from typing import Any


def bucket_keys(buckets: Iterable[Mapping[str, object]], secret: object) -> dict[str, str]:
    """Return the key of each of these buckets, and of the one for backups. No key reveals the secret or another key."""
    names = [*(str(bucket["name"]) for bucket in buckets), "backups"]
    return {name: hashlib.sha256(f"{name}:{secret}".encode()).hexdigest()[:40] for name in names}


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return them by name."""
        return {"bucket_keys": bucket_keys}
