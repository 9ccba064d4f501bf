"""The commands that show the status and the logs."""

import rich_click as click

from freehold.commands import application
from freehold.commands.command import OPERATE, Panel
from freehold.commands.options import HOST_NAME, INVENTORY, JSON, MAX_LOG_LINES, SINCE
from freehold.commands.parameters import Number, Option, Text
lazy from freehold.operations.monitoring import go_live, logs, service_status, status_page

COMMANDS = Panel(OPERATE)
SERVICE_NAME = Text("name", r"[A-Za-z0-9@._-]*", "contain only letters, digits and @ . _ -")


@COMMANDS.command(
    "status",
    params=[
        application.Service(
            type=SERVICE_NAME,
            default="",
            example="shop",
            is_usual=False,
            help="Show only this service: its image, its replicas and what it needs.",
        ),
        Option(["--go-live", "checklist"], is_flag=True, help="Check whether it is ready for users."),
        Option(["--versions"], is_flag=True, is_usual=False, help="Also show the groups and packages of each host."),
        JSON,
        INVENTORY,
    ],
)
def _status(inventory: str, service: str, checklist: bool, versions: bool, as_json: bool) -> int:
    """Show what is wrong, the services, the hosts, and their leaders.

    The exit status is 1 if something is wrong, and 3 if no host answers.
    """
    if checklist and service:
        raise click.UsageError("--go-live checks the whole platform. Leave out the service.")
    if checklist:
        return go_live.show(inventory, as_json=as_json)
    if service:
        return service_status.show(inventory, service, as_json=as_json)
    return status_page.show(inventory, as_json=as_json, versions=versions, only=application.services(inventory))


@COMMANDS.command(
    "logs",
    params=[
        application.Service(
            type=SERVICE_NAME,
            default="",
            example="orders-api",
            help="Only lines of this service or systemd unit.",
        ),
        Option(
            ["--follow", "-f"], is_flag=True, is_usual=False, help="Keep printing new lines, until you press Ctrl-C."
        ),
        SINCE,
        Option(["--text"], example="timeout", help="Only lines that contain this text."),
        Option(["--host"], type=HOST_NAME, example="node1", help="Only lines of this host."),
        Option(
            ["--lines"],
            type=Number(1, MAX_LOG_LINES, whole=True),
            default=100,
            show_default=True,
            example="500",
            help=f"Number of lines, the newest ones. At most {MAX_LOG_LINES}.",
        ),
        INVENTORY,
    ],
)
def _logs(*, inventory: str, service: str, follow: bool, host: str, since: str, text: str, lines: int) -> int:
    """Show logs of all hosts.

    Give at least a service, a host or a text. In the folder of an application, the default is all its services.
    """
    own = [name for name in application.services(inventory) if service in ("", name)]
    if not (service or host or text or own):
        raise click.UsageError("Give a service, a host or a text.")
    wanted = logs.Wanted(service, host, since, text, lines, own)
    return logs.follow(inventory, wanted) if follow else logs.show(inventory, wanted)
