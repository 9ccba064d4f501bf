"""The commands about requests that the edge refuses or answers itself."""

from __future__ import annotations

import rich_click as click

from freehold.command import Command
from freehold.options import INVENTORY, JSON, SINCE
from freehold.parameters import Argument, OneOf, Option

PANEL = "Operate"
_ACTIONS = {"report": "Count the requests that the WAF blocked or would block, by service, field and rule."}
_ACTION = Argument(
    ["action"],
    envvar="ACTION",
    type=OneOf("action", lambda: _ACTIONS),
    default="report",
    example="report",
    is_usual=False,
    help="Always report.",
)
_LIFT = Option(["--lift"], envvar="LIFT", default="", example="192.0.2.7", help="Address whose ban ends.")


@click.command("waf", cls=Command, panel=PANEL, params=[_ACTION, SINCE, JSON, INVENTORY])
def _waf(inventory: str, action: str, since: str, as_json: bool) -> None:
    """Show what the web application firewall blocked, or would have blocked."""
    from freehold import waf_report

    waf_report.show(inventory, since, as_json=as_json)


@click.command("bans", cls=Command, panel=PANEL, params=[_LIFT, JSON, INVENTORY])
def _bans(inventory: str, lift: str, as_json: bool) -> None:
    """List the addresses that the edge has banned, or lift a ban."""
    from freehold import bans

    if lift:
        bans.lift(inventory, lift)
    else:
        bans.show(inventory, as_json=as_json)


COMMANDS = (_waf, _bans)
