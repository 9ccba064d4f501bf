"""The entries of Compose projects as the roles get them."""

import json
from collections.abc import Mapping, Sequence
from typing import Any

from ansible_collections.freehold.platform.plugins.module_utils.freehold_agent.host.container_disk import WORDS

from freehold.state import compose_entries

COMMANDS = ("entrypoint", "command", "pre_deploy")


def compose_projects(
    projects: Mapping[str, compose_entries.Entries], keys: Sequence[object], *, is_lab: bool = False
) -> dict[str, list[dict[str, Any]]]:
    """Return `topology_compose_projects`. Ansible never takes the texts that a filter has made for templates."""
    found = compose_entries.opened(projects, lambda: list(map(str, keys)), is_lab=is_lab)
    return {project: list(map(_without_words, entries)) for project, entries in found.items()}


def _without_words(entry: Mapping[str, Any]) -> dict[str, Any]:
    """Return an entry whose commands have a name for each word. All users of a host can read its units.

    The words travel with its `files`, and the hook freehold_agent/host/container_disk.py puts them back.
    """
    words: dict[str, str] = {}

    def named(command: object, place: str) -> object:
        if not isinstance(command, list) or not all(isinstance(word, str) for word in command):
            return command
        names = [f"freehold:{place}.{index}" for index in range(len(command))]
        words.update(zip(names, command, strict=True))
        return names

    found: dict[str, Any] = {key: named(value, key) if key in COMMANDS else value for key, value in entry.items()}
    if isinstance(schedules := found.get("schedules"), list):
        found["schedules"] = [
            {**one, "command": named(one["command"], f"schedules.{one.get('name')}")}
            if isinstance(one, Mapping) and "command" in one
            else one
            for one in schedules
        ]
    if words:
        found["files"] = [*found.get("files", []), {"path": WORDS, "content": json.dumps(words, sort_keys=True)}]
    return found


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Any]:
        """Return them by name."""
        return {"compose_projects": compose_projects}
