"""Commands for the machines of the lab: `freehold lab COMMAND`.

They are not in the package `freehold.lab`, because `--help` and completion would then load all of it.
"""

import time
from datetime import UTC, datetime, timedelta

import rich_click as click

from freehold.commands.command import DEVELOP, Commands
from freehold.commands.parameters import Argument
lazy from freehold.lab import Lab, lab_name

HOST = Argument(["host"], example="node1", help="Host to work on.")


def _lab() -> Lab:
    return Lab(lab_name())


@click.group("lab", cls=Commands, panel=DEVELOP)
def lab() -> None:
    """Work on the machines of the lab: cut their power, for example."""


@lab.command("list")
def _list() -> None:
    """Print the hosts."""
    for host in _lab().hosts():
        print(f"{host.name:10} {host.address:15} {'running' if host.running else 'dead':8} {host.image}")


@lab.command("power-cut", params=[Argument(["hosts"], nargs=-1, required=True, example="node1", help="Hosts to cut.")])
def _power_cut(hosts: tuple[str, ...]) -> None:
    """Cut the power of one host, or of several at once, and print the time of the cut."""
    cut = _lab().power_cut(*hosts)
    at = datetime.now(UTC) - timedelta(seconds=time.monotonic() - cut)
    print(f"Cut the power of {', '.join(hosts)} at {at.isoformat(timespec='milliseconds')}.")


@lab.command("power-on", params=[HOST])
def _power_on(host: str) -> None:
    """Start a host that lost its power."""
    _lab().power_on(host)


@lab.command("cut-off", params=[HOST])
def _cut_off(host: str) -> None:
    """Drop all packets of a host. It keeps running."""
    _lab().cut_off(host)


@lab.command("reconnect", params=[HOST])
def _reconnect(host: str) -> None:
    """Connect a host that was cut off."""
    _lab().reconnect(host)


@lab.command("stop")
def _stop() -> None:
    """Shut all hosts down and keep everything."""
    _lab().stop()


@lab.command(
    "ssh",
    params=[
        HOST,
        Argument(["words"], nargs=-1, metavar="[COMMAND]...", example="uptime", help="Command to run there."),
    ],
    context_settings={"ignore_unknown_options": True, "allow_interspersed_args": False},
)
def _ssh(host: str, words: tuple[str, ...]) -> None:
    """Run a command on a host."""
    found = _lab()
    print(found.ssh(found.host(host).address, *words), end="")


@lab.command("prepare")
def _prepare() -> None:
    """Create the network and the base image."""
    _lab().prepare()


@lab.command("destroy")
def _destroy() -> None:
    """Remove the lab with its data."""
    _lab().destroy()
