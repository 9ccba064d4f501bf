"""What a build copies into its image: the code, and perhaps files with secrets."""

import posixpath
import re
from collections.abc import Sequence
from pathlib import Path

from freehold.compose.read.service import Service
from freehold.compose.read.texts import read_text

# Podman reads the first of them.
IGNORE_FILES = (".containerignore", ".dockerignore")


def files_of_variables(service: Service, context: Path) -> list[str]:
    """Return .env and the files of `env_file`, as far as a build can copy them."""
    ignore = next((file for name in IGNORE_FILES if (file := context / name).is_file()), None)
    rules = [line.strip() for line in read_text(ignore).splitlines()] if ignore else []
    named = [".env", *(one.text("path") for one in service.fields.each("env_file"))]
    files = {file for file in map(service.path, named) if file.is_file() and file.is_relative_to(context)}
    return sorted(str(path) for file in files if not _is_ignored(path := file.relative_to(context), rules))


def is_copied(folder: Path, recipe: Path, options: Sequence[str]) -> bool:
    """Return whether the built stage of a Dockerfile gets a folder of the context, also through other stages."""
    stages: dict[str, bool] = {}
    name = ""
    for verb, rest in re.findall(r"(?im)^\s*(FROM|COPY|ADD)\s+(.*)", read_text(recipe).replace("\\\n", " ")):
        words = [word.strip('[]",') for word in rest.split() if not word.startswith("--")] or [""]
        if verb.upper() == "FROM":
            name = words[-1].lower() if words[1:] else str(len(stages))
            stages[name] = stages.get(words[0].lower(), False)
        elif other := re.search(r"--from=(\S+)", rest):
            stages[name] = stages.get(name, False) or stages.get(other[1].lower(), False)
        else:
            stages[name] = stages.get(name, False) or any(
                folder.is_relative_to(word.strip("/*") or ".") for word in words[:-1]
            )
    targets = [one.removeprefix("--target=").lower() for one in options if one.startswith("--target=")]
    return stages.get(next(iter(targets), name), False)


def _is_ignored(path: Path, rules: Sequence[str]) -> bool:
    """Return what the last rule says that fits a path or one of its folders. Only `**/` fits at every depth."""
    for rule in reversed(rules):
        pattern = posixpath.normpath(rule.removeprefix("!").strip("/").removeprefix("**/"))
        start = "" if rule.removeprefix("!").startswith("**/") else "/"
        if pattern != "." and any(("/" / one).match(start + pattern) for one in (path, *path.parents)):
            return not rule.startswith("!")
    return False
