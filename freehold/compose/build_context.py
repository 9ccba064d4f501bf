"""Find the files with secrets that a build can copy into its image."""

from __future__ import annotations

import posixpath
from collections.abc import Sequence
from pathlib import Path

from freehold.compose.service import Service
from freehold.compose.texts import read_text

# Podman reads the first of them.
IGNORE_FILES = (".containerignore", ".dockerignore")


def files_of_variables(service: Service, context: Path) -> list[str]:
    """Return .env and the files of `env_file`, as far as a build can copy them."""
    ignore = next((file for name in IGNORE_FILES if (file := context / name).is_file()), None)
    rules = [line.strip() for line in read_text(ignore).splitlines()] if ignore else []
    named = [".env", *(one.text("path") for one in service.fields.each("env_file"))]
    files = {file for file in map(service.path, named) if file.is_file() and file.is_relative_to(context)}
    return sorted(str(path) for file in files if not _is_ignored(path := file.relative_to(context), rules))


def _is_ignored(path: Path, rules: Sequence[str]) -> bool:
    """Return what the last rule says that fits a path or one of its folders. Only `**/` fits at every depth."""
    for rule in reversed(rules):
        pattern = posixpath.normpath(rule.removeprefix("!").strip("/").removeprefix("**/"))
        start = "" if rule.removeprefix("!").startswith("**/") else "/"
        if pattern != "." and any(("/" / one).match(start + pattern) for one in (path, *path.parents)):
            return not rule.startswith("!")
    return False
