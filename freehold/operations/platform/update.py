"""`update`: show what waits on the hosts, and run update.yml until nothing does."""

import time
from dataclasses import dataclass
from typing import Any

from freehold.connect import playbooks
from freehold.errors import NoAnswerError, UserError
from freehold.operations.platform.broken import Broken, play
from freehold.terminal.hints import hint
from freehold.terminal.progress import console, phase

# etcd waits for a second round while Patroni is updated.
ROUNDS = 2
NAMED_PACKAGES = 8

Plans = dict[str, dict[str, Any]]


@dataclass(frozen=True)
class Wishes:
    """The options of the command."""

    security: bool = False
    request: str = ""
    minutes: float = 0
    downtime: bool = False


def look(inventory: str, variables: dict[str, object]) -> Plans:
    """Return the plan of each host, without changing one."""
    with phase("look for updates"):
        answers = playbooks.answers(inventory, "all", "update", "--check", *playbooks.extra_variables(variables))
    if silent := sorted(host for host, answer in answers.items() if answer.get("unreachable")):
        raise NoAnswerError(f"No host is updated while {', '.join(silent)} does not answer over SSH.")
    if failed := [f"{host}: {answer['msg']}" for host, answer in sorted(answers.items()) if answer.get("failed")]:
        raise UserError("\n".join(failed))
    return {host: answer["msg"] for host, answer in sorted(answers.items())}


def describe(plan: dict[str, Any]) -> str:
    """Return a host's plan in words."""
    names = sorted(plan["packages"])
    more = f" and {len(names) - NAMED_PACKAGES} more" if len(names) > NAMED_PACKAGES else ""
    parts = [
        "bring back after an interrupted update" if plan["unfinished"] else "",
        f"update {', '.join(names[:NAMED_PACKAGES])}{more}" if names else "",
        f"restart, because {' and '.join(plan['reasons'])}" if plan["reasons"] else "",
        *(f"{name} waits: {why}" for name, why in plan["held"].items()),
    ]
    return "; ".join(filter(None, parts)) or "up to date"


def _show(plans: Plans) -> bool:
    """Print the plans, and return whether one has something to do."""
    for host, plan in plans.items():
        console.print(f"{host}: {describe(plan)}")
    return any(plan["due"] or plan["unfinished"] for plan in plans.values())


def restart(inventory: str, *, downtime: bool) -> None:
    """Restart the platform on one host at a time, and install nothing."""
    play(inventory, "update", request="restart", install=False, downtime=downtime)


def update(inventory: str, wishes: Wishes, *, check: bool) -> None:
    """Update all hosts, or only show what waits."""
    until = time.time() + 60 * wishes.minutes if wishes.minutes else 0
    variables: dict[str, object] = {"security": wishes.security, "until": until, "downtime": wishes.downtime}
    request = {"request": wishes.request}
    waits = _show(look(inventory, variables | request))
    if check:
        return
    broken = Broken()
    for _ in range(ROUNDS):
        if not waits:
            break
        with broken.noted() as noted:
            playbooks.play(inventory, "update", variables=variables | request | noted)
        request = {}
        waits = _show(look(inventory, variables))
        if waits and until and time.time() > until:
            console.print(f"The time is up. To continue, run: {hint('update', inventory=inventory)}")
            waits = False
    if waits:
        raise UserError("The update has not removed the reasons above. Look at these hosts.")
    broken.report()
