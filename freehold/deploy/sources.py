"""What a deploy notes on the hosts, so that a CI job can build the same images and see what else has changed.

The checksums are of the files as they are written. So they do not depend on .env.
"""

import hashlib
import json
import os
import re
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

from freehold.compose.plan import Plan
from freehold.compose.read import origin
from freehold.compose.read.document import Document
from freehold.compose.read.parser import Parser
from freehold.compose.read.service import Declared
from freehold.compose.read.texts import read_text
from freehold.errors import UserError

# freehold_agent/keys/wishes.py reads the note under this name, after that of the project.
SUFFIX = "/sources"
# The keys of a service that decide its image, or that a deploy ignores.
OF_THE_IMAGE = ("build", "image", "platform", "pull_policy", "develop")
TAGGED = re.compile(r"(?m)^[^#\n]*!(?:reset|override)\b")
REFERENCES, MOUNTED = ("include", "extends"), ("volumes", "configs", "secrets", "env_file")


def _digest(content: bytes) -> str:
    return hashlib.sha256(content).hexdigest()[:16]


def _checksum(value: object) -> str:
    """Return the checksum of a value. Hosts have these from earlier deploys, so their form must stay."""
    if isinstance(value, dict):
        content: object = sorted((name, _checksum(item)) for name, item in value.items())
    else:
        content = list(map(_checksum, value)) if isinstance(value, list) else value or ""
    return _digest(ascii([False, value is None, content]).encode())


def _parts(file: Path, parser: Parser) -> dict[str, str]:
    """Return a checksum for each key of each service, and for the other keys at the top. Comments do not count."""
    found: dict[str, str] = {}
    for top in map(_mapping, parser.written(file)):
        # Other extensions count where an alias uses them.
        values = {
            key: top[key] for key in top if key == "x-freehold" or not key.startswith(("x-", "services", "version"))
        }
        for name, service in _mapping(top.get("services")).items():
            found[f"services.{name}"] = ""
            values |= {
                f"services.{name}.{key}": one for key, one in _mapping(service).items() if key not in OF_THE_IMAGE
            }
        found |= {place: found.get(place, "") + _checksum(value) for place, value in values.items()}
    # Compose does not print these tags.
    if tagged := TAGGED.findall(read_text(file, is_yaml=True)):
        found["!reset or !override"] = _checksum(tagged)
    return found


def _mapping(value: object) -> dict[str, Any]:
    return value if isinstance(value, dict) else {}


def declared(found: Declared | None) -> list[str]:
    """Return what an image declares, as lines of a Dockerfile."""
    found = found or Declared()
    return sorted([*(f"VOLUME {one}" for one in found.volumes), *(f"EXPOSE {one}" for one in found.ports)])


def written(plan: Plan, document: Document) -> dict[str, Any]:
    """Return what the files of a plan have. That leaves out the values of variables, and what Git does not track."""
    folder, parser = document.choice.folder.resolve(), document.parser
    referenced = (
        path for key, path in document.boundary.asked if key in REFERENCES and path.suffix in (".yml", ".yaml")
    )
    composed = {name: folder / name for name in plan.files} | _named(filter(Path.is_file, referenced), folder)
    mounted = {path for one in plan.services for key, path in one.files if key in MOUNTED}
    mounted |= {path for key, path in document.boundary.asked if key == ".env"}
    copied = _named(origin.tracked(document.origin.root, mounted), folder)
    return {
        "files": plan.files,
        "parts": {name: _parts(file, parser) for name, file in composed.items()},
        "copied": {name: _digest(file.read_bytes()) for name, file in copied.items()},
        "variables": sorted(filter(parser.setting, parser.named)),
    }


def noted(plan: Plan, files: Mapping[str, Any]) -> dict[str, str]:
    """Return the entry for `applied` of a release, with what was `written` and the images of the plan."""
    note = {
        **files,
        "services": {
            one.name: {
                "key": one.key,
                "image": one.entry["image"],
                "pulled": one.source.image,
                "declared": declared(one.declared),
                "is_kept": not one.entry.get("deploy_on_change", True),
            }
            for one in plan.applications
        },
    }
    return {plan.project + SUFFIX: json.dumps(note)}


def _named(files: Iterable[Path], folder: Path) -> dict[str, Path]:
    return {os.path.relpath(file, folder): file for file in files}


def changes(note: Mapping[str, Any], folder: Path) -> list[str]:
    """Return what differs in a folder from the last deploy, apart from the images."""
    if missing := [name for name in note["files"] if not (folder / name).is_file()]:
        raise UserError(
            f"The last deploy read {', '.join(missing)}, which {folder} does not have. Run this in the folder of "
            f"{note['files'][0]}, and commit each Compose file that you deploy."
        )
    found = []
    for name, before in note["parts"].items():
        now = _parts(folder / name, Parser(folder, {})) if (folder / name).is_file() else {}
        places = sorted(place for place in {*before, *now} if before.get(place) != now.get(place))
        # For a service that was added or removed, its keys are no news.
        found += [f"{name}: {place}" for place in places if place.rpartition(".")[0] not in places]
    for name, checksum in note["copied"].items():
        if not (file := folder / name).is_file() or _digest(file.read_bytes()) != checksum:
            found.append(name)
    return found
