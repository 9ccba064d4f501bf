"""`validate` and `converge`: check an inventory, and apply it to its hosts."""

from __future__ import annotations

from collections.abc import Collection

from freehold.controller import playbooks, secrets
from freehold.controller.progress import console
from freehold.operations.deploys import changed_images


def validate(inventory: str) -> None:
    """Check an inventory."""
    secrets.generate_for_new_lab(inventory)
    playbooks.play(inventory, "validate")


def converge(inventory: str, rerun: Collection[str] = ()) -> None:
    """Apply the inventory, deploy the images that have changed in it, and run the jobs in `rerun` again."""
    playbooks.play(inventory, "validate")
    deploys = changed_images.due(inventory, rerun)
    waiting = [name for deploy in deploys for name in deploy.services]
    playbooks.play(inventory, "site", variables={"service_deploying": waiting} if waiting else None)
    deploy_changed(inventory, deploys)


def deploy_changed(inventory: str, deploys: list[changed_images.Deploy]) -> None:
    """Deploy each image, one after the other."""
    for deploy in deploys:
        console.print(f"Deploying {deploy.image} to {', '.join(deploy.services)}.")
        playbooks.play(inventory, "deploy", variables=deploy.variables)
