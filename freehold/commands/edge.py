"""The commands about requests that the edge refuses or answers itself."""

import rich_click as click

from freehold.commands.command import OPERATE, Panel
from freehold.commands.options import INVENTORY, JSON, MAX_LOG_LINES, SINCE
from freehold.commands.parameters import Argument, OneOf, Option, Text
lazy from freehold.operations.edge import bans, purge, waf_report

COMMANDS = Panel(OPERATE)
_ACTIONS = {"report": "Count the requests that the WAF blocked or would block, by service, field and rule."}
_ACTION = Argument(
    ["action"],
    type=OneOf("action", lambda: _ACTIONS),
    default="report",
    example="report",
    is_usual=False,
    help="Always report.",
)
_LIFT = Option(["--lift"], example="192.0.2.7", help="Address whose ban ends.")
_PATH = Option(
    ["--path"],
    type=Text("path", r"(/[A-Za-z0-9._~!$&()*+,;=:@%/-]*)?", "be the path of a URL, without a query"),
    example="/v1/products/*",
    help="Path of the responses, with any query. * is any text.",
)
_TAG = Option(
    ["--tag"],
    type=Text("tag", r"[A-Za-z0-9._:/=-]*", "contain only letters, digits and ._:/=-"),
    example="catalogue",
    is_usual=False,
    help="Word in the header Cache-Tag of the responses.",
)


@COMMANDS.command("waf", params=[_ACTION, SINCE, JSON, INVENTORY])
def _waf(inventory: str, action: str, since: str, as_json: bool) -> None:
    """Show what the web application firewall blocked, or would have blocked."""
    waf_report.show(inventory, since, MAX_LOG_LINES, as_json=as_json)


@COMMANDS.command("bans", params=[_LIFT, JSON, INVENTORY])
def _bans(inventory: str, lift: str, as_json: bool) -> None:
    """List the addresses that the edge has banned, or lift a ban."""
    if lift:
        bans.lift(inventory, lift)
    else:
        bans.show(inventory, as_json=as_json)


@COMMANDS.command("purge", params=[_PATH, _TAG, INVENTORY])
def _purge(inventory: str, path: str, tag: str) -> None:
    """Remove responses from the cache of all edge hosts, by path or by tag."""
    if not (path or tag):
        raise click.UsageError("Give a path or a tag. The path /* removes everything.")
    purge.run(inventory, path, tag)
