"""`freehold deploy` for a Compose file: plan, ask, build and push, and roll out."""

import json
import os
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import rich_click as click

from freehold import paths, prerequisites
from freehold.compose import record, report
from freehold.compose.inventory import Inventory
from freehold.compose.plan import Plan, make
from freehold.compose.read import choice, document, origin
from freehold.compose.read.service import Source
from freehold.deploy import images, publishing, releases, rollout, sources, validation
from freehold.errors import UserError
from freehold.images import engine
from freehold.inventory import resolved
from freehold.locks import locked
from freehold.operations.platform import converge
from freehold.running import registries, revisions
from freehold.state import links
from freehold.terminal.hints import hint
from freehold.terminal.progress import notes, phase


def run(inventory: str, places: Sequence[Path], *, domain: str = "", check: bool, yes: bool) -> int:
    """Print the plan for these Compose files, or for one folder, and deploy them unless `check` is set.

    Raises:
        UserError: the file cannot be deployed, the user declined, or a step failed.
    """
    choice.require(places, os.environ)
    if (
        not os.environ.get(paths.VARIABLE)
        and list(places) == [Path.cwd()]
        and not places[0].is_relative_to(paths.project())
    ):
        print(
            f"Using {paths.inventory(inventory)}. For another Freehold project, set {paths.VARIABLE}, or deploy from "
            f"there with `--compose {Path.cwd()}`.",
            flush=True,
        )
    file, known = record.file_of(inventory), Inventory.read(inventory)
    files = document.read(places, os.environ, known)
    plan = make(files, known, domain)
    _show(inventory, plan, is_validated=not check and rollout.Change(plan, known).is_only_images)
    if check:
        return 0
    if not rollout.Change(plan, known).is_only_images:
        revisions.Revisions.of(inventory).require_current()
    written = sources.written(plan, files)  # now, because the user may edit them during the build
    if not yes:
        _ask(plan.questions)
    state = resolved.platform(inventory).state
    with locked(state / f"compose/.{plan.project}.lock"):
        saved, doubts = _publish_images(inventory, plan, state)
        if not yes:
            _ask(doubts)
        first, plan = plan, make(files, known, domain, {key: image.declared for key, image in saved.items()})
        if report.differs(first, plan):
            print("The images declare volumes or ports, which change the plan.")
            _show(inventory, plan, is_validated=rollout.Change(plan, known).is_only_images)
            if not yes:
                _ask([one for one in plan.questions if one not in first.questions])
        for one in plan.applications:
            one.entry["image"] = saved[one.key].name
        address, plan.noted = _address(plan, known), sources.noted(plan, written)
        broken = rollout.run(inventory, rollout.Change(plan, known), state / "compose/.lock", address)
    _link(inventory, places[0])
    print(f"Deployed {plan.project}. Commit {paths.short(file)}. Next: {hint('status', inventory=inventory)}")
    if address:
        print(address)
    broken.report()
    return 0


def _address(plan: Plan, known: Inventory) -> str:
    """Return where users open the application, if it has a route."""
    routes = [route for one in plan.applications for route in one.entry.get("routes", [])]
    if not (route := min(routes, key=lambda one: len(one.get("path", "/")), default=None)):
        return ""
    return f"https://{route.get('host') or known.site}{route.get('path', '/')}"


def _link(inventory: str, place: Path) -> None:
    """Link the folder that the user named. Nothing in its files can choose another one."""
    folder = place if place.is_dir() else place.parent
    for one in dict.fromkeys([folder, origin.folder(folder / choice.NAMES[0])]):
        if note := links.add(one, inventory):
            print(note)


def _show(inventory: str, plan: Plan, *, is_validated: bool) -> None:
    """Validate and print a plan, and raise UserError if something stops it."""
    if plan.is_possible and not is_validated:
        with phase("validate"):
            plan.problems += validation.problems(inventory, plan)
    print(report.wrapped(plan), end="\n\n", flush=True)
    if not plan.is_possible:
        raise UserError("Nothing is changed. Fix the lines marked STOP (docs/deploy/compose.md).")


def _ask(questions: Sequence[str]) -> None:
    for question in questions:
        if not sys.stdin.isatty():
            raise click.UsageError(f"{question} To agree, give --yes.")
        if not click.confirm(question, err=True):
            raise UserError("Nothing is changed. See docs/deploy/compose.md for your choices.")


def _publish_images(inventory: str, plan: Plan, state: Path) -> tuple[dict[str, images.Image], list[str]]:
    """Return the image of each service, once the registries have it, and the questions about them."""
    try:
        return _build_and_push(inventory, plan, state)
    except registries.NotInstalledError as error:
        notes.print(f"{error} Running it now.")
    converge.apply(inventory)
    return _build_and_push(inventory, plan, state)


def _build_and_push(inventory: str, plan: Plan, state: Path) -> tuple[dict[str, images.Image], list[str]]:
    """Services with the same source share one image."""
    pushed: dict[Source, images.Image] = {}
    kept: dict[str, images.Image] = {}
    with publishing.opened(inventory) as target:
        running, noted = _noted(inventory, plan, target)
        for one in plan.applications:
            if (image := images.recorded(one.source, noted.get(one.name, {}))) and target.registries.spread(image.name):
                notes.print(f"{one.key} keeps its {one.source.image}. `pull_policy: always` updates it.")
                kept[one.key] = image
            elif one.source not in pushed:
                with phase(f"image {one.name}") as current:
                    if one.source.context and engine.program() == engine.PODMAN:
                        prerequisites.ensure({"podman": "podman"}, current, state / "log/prerequisites.log")
                    log = state / f"log/image-{one.name}.log"
                    pushed[one.source] = images.provide(target, plan.project, one.source, one.name, current, log=log)
    found = {one.key: kept.get(one.key) or pushed[one.source] for one in plan.applications}
    doubts = (
        images.unasked_change(one, running.get(one.name, ""), found[one.key], noted.get(one.name, {}))
        for one in plan.applications
    )
    return found, [*filter(None, doubts)]


def _noted(inventory: str, plan: Plan, target: publishing.Target) -> tuple[dict[str, str], dict[str, Any]]:
    """Return the image that each service runs, and what the last deploy has noted about it."""
    if not any(one.source.image for one in plan.applications):
        return {}, {}
    target.registries.check()
    if not (found := releases.read(inventory)).host and plan.previous:
        raise UserError(f"No app host shows which images run. Check `{hint('status', inventory=inventory)}`.")
    return found.images, dict(json.loads(found.applied.get(plan.project + sources.SUFFIX, "{}")).get("services", {}))
