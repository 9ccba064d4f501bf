"""Bring a plan whose images are in the registries to the hosts, with as little as its changes need."""

from __future__ import annotations

import hashlib
import json
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from freehold.compose import record, validation
from freehold.compose.inventory import Inventory
from freehold.compose.plan import Plan
from freehold.controller import playbooks
from freehold.controller.hints import hint
from freehold.controller.progress import CommandError, notes
from freehold.errors import UserError
from freehold.locks import locked
from freehold.operations.deploys import changed_images, releases
from freehold.operations.deploys.broken import Broken
from freehold.operations.services import service_secrets
from freehold.service_data import secret_versions

IMAGE = frozenset({"image", "archive"})
# Only the role `service` reads these keys.
INSIDE = frozenset(
    {
        *("settings", "files", "command", "entrypoint", "pre_deploy", "user", "working_dir", "init", "read_only"),
        *("cap_add", "cap_drop", "shm_mb", "extra_hosts", "stop_signal", "writable"),
    }
)
ENTRIES, SITE = "entries", "site"
Entries = Sequence[Mapping[str, Any]]
Secrets = Mapping[str, Mapping[str, str]]


def _without(entries: Entries, keys: frozenset[str]) -> dict[str, Any]:
    kept = {one["name"]: {key: value for key, value in one.items() if key not in keys} for one in entries}
    return dict(json.loads(json.dumps(kept)))


def checksum(entries: Entries, secrets: Secrets) -> str:
    """Return a checksum of all that a project's services have besides their images."""
    own = {one["name"]: dict(secrets.get(one["name"], {})) for one in entries}
    return hashlib.sha256(json.dumps([_without(entries, IMAGE), own], sort_keys=True).encode()).hexdigest()


@dataclass(frozen=True)
class Change:
    """From the inventory as it was `known` to a plan."""

    plan: Plan
    known: Inventory

    @property
    def entries(self) -> list[dict[str, Any]]:
        """The entries of the plan."""
        return [one.entry for one in self.plan.applications]

    def gone(self, name: str, secrets: Mapping[str, str]) -> list[str]:
        """Return the secrets that a service got from the file, and no longer gets."""
        return [key for key in self.known.secrets_from_files.get(name, []) if key not in secrets]

    @property
    def before(self) -> str:
        """The checksum of the project in the inventory."""
        return checksum(self.plan.previous, self.known.secrets)

    @property
    def after(self) -> str:
        """The checksum of the project when the inventory has the plan."""
        secrets = {}
        for one in self.plan.applications:
            stored, gone = self.known.secrets.get(one.name, {}), self.gone(one.name, one.secrets)
            secrets[one.name] = {key: value for key, value in stored.items() if key not in gone} | one.secrets
        return checksum(self.entries, secrets)

    @property
    def is_only_images(self) -> bool:
        """Whether the inventory already has all else."""
        return self.before == self.after

    def playbook(self, applied: str) -> str:
        """Return the playbook that must run before the release, if any. `applied` is the checksum on the hosts."""
        now, then = (_without(entries, IMAGE | INSIDE) for entries in (self.entries, self.plan.previous))
        if applied != self.before or now != then:
            return SITE
        return "" if self.is_only_images else ENTRIES


def run(inventory: str, change: Change, lock: Path, address: str) -> Broken:
    """Write the inventory, apply it, and release the images. Return the broken services of others.

    If the release fails, the inventory, the vault and the hosts are as before. If its result is unknown, they stay.
    """
    plan, broken, found = change.plan, Broken(), releases.read(inventory)
    playbook, names = change.playbook(found.applied.get(plan.project, "")), [one.name for one in plan.applications]
    # Hosts of an earlier release of Freehold have no record to show.
    running = [name for name in names if name in found.images] if found.host else _running(inventory, names)
    # The files are the same, but the hosts may lack them.
    if playbook and change.is_only_images:
        playbooks.play(inventory, "validate")
    with _undone_on_failure(inventory, change, lock, playbook):
        if playbook:
            with locked(lock):
                _apply(inventory, playbook, names, running, broken)
        if failed := broken.unprepared.intersection(names, broken.reasons):
            raise releases.RefusedError(broken.reasons[min(failed)])
        wish = _wish(change, running)
        releases.release(inventory, wish, host="" if playbook else found.host, address=address)
    # The release has seen them run.
    return broken.without(names)


def _running(inventory: str, names: Sequence[str]) -> list[str]:
    answers = playbooks.answers(inventory, "app", "history").values()
    images: dict[str, str] = next((answer["images"] for answer in answers if "images" in answer), {})
    return [name for name in names if name in images]


def _wish(change: Change, running: Sequence[str]) -> dict[str, Any]:
    images = {one["name"]: one["image"] for one in change.entries}
    kept = {one["name"] for one in change.entries if one["name"] in running and not one.get("deploy_on_change", True)}
    stages = changed_images.stages(change.entries, running)
    return {
        "stages": [{name: "" if name in kept else images[name] for name in stage} for stage in stages],
        "started": {name: image for name, image in images.items() if name not in running},
        "declared": {name: image for name, image in images.items() if name not in kept},
        "applied": {change.plan.project: change.after},
    }


def _apply(inventory: str, playbook: str, own: Sequence[str], deploying: Sequence[str], broken: Broken) -> None:
    """Run a playbook. Services with a new image keep their replicas, because the old one may not know new settings."""
    if others := [name for name in changed_images.waiting(inventory) if name not in own]:
        notes.print(f"`image` of {', '.join(others)} has changed too. Run: {hint('converge', inventory=inventory)}")
    with broken.noted() as variables:
        playbooks.play(inventory, playbook, variables={"service_deploying": [*deploying, *others], **variables})


@contextmanager
def _undone_on_failure(inventory: str, change: Change, lock: Path, playbook: str) -> Iterator[None]:
    plan, file = change.plan, record.file_of(inventory)
    with locked(lock):
        earlier = _write(inventory, change, file)
    try:
        yield
    except (releases.RefusedError, CommandError) as error:
        if playbook:  # the way back takes a while
            notes.print(f"{error}\n")
        with locked(lock):
            names = {one.name: sorted(change.known.secrets_from_files.get(one.name, [])) for one in plan.applications}
            # The project keeps what it has got. Its new stores stay, and its next deploy needs them.
            with record.changed(file, plan.project, plan.previous, names):
                service_secrets.put_back(inventory, earlier)
            if playbook:
                _apply(inventory, playbook, list(names), [], Broken())
        reason = "See the reason above." if playbook else f"\n{error}"
        raise UserError(f"{plan.project} was not deployed, and the inventory is as before. {reason}") from None


def _write(inventory: str, change: Change, file: Path) -> dict[str, Any]:
    """Write the entries and the secrets, and return what the vault had for the services whose secrets have changed."""
    plan, is_validated = change.plan, record.read(file) == change.known.projects
    secrets = {one.name: one.secrets for one in plan.applications}
    names = {name: sorted(now) for name, now in secrets.items()}
    with record.changed(file, plan.project, change.entries, names, plan.owner):
        if change.is_only_images:
            return {}
        if not is_validated:  # another deploy came after the plan
            playbooks.play(inventory, "validate", variables=validation.variables(plan))
        gone = {name: dict.fromkeys(change.gone(name, now), "") for name, now in secrets.items()}
        earlier = service_secrets.store(inventory, secrets)
        return service_secrets.store(inventory, gone, secret_versions.REMOVED) | earlier
