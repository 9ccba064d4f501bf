"""`validate` and `converge`: check an inventory, and apply it to its hosts."""

from freehold.connect import playbooks
from freehold.errors import UserError
from freehold.operations.platform import changed_images
from freehold.operations.platform.broken import Broken
from freehold.state import converged, secrets
from freehold.terminal.progress import console


def validate(inventory: str) -> None:
    """Check an inventory."""
    secrets.generate_for_new_lab(inventory)
    playbooks.play(inventory, "validate")


def converge(inventory: str, *, overwrite: bool = False) -> None:
    """Apply the inventory, and deploy the images that have changed in it. `overwrite` accepts an outdated one."""
    apply(inventory, overwrite=overwrite).report()


def apply(inventory: str, *, overwrite: bool = False) -> Broken:
    """Converge, and return the broken services to a command that has more to do."""
    checksum = converged.checksum(inventory)
    playbooks.play(inventory, "validate")
    converged.note(inventory, "")
    deploys, broken = changed_images.due(inventory), Broken()
    waiting = [name for deploy in deploys for name in deploy.services]
    with broken.noted() as variables:
        playbooks.play(
            inventory, "site", variables={"service_deploying": waiting, "apply_outdated": overwrite, **variables}
        )
    deploy_changed(inventory, deploys, broken, checksum)
    return broken


def deploy_changed(inventory: str, deploys: list[changed_images.Deploy], broken: Broken, checksum: str) -> None:
    """Deploy each image, one after the other. A failure holds back only the services that come after its own.

    `checksum` is that of the inventory before site.yml.
    """
    failed: set[str] = set()
    for deploy in deploys:
        try:
            if earlier := sorted(failed & deploy.after):
                raise UserError(f"{deploy.image} was not deployed, because it comes after {', '.join(earlier)}.")
            console.print(f"Deploying {deploy.image} to {', '.join(deploy.services)}.")
            playbooks.play(inventory, "deploy", variables=deploy.variables)
        except UserError as error:
            failed.update(deploy.services)
            broken.reasons |= dict.fromkeys(deploy.services, str(error))
    if not failed:
        converged.note(inventory, checksum)
