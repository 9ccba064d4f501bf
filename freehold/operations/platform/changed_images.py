"""The services whose `image` in the inventory has changed since it was last applied."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from freehold.connect import playbooks
from freehold.errors import UserError
from freehold.images import image_names
from freehold.model import order
from freehold.running import history
from freehold.terminal.hints import hint
from freehold.terminal.progress import notes


@dataclass(frozen=True)
class Deploy:
    """An image, and the services that get it together."""

    services: list[str]
    image: str
    archive: str
    # The services that these come after.
    after: set[str] = field(default_factory=set)

    @property
    def variables(self) -> dict[str, str]:
        """The variables of deploy.yml."""
        archive = {"archive": self.archive} if self.archive else {}
        return {"service": ",".join(self.services), "image": self.image, **archive}


def due(inventory: str) -> list[Deploy]:
    """Return the deploys that a valid inventory asks for, in the order of `after`, and else in that of its services."""
    services = playbooks.services(inventory)
    waves = order.waves({name: one.get("after", []) for name, one in services.items()})
    ordered = [services[name] for wave in waves for name in wave]
    following = [one for one in ordered if one["deploy_on_change"]]
    if not following:
        return []
    answers = playbooks.answers(inventory, history.HOSTS, "history").values()
    record = next((answer for answer in answers if "declared" in answer), None)
    if record is None:
        notes.print("The hosts are new, or etcd does not answer. Services that already run keep their images.")
        return []
    changed = set()
    for one in following:
        if one["name"] not in record["declared"]:
            if running := record["images"].get(one["name"]):
                deploy = hint("deploy", one["name"], one["image"], archive=one["archive"], inventory=inventory)
                notes.print(f"{one['name']} keeps {running}. If its `image` has changed, run once: {deploy}")
        elif record["declared"][one["name"]] != one["image"]:
            changed.add(one["name"])
    deploys = _grouped(ordered, changed)
    for image, archive in dict.fromkeys((one.image, one.archive) for one in deploys):
        # Refuses a mistyped tag before the hosts get its settings.
        image_names.resolve(image, archive, [], is_held=lambda _: True)
    return deploys


def _grouped(ordered: Sequence[Mapping[str, Any]], changed: Collection[str]) -> list[Deploy]:
    """Return deploys for the changed services. Those with one image share a deploy, unless `after` forbids it."""
    deploys: list[Deploy] = []
    positions: dict[str, int] = {}
    for one in ordered:
        position = max((positions[name] for name in one.get("after", [])), default=0)
        if one["name"] in changed:
            sources, source = [(each.image, each.archive) for each in deploys], (one["image"], one["archive"])
            position = [*sources, source].index(source, position)
            if position == len(deploys):
                deploys.append(Deploy([], *source))
            deploys[position].services.append(one["name"])
            deploys[position].after.update(one.get("after", []))
        positions[one["name"]] = position
    return deploys


def stages(entries: Sequence[Mapping[str, Any]], chosen: Collection[str]) -> list[list[str]]:
    """Return some services of entries in the groups and the order of their deploys."""
    known = {one["name"]: {"archive": "", **one} for one in entries}
    for one in known.values():
        one["after"] = [name for name in one.get("after", []) if name in known]
    waves = order.waves({name: one["after"] for name, one in known.items()})
    return [one.services for one in _grouped([known[name] for wave in waves for name in wave], chosen)]


def waiting(inventory: str) -> list[str]:
    """Return the services for which a deploy is due."""
    return [name for deploy in due(inventory) for name in deploy.services]


def refuse_waiting(inventory: str) -> None:
    """Raise UserError if a deploy is due. site.yml alone would give the old image the settings of the new one."""
    if names := waiting(inventory):
        raise UserError(
            f"`image` of {', '.join(names)} has changed. First run: {hint('converge', inventory=inventory)}"
        )
