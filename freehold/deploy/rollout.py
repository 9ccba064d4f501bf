"""Bring a plan whose images are in the registries to the hosts, with as little as its changes need."""

import hashlib
import json
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from freehold import paths
from freehold.compose import record
from freehold.compose.inventory import Inventory
from freehold.compose.plan import Plan
from freehold.connect import playbooks
from freehold.deploy import releases, validation
from freehold.errors import UserError
from freehold.locks import locked
from freehold.model import effects
from freehold.operations.platform import changed_images
from freehold.operations.platform.broken import Broken
from freehold.operations.services import service_secrets
from freehold.running import revisions
from freehold.state import converged, secret_versions
from freehold.terminal.hints import hint
from freehold.terminal.progress import CommandError, notes

Entries = Sequence[Mapping[str, Any]]
Secrets = Mapping[str, Mapping[str, str]]


def _without_images(entries: Entries) -> dict[str, Any]:
    kept = {one["name"]: {key: value for key, value in one.items() if key != "image"} for one in entries}
    return dict(json.loads(json.dumps(kept)))


def checksum(entries: Entries, secrets: Secrets) -> str:
    """Return a checksum of all that a project's services have besides their images."""
    own = {one["name"]: dict(secrets.get(one["name"], {})) for one in entries}
    return hashlib.sha256(json.dumps([_without_images(entries), own], sort_keys=True).encode()).hexdigest()


@dataclass(frozen=True)
class Change:
    """From the inventory as it was `known` to a plan."""

    plan: Plan
    known: Inventory

    @property
    def entries(self) -> list[dict[str, Any]]:
        """The entries of the plan."""
        return [one.entry for one in self.plan.applications]

    @property
    def gone(self) -> dict[str, dict[str, str]]:
        """By service, the secrets of the vault that its Compose file replaces, with empty values."""
        return {
            one.name: {key: "" for key in self.known.secrets.get(one.name, {}) if key not in one.other_secrets}
            for one in self.plan.applications
        }

    @property
    def before(self) -> str:
        """The checksum of the project in the inventory."""
        return checksum(self.plan.previous, self.known.secrets)

    @property
    def after(self) -> str:
        """The checksum of the project when the inventory has the plan."""
        secrets = {
            one.name: {key: self.known.secrets[one.name][key] for key in one.other_secrets}
            for one in self.plan.applications
        }
        return checksum(self.entries, secrets)

    @property
    def is_only_images(self) -> bool:
        """Whether the inventory already has all else."""
        return self.before == self.after

    def parts(self, applied: str, *, is_converged: bool) -> frozenset[str] | None:
        """Return the parts of site.yml that must run before the release; None if it need not run at all.

        `applied` is the checksum on the hosts. `is_converged` means that they have all the rest of the inventory.
        """
        if applied == self.before and self.is_only_images:
            return None
        # A project that was removed leaves its checksum behind.
        if not is_converged or (self.plan.previous and applied != self.before):
            return effects.PARTS
        # The role base writes the services of each deploy key, and their order.
        now, then = ({one["name"]: one.get("after") for one in each} for each in (self.entries, self.plan.previous))
        if now != then and {self.plan.project, *now, *then}.intersection(self.known.keyed):
            return effects.PARTS
        return effects.affected(*json.loads(json.dumps([self.plan.previous, self.entries])))


@dataclass(frozen=True)
class Run:
    """A run of site.yml for some services. `parts` are enough while the inventory has the checksum `written`."""

    inventory: str
    services: Sequence[str]
    parts: frozenset[str]
    written: str

    def apply(self, deploying: Sequence[str]) -> Broken:
        """Run it. Services with a new image keep their replicas, because the old one may not know new settings."""
        inventory, now = self.inventory, converged.checksum(self.inventory)
        skipped = effects.PARTS - self.parts if now == self.written else frozenset()
        others = [] if skipped else [name for name in changed_images.waiting(inventory) if name not in self.services]
        if others:
            command = hint("converge", inventory=inventory)
            notes.print(f"`image` of {', '.join(others)} has changed too. Run: {command}")
        converged.note(inventory, "")
        with (broken := Broken()).noted() as report:
            variables = {"service_deploying": [*deploying, *others], **report}
            playbooks.play(inventory, "site", variables=variables, skipped_tags=skipped)
        converged.note(inventory, "" if others else now)
        return broken


def run(inventory: str, change: Change, lock: Path, address: str) -> Broken:
    """Write the inventory, apply it, and release the images. Return the broken services of others.

    If the release fails, the inventory, the vault and the hosts are as before. If its result is unknown, they stay.
    """
    plan, broken, found = change.plan, Broken(), releases.read(inventory)
    names, applied = [one.name for one in plan.applications], found.applied.get(plan.project, "")
    if not found.host:
        raise releases.no_leader(inventory)
    running = [name for name in names if name in found.images]
    # The files are the same, but the hosts may lack them.
    if change.is_only_images and applied != change.before:
        playbooks.play(inventory, "validate")
    with locked(lock):
        parts = change.parts(applied, is_converged=converged.checksum(inventory) == converged.last(inventory))
        # New images alone apply nothing else of the inventory, so a CI job can release them from an old clone.
        on_hosts, before = revisions.Revisions.of(inventory), revisions.checksums(paths.inventory(inventory))
        if is_current := parts is not None or not on_hosts.lacking():
            on_hosts.require_current()
        earlier = _write(inventory, change)
        site = None if parts is None else Run(inventory, names, parts, converged.checksum(inventory))
    try:
        if site:
            with locked(lock):
                broken = site.apply(running)
        if failed := broken.unprepared.intersection(names, broken.reasons):
            with suppress(UserError):  # the way back stops them too, but later
                releases.release(inventory, {"started": _wish(change, running)["started"], "abandons": True})
            raise releases.RefusedError(broken.reasons[min(failed)])
        releases.release(inventory, _wish(change, running), host="" if site else found.host, address=address)
    except (releases.RefusedError, CommandError) as error:
        if site:  # the way back takes a while
            notes.print(f"{error}\n\nUndoing the deploy of {plan.project}: the hosts get the previous inventory again.")
        with locked(lock):
            _undo(inventory, change, earlier, site)
            if site:
                # The files were written again, but nobody needs to commit or pull that.
                revisions.Revisions.of(inventory).note(before)
        reason = "See the reason above." if site else f"\n{error}"
        raise UserError(f"{plan.project} was not deployed, and the inventory is as before. {reason}") from None
    if is_current and not site:
        with locked(lock):
            if not (on_hosts := revisions.Revisions.of(inventory)).lacking():
                on_hosts.note_file(record.file_of(inventory))
    # The release has seen them run.
    return broken.without(names)


def _wish(change: Change, running: Sequence[str]) -> dict[str, Any]:
    images = {one["name"]: one["image"] for one in change.entries}
    kept = {one["name"] for one in change.entries if one["name"] in running and not one.get("deploy_on_change", True)}
    stages = changed_images.stages(change.entries, running)
    return {
        "stages": [{name: "" if name in kept else images[name] for name in stage} for stage in stages],
        "started": {name: image for name, image in images.items() if name not in running},
        "declared": {name: image for name, image in images.items() if name not in kept},
        "applied": {change.plan.project: change.after, **change.plan.noted},
    }


def _undo(inventory: str, change: Change, secrets: dict[str, Any], site: Run | None) -> None:
    """Put the entries and the secrets back. The project keeps its new stores, because its next deploy needs them."""
    plan, is_converged = change.plan, converged.checksum(inventory) == converged.last(inventory)
    names = {one.name: sorted(change.known.secrets_from_files.get(one.name, [])) for one in plan.applications}
    with record.changed(record.file_of(inventory), plan.project, plan.previous, names):
        service_secrets.put_back(inventory, secrets)
    if site:
        replace(site, written=converged.checksum(inventory) if is_converged else "").apply([])


def _write(inventory: str, change: Change) -> dict[str, Any]:
    """Write the entries, and return what the vault had for the services that lose secrets."""
    plan, file = change.plan, record.file_of(inventory)
    is_validated = record.read(file) == change.known.projects
    with record.changed(file, plan.project, change.entries, {name: [] for name in change.gone}, plan.owner):
        if change.is_only_images:
            return {}
        if not is_validated:  # another deploy came after the plan
            playbooks.play(inventory, "validate", variables=validation.variables(plan))
        gone = {name: secrets for name, secrets in change.gone.items() if secrets}
        return service_secrets.store(inventory, gone, secret_versions.REMOVED) if gone else {}
