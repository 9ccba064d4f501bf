"""The commands for deploys from CI."""

from pathlib import Path

from freehold.commands.command import OPERATE, Panel
from freehold.commands.options import INVENTORY
from freehold.commands.parameters import Argument, OneOf, Option, Text
from freehold.model.forms import NAME_PATTERN
lazy from freehold.deploy import from_ci, key_list
lazy from freehold.running import revisions

COMMANDS = Panel(OPERATE)
ACTIONS = {
    "list": "List the keys.",
    "add": "Create a key, and print the secret for the CI job. It replaces a key with the same name.",
    "revoke": "Remove a key from the inventory and the hosts.",
}


@COMMANDS.command(
    "deploy-keys",
    params=[
        Argument(
            ["action"],
            type=OneOf("action", lambda: ACTIONS),
            default="list",
            example="add",
            help="One of list, add and revoke.",
        ),
        Argument(
            ["service"],
            default="",
            example="shop",
            help="Compose project, or services that share an image. For revoke, the name of the key.",
        ),
        Option(
            ["--name"],
            type=Text("name", NAME_PATTERN, "have at most 40 lowercase letters, digits and hyphens"),
            example="shop-gitlab",
            is_usual=False,
            help="Name of the new key. The default is that of the project or the first service.",
        ),
        INVENTORY,
    ],
)
def _deploy_keys(inventory: str, action: str, service: str, name: str) -> None:
    """Manage the keys with which CI jobs release one application on the hosts."""
    if action != "list":
        revisions.Revisions.of(inventory).require_current()
    if action == "add":
        key_list.add(inventory, service, name)
    elif action == "revoke":
        key_list.revoke(inventory, service or name)
    else:
        key_list.show(inventory)


@COMMANDS.command(
    "release",
    works_on="",
    params=[
        Option(
            ["--image"],
            type=Text("image", r"[A-Za-z0-9][\w.:/@-]*", "be the name of an image in Docker or Podman"),
            example="hello",
            is_usual=False,
            help="For a key of services: their image, which the job has built.",
        ),
        Option(
            ["--only-images"],
            is_flag=True,
            is_usual=False,
            help="Release the images although more has changed in the Compose files.",
        ),
        Option(["--canary"], is_flag=True, is_usual=False, help="Try the images on one host first."),
    ],
)
def _release(image: str, only_images: bool, canary: bool) -> None:
    """In a CI job: build the Compose project in this folder, and release it with the key in FREEHOLD_DEPLOY_KEY."""
    from_ci.run(Path.cwd(), image, only_images=only_images, canary=canary)
