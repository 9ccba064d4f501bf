"""compose.yml of formats 1 to 4. The next write stores it as format 5."""

from typing import Any

import yaml


def converted(content: dict[str, Any]) -> dict[str, Any]:
    """Return the file's content without the `defaults` that format 4 has for each project."""
    if isinstance(owners := content.get("compose_projects"), dict):
        for owner in owners.values():
            if isinstance(owner, dict):
                owner.pop("defaults", None)
    return content


def keep_archives(projects: yaml.Node) -> None:
    """Let Ansible still evaluate the `archive` of entries of format 1. It is a template, and never a user's text."""
    for _, listed in projects.value:
        for name, value in (pair for entry in listed.value for pair in entry.value):
            if name.value == "archive":
                value.tag, value.style = "tag:yaml.org,2002:str", '"'
