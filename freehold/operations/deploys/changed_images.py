"""The services whose `image` in the inventory has changed since it was last applied."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass

from freehold.controller import playbooks
from freehold.controller.hints import hint
from freehold.controller.progress import notes
from freehold.errors import UserError
from freehold.model import order
from freehold.operations.deploys import history
from freehold.service_data import image_names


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


def due(inventory: str, rerun: Collection[str] = ()) -> list[Deploy]:
    """Return the deploys that a valid inventory asks for, in the order of `after`, and else in that of its services.

    The jobs in `rerun` are among them even if their image has not changed, unless they are new.
    """
    services = playbooks.services(inventory)
    waves = order.waves({name: one.get("after", []) for name, one in services.items()})
    following = [services[name] for wave in waves for name in wave if services[name]["deploy_on_change"]]
    if not following:
        return []
    answers = playbooks.answers(inventory, history.HOSTS, "history").values()
    record = next((answer for answer in answers if "declared" in answer), None)
    if record is None:
        notes.print("The hosts are new, or etcd does not answer. Services that already run keep their images.")
        return []
    groups: dict[tuple[str, str], list[str]] = {}
    for one in following:
        if one["name"] not in record["declared"]:
            if running := record["images"].get(one["name"]):
                deploy = hint(
                    "deploy", service=one["name"], image=one["image"], archive=one["archive"], inventory=inventory
                )
                notes.print(f"{one['name']} keeps {running}. If its `image` has changed, run once: {deploy}")
        elif record["declared"][one["name"]] != one["image"] or one["name"] in rerun:
            groups.setdefault((one["image"], one["archive"]), []).append(one["name"])
    for image, archive in groups:
        # Refuses a mistyped tag before the hosts get its settings.
        image_names.resolve(image, archive, [], is_held=lambda _: True)
    return [Deploy(names, *source) for source, names in groups.items()]


def refuse_waiting(inventory: str) -> None:
    """Raise UserError if a deploy is due. site.yml alone would give the old image the settings of the new one."""
    if names := [name for deploy in due(inventory) for name in deploy.services]:
        raise UserError(
            f"`image` of {', '.join(names)} has changed. First run: {hint('converge', inventory=inventory)}"
        )
