"""Turn `topology_deploy_keys` into the files of the hosts (docs/deploy/releases.md#release-from-ci)."""

from collections.abc import Mapping, Sequence
from typing import Any

from freehold.model import deploy_keys

Entries = Sequence[Mapping[str, Any]]


def deploy_key_problems(given: object) -> list[str]:
    """Return a message for each wrong entry."""
    return deploy_keys.read(given)[1]


def deploy_key_rights(given: object, services: Entries, projects: Mapping[str, Entries]) -> dict[str, dict[str, Any]]:
    """Return what each key may do. Each of its `services` has those that it comes after. Removed ones are left out."""
    keys, problems = deploy_keys.read(given)
    if problems:
        raise ValueError(f"{deploy_keys.VARIABLE}: {'; '.join(problems)}.")
    rights = {}
    for key in keys:
        names = key.services or [one["name"] for one in projects.get(key.project, [])]
        own = (one for one in services if one["name"] in names)
        rights[key.name] = {
            "public_key": key.public_key,
            "repository": key.repository,
            "max_gb": key.max_gb,
            "project": key.project,
            "services": {one["name"]: [name for name in one.get("after", []) if name in names] for one in own},
        }
    return rights


class FilterModule:
    """The filters of this file."""

    def filters(self) -> dict[str, Any]:
        """Return them by name."""
        return {one.__name__: one for one in (deploy_key_problems, deploy_key_rights)}
