"""Ask replicas whether they are ready, and wait until they are."""

from __future__ import annotations

import http.client
import time
from contextlib import closing

from ..processes import FailedError
from ..waiting import wait_while
from . import start_check
from .exits import last_words
from .host import SINGLE_STARTS, STEADY_SECONDS, Service, Units
from .proxy import PASSED, HostProxy

HEALTH_TIMEOUT_SECONDS = 5
MAX_EXITS = 3
# A database that is stopped while it sets up a new volume never finishes that, so it gets this long.
SET_UP_SECONDS = 3600


def ask_health(service: Service, replica: int) -> tuple[int, str]:
    """Return status and text of a replica's health check; raise OSError or HTTPException if it does not answer."""
    address = service.address(replica)
    with closing(http.client.HTTPConnection(address, service.port, timeout=HEALTH_TIMEOUT_SECONDS)) as line:
        line.connect()
        if not service.health:
            return http.client.OK, ""
        host = f"localhost:{service.port}" if service.is_standard else service.name
        line.request("GET", service.health, headers={"Host": host})
        answer = line.getresponse()
        return answer.status, answer.read(500).decode(errors="replace").strip()


def is_ready(service: Service, replica: int) -> str:
    """Return why a replica is not ready; empty if it is."""
    try:
        status, body = ask_health(service, replica)
    except (OSError, http.client.HTTPException) as error:
        return f"{service.address(replica)}:{service.port}{service.health}: {error}"
    is_no_error = http.client.OK <= status < http.client.BAD_REQUEST
    return (
        ""
        if status == http.client.OK or (service.is_standard and is_no_error)
        else f"{service.health} answers {status} {body}"
    )


def _problem(units: Units, proxy: HostProxy, service: Service, replica: int) -> str:
    # A replica that has ended has no result, and can start again between these steps.
    before = start_check.problem(service.name, replica)
    return before or _serving_problem(units, proxy, service, replica) or start_check.problem(service.name, replica)


def _serving_problem(units: Units, proxy: HostProxy, service: Service, replica: int) -> str:
    if not (service.health or service.is_web):
        is_steady = units.running_seconds(service.unit(replica)) >= STEADY_SECONDS
        return "" if is_steady else f"it does not keep running for {STEADY_SECONDS} s"
    if (problem := is_ready(service, replica)) or not service.is_web:
        return problem
    if (server := proxy.servers(service).get(replica)) is None:
        raise FailedError(f"the host proxy has no server for replica {replica} of {service.name}")
    if server["status"].startswith(("UP", "DRAIN")) and server["check_status"].startswith(PASSED):
        return ""
    return f"the host proxy sees replica {replica} as {server['status']} ({server['check_status']})"


def wait_ready(
    units: Units, proxy: HostProxy, service: Service, replica: int, seconds: float, *, max_exits: int = 0
) -> None:
    """Wait until a replica is ready and, for a web service, healthy in the host proxy; else raise FailedError.

    With `max_exits`, a replica that exits so often fails at once.
    """
    seconds, unit, began = service.start_seconds or seconds, service.unit(replica), time.monotonic()
    image = f"Its image is {service.image}\n" if service.image else ""
    # Its next start could be a minute away, although the reason for its exits is gone.
    if (before := units.exits(unit)) >= MAX_EXITS or (SINGLE_STARTS / service.name).exists():
        units.hurry(unit)
        before = units.exits(unit)

    def problem() -> str:
        found = _problem(units, proxy, service, replica)
        if found and max_exits and units.exits(unit) >= before + max_exits:
            how = "exits at each start" if max_exits > 1 else "has exited at its start"
            raise FailedError(f"{unit} {how}. {image}{last_words(unit, time.monotonic() - began)}")
        return found

    left = wait_while(problem, seconds)
    if left == start_check.SETTING_UP:
        wait_while(lambda: problem() == start_check.SETTING_UP, SET_UP_SECONDS - seconds)
        left = wait_while(problem, seconds)
        seconds = round(time.monotonic() - began)
    if left:
        raise FailedError(f"{unit} is not ready after {seconds} s: {left}\n{image}{units.journal(unit)}")
