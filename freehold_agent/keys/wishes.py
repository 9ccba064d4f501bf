"""What a deploy key learns of the record, and which releases it can ask for."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from typing import Any

from ..processes import FailedError

Json = Mapping[str, Any]
# Below `applied`, after the name of a project. freehold/deploy/sources.py writes it.
SOURCES = "/sources"


def view(key: Json, record: Json) -> dict[str, Any]:
    """Return the key's part of what `releases.py show` prints."""
    noted = record["applied"].get(key["project"] + SOURCES) if key["project"] else None
    return {
        **{name: key[name] for name in ("repository", "project", "services")},
        "images": {name: image for name, image in record["images"].items() if name in key["services"]},
        "stopped": [name for name in record["stopped"] if name in key["services"]],
        "sources": json.loads(noted) if noted else {},
    }


def wish(name: str, seen: Json, asked: object) -> dict[str, Any]:
    """Return the Wish for a request of the key with this name and view. Raise FailedError if it asks for more."""
    if not isinstance(asked, dict) or asked.keys() - {"canary"} != {"stages"}:
        raise FailedError("A key can only give `stages` and `canary`.")
    if not isinstance(canary := asked.get("canary", False), bool):
        raise FailedError("`canary` must be true or false.")
    stages = asked["stages"]
    if not (isinstance(stages, list) and stages and all(isinstance(stage, dict) and stage for stage in stages)):
        raise FailedError("Each stage must have an image by service.")
    pairs = [pair for stage in stages for pair in stage.items()]
    if len(dict(pairs)) != len(pairs):
        raise FailedError("A service can be in only one stage.")
    own = re.compile(re.escape(seen["repository"]) + "@sha256:[0-9a-f]{64}")
    for service, image in pairs:
        if service not in seen["services"]:
            raise FailedError(f"The key {name} can only release {', '.join(seen['services']) or 'nothing'}.")
        if service in seen["stopped"]:
            raise FailedError(f"{service} is stopped. An operator must run `freehold start {service}` first.")
        # A service can also keep its image, or return to the one that the last `freehold deploy` gave it.
        given = seen["sources"].get("services", {}).get(service, {}).get("image", "")
        if not isinstance(image, str) or not (own.fullmatch(image) or image in ("", given)):
            raise FailedError(f"The key {name} can only release images of the repository {seen['repository']}.")
    return {"by": f"key:{name}", "stages": stages, "canary": canary}
