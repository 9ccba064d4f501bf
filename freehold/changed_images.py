"""The services whose `image` in the inventory has changed since it was last applied."""

from __future__ import annotations

from dataclasses import dataclass

from ansible.module_utils.parsing.convert_bool import boolean

from freehold import history, playbooks
from freehold.progress import notes


@dataclass(frozen=True)
class Deploy:
    """An image, and the services that get it together."""

    services: list[str]
    image: str
    archive: str

    @property
    def variables(self) -> dict[str, str]:
        """The variables of deploy.yml."""
        archive = {"archive": self.archive} if self.archive else {}
        return {"service": ",".join(self.services), "image": self.image, **archive}


def due(inventory: str) -> list[Deploy]:
    """Return the deploys that a valid inventory asks for, in the order of its services."""
    following = [one for one in playbooks.services(inventory).values() if boolean(one["deploy_on_change"])]
    if not following:
        return []
    answers = playbooks.answers(inventory, history.HOSTS, "history").values()
    declared = next((answer["declared"] for answer in answers if "declared" in answer), None)
    if declared is None:
        notes.print("The hosts are new, or etcd does not answer. Services that already run keep their images.")
        return []
    groups: dict[tuple[str, str], list[str]] = {}
    for one in following:
        if declared.get(one["name"], one["image"]) != one["image"]:
            groups.setdefault((one["image"], one["archive"]), []).append(one["name"])
    return [Deploy(names, *source) for source, names in groups.items()]
