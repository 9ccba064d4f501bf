"""Options and types that several commands share."""

import os

import rich_click as click

from freehold import paths
from freehold.commands.parameters import Argument, OneOf, Option, Text


def _inventories() -> list[str]:
    return sorted(path.name for path in (paths.project() / "inventories").iterdir() if path.is_dir())


class InventoryName(OneOf):
    """A folder in inventories/, or one below these, such as `customers/shop`."""

    def convert(self, value: str, param: click.Parameter | None, ctx: click.Context | None) -> str:
        """Return the name. A shell that completes paths adds a slash."""
        name = value.rstrip("/")
        if name and paths.inventory(name).is_dir():
            return name
        return super().convert(name or '""', param, ctx)  # without a name, Ansible would read all inventories as one


INVENTORY = Option(
    ["--inventory"],
    type=InventoryName("name", _inventories),
    default=os.environ.get("FREEHOLD_INVENTORY") or "lab",
    show_default=True,
    example="production",
    help="Folder in inventories/ that describes the hosts.",
)
JSON = Option(["--json", "as_json"], is_flag=True, help="Print JSON, for programs.")
HOST_NAME = Text("name", r"[A-Za-z0-9.-]*", "contain only letters, digits, dots and hyphens")
_ADDRESS = r"([A-Za-z0-9.-]+|([0-9A-Fa-f]*:){2,7}[0-9A-Fa-f]*)"
ADDRESSES = Text("addresses", rf"{_ADDRESS}([\s,]+{_ADDRESS})*", "be addresses with commas between them")
USER = Option(["--user"], default="root", show_default=True, example="admin", help="SSH user on these servers.")
SINCE = Option(
    ["--since"],
    type=Text("age", r"[0-9]+[smhd]", "be a number with s, m, h or d, such as 15m"),
    default="1d",
    show_default=True,
    example="15m",
    help="How far back to look.",
)
DOWNTIME = Option(
    ["--allow-downtime", "downtime"], is_flag=True, help="Also stop a host whose work no other host can take over."
)
CONFIRM = Option(
    ["--confirm"], example="production", is_usual=False, help="Name of the environment, so that nothing is asked."
)
MAX_LOG_LINES = 20000


def command_words(example: str, text: str, *, is_usual: bool = True) -> Argument:
    """Return the last argument of a command that runs another one in a container. `text` is its help."""
    return Argument(["words"], nargs=-1, metavar="[COMMAND]...", example=example, is_usual=is_usual, help=text)
