"""`freehold deploy` for a Compose file: plan, ask, build, write the inventory, converge."""

from __future__ import annotations

import os
import sys
from collections.abc import Sequence
from pathlib import Path

import rich_click as click

from freehold import paths
from freehold.compose import choice, document, images, record, report, validation, volumes
from freehold.compose.inventory import Inventory
from freehold.compose.plan import Plan, make
from freehold.compose.service import Source
from freehold.controller import playbooks, prerequisites
from freehold.controller.hints import hint
from freehold.controller.progress import phase
from freehold.errors import UserError
from freehold.locks import locked
from freehold.model.volumes import TEMPORARY
from freehold.operations.platform import converge
from freehold.operations.services import service_secrets
from freehold.service_data import secret_versions


def run(inventory: str, places: Sequence[Path], *, check: bool, yes: bool) -> int:
    """Print the plan for these Compose files, or for one folder, and deploy them unless `check` is set.

    Raises:
        UserError: the file cannot be deployed, the user declined, or a step failed.
    """
    choice.require(places, os.environ)
    file, known = record.file_of(inventory), Inventory.read(inventory)
    plan = make(document.read(places, os.environ, known), known)
    if plan.is_possible:
        with phase("validate"):
            plan.problems += validation.problems(inventory, plan)
    print(report.text(plan), end="\n\n", flush=True)
    if not plan.is_possible:
        raise UserError("Nothing is changed. Fix the lines marked STOP (docs/how-to/compose.md).")
    if check:
        return 0
    if not yes:
        _ask(plan)
    state = playbooks.state_folder(inventory)
    folder = state / "compose" / plan.project
    with locked(folder.parent / ".lock"):
        archives = _add_images(plan, state, folder)
        _record(inventory, plan, file, is_validated=record.read(file) == known.projects)
        converge.converge(inventory)
        for old in set(folder.glob("*.tar")) - archives:
            old.unlink()
    print(f"Deployed {plan.project}. Commit {paths.short(file)}. Next: {hint('status', inventory=inventory)}")
    return 0


def _ask(plan: Plan) -> None:
    for question in plan.questions:
        if not sys.stdin.isatty():
            raise click.UsageError(f"{question} To agree, give --yes, or YES=1 with make.")
        if not click.confirm(question, err=True):
            raise UserError("Nothing is changed. See docs/how-to/compose.md for your choices.")


def _record(inventory: str, plan: Plan, file: Path, *, is_validated: bool) -> None:
    """Write the entries and the secrets. If another deploy came after the plan, validate the inventory again."""
    secrets, known = {one.name: one.secrets for one in plan.applications}, record.read(file, record.NAMES)
    gone = {name: {key: "" for key in known.get(name, []) if key not in now} for name, now in secrets.items()}
    names = {name: sorted(now) for name, now in secrets.items()}
    with record.changed(file, plan.project, [one.entry for one in plan.applications], names, plan.owner):
        if not is_validated:
            playbooks.play(inventory, "validate", variables=validation.variables(plan))
        service_secrets.store(inventory, secrets)
        service_secrets.store(inventory, gone, secret_versions.REMOVED)


def _add_images(plan: Plan, state: Path, folder: Path) -> set[Path]:
    """Give each entry its image, and return the archives. Services with the same source share one."""
    saved: dict[Source, images.Image] = {}
    for one in plan.applications:
        if one.source not in saved:
            with phase(f"image {one.name}") as current:
                prerequisites.ensure({"podman": "podman"}, current, state / "log/prerequisites.log")
                saved[one.source] = images.save(
                    one.source, one.name, folder, current, state / f"log/image-{one.name}.log"
                )
        image = saved[one.source]
        mounted = [item.split(":")[1] for item in one.entry.get("volumes", [])]
        for declared in image.volumes:
            if declared not in (TEMPORARY, *one.entry.get("writable", []), *mounted):
                raise UserError(f"The image of {one.key} declares a volume: {volumes.refusal(declared)}")
        one.entry["image"] = f"{plan.project}@{image.digest}"
        one.entry["archive"] = record.archive(image.archive.relative_to(state))
    return {image.archive for image in saved.values()}
